/**
 * The page of all commands, options, routes and metrics, made from what the program itself is made from.
 * @module
 */
import { EXIT_HELP } from "@hearsay/terminal";
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import { Command } from "@hearsay/terminal/program";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { CommandContext } from "../commands/command.ts";
import { loadCommands } from "../commands/index.ts";
import { AGENT_OPTIONS } from "../configuration/agent-options.ts";
import { CLIENT_OPTIONS } from "../configuration/options.ts";
import { createGossip } from "hearsay/gossip";
import { createApi } from "../http/api.ts";
import { statusOf } from "../http/server/errors.ts";
import { gossipFamilies, metricsText } from "../http/routes/metrics.ts";
import { openApiDocument } from "../http/openapi.ts";
import type { RouteErrorCode } from "../http/server/route.ts";
import { FAKE_STATS, FakeNode } from "./fake-node.ts";

export async function referencePage(): Promise<string> {
  const sections = [
    "# Agent reference",
    "All commands, options, routes and metrics. This page is generated: `npx vitest run reference -u`. [The agent](agent.md) explains them with examples.",
    "## Commands",
    "Commands that talk to an agent also take `--http`, `--http-token` and `--http-token-file`, which select the agent. `--json` prints JSON; only `agent`, `demo` and `decode` do not have it.",
    ...(await commandSections()),
    "## Exit status",
    fence(EXIT_HELP),
    "## Options of the agent",
    "A flag overrides its variable, and a variable overrides the file that `--config` names. A variable takes a list separated by commas.",
    table(
      ["Flag", "Variable", "In the file", "Meaning"],
      AGENT_OPTIONS.map(({ flags, variable, key, description }) => {
        return [code(flags), code(variable), key === "config" ? "" : code(key), description];
      }),
    ),
    "## HTTP routes",
    "Schemas of requests and responses are in [openapi.json](openapi.json), which the agent serves at `/openapi.json`.",
    ...(await routeSections()),
    "## Metrics",
    "`GET /metrics` returns these in the text format of Prometheus.",
    metricsTable(),
    "A [gossip node](gossip.md#monitor-and-test) has the metrics of traffic, timers, capacities, `trouble` events and the process, and these:",
    gossipMetricsTable(),
  ];
  return `${sections.join("\n\n")}\n`;
}

async function commandSections(): Promise<string[]> {
  const program = new Command("hearsay").enablePositionalOptions();
  const context = new CommandContext(new MemoryTerminal(), () => {});
  for (const add of await loadCommands([])) add(program, context);
  const own = program.commands.filter((command) => !Object.hasOwn(LAB_COMMANDS, command.name()));
  const lab = Object.values(LAB_COMMANDS).map(({ usage, description }) => {
    return [code(`hearsay ${usage}`), description];
  });
  return [
    ...own.flatMap((command) => commandSection(command, "hearsay")),
    "### Simulator and experiments",
    "These commands are in the optional package `@hearsay/lab`. `hearsay COMMAND --help` lists their options.",
    table(["Command", "Description"], lab),
  ];
}

/** A command, or each of its subcommands. */
function commandSection(command: Command, parent: string): string[] {
  const name = `${parent} ${command.name()}`;
  if (command.commands.length > 0) {
    return command.commands.flatMap((subcommand) => commandSection(subcommand, name));
  }
  const words = command.registeredArguments.map((argument) => {
    const word = `${argument.name()}${argument.variadic ? "..." : ""}`;
    return argument.required ? ` <${word}>` : ` [${word}]`;
  });
  const shared = new Set<string>(CLIENT_OPTIONS.map(({ flags }) => flags));
  const options =
    command.name() === "agent"
      ? []
      : command.options
          .filter(({ flags, description }) => !shared.has(flags) && description !== "print JSON")
          .map(({ flags, description }) => [code(flags), description]);
  return [
    `### ${name}`,
    `\`${name}${words.join("")}\`: ${command.description()}.`,
    ...(options.length === 0 ? [] : [table(["Option", "Meaning"], options)]),
    ...helpTexts(command).map(fence),
  ];
}

/** What `--help` shows below the options, except for the exit statuses that all commands share. */
function helpTexts(command: Command): string[] {
  const written: string[] = [];
  command.configureOutput({ writeOut: (text) => void written.push(text) });
  command.outputHelp();
  const [, after = ""] = written.join("").split(command.helpInformation());
  return after.trim() === "" || after.trim() === EXIT_HELP.trim() ? [] : [after];
}

function fence(text: string): string {
  return `\`\`\`text\n${text.trim()}\n\`\`\``;
}

async function routeSections(): Promise<string[]> {
  const { routes } = createApi(new FakeNode());
  const codes = new Set(JSON.stringify(await openApiDocument(routes)).match(/ERR_[A-Z_]+/gu));
  return [
    table(
      ["Route", "Role", "Description", "Errors"],
      routes.map(({ method, path, role, summary, errors = [] }) => {
        return [code(`${method} ${path}`), role, summary, errors.map(code).join(" ")];
      }),
    ),
    'An error has the JSON `{"error": {"code", "message"}}`. These codes have these statuses:',
    table(
      ["Code", "Status"],
      [...codes].toSorted().map((one) => [code(one), String(statusOf(one as RouteErrorCode))]),
    ),
  ];
}

function metricsTable(): string {
  const events = new Map([["join", 1]]);
  const requests = new Map([[200, 1]]);
  const figures = {
    stats: FAKE_STATS,
    localHealth: 0,
    name: "a",
    events,
    requests,
    eventStreams: 0,
  };
  const family =
    /^# HELP (?<name>\w+) (?<help>.*)\n# TYPE \w+ (?<type>\w+)\n(?:\w+\{(?<label>\w+)=)?/gmu;
  const rows = Array.from(metricsText(figures).matchAll(family), ({ groups = {} }) => {
    const { name = "", help = "", type = "", label } = groups;
    return [code(label === undefined ? name : `${name}{${label}}`), type, help];
  });
  return table(["Metric", "Type", "Meaning"], rows);
}

function gossipMetricsTable(): string {
  const own = gossipFamilies(createGossip()).filter(({ name }) => name.includes("_gossip_"));
  const rows = own.map(({ name, type, help }) => [code(name), type, help]);
  return table(["Metric", "Type", "Meaning"], rows);
}

function code(text: string): string {
  return `\`${text}\``;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => {
    return `| ${cells.map(cellText).join(" | ")} |`;
  };
  return [line(head), line(head.map(() => "---")), ...rows.map(line)].join("\n");
}

/** Outside of code, Markdown would take `<file>` for HTML. */
function cellText(text: string): string {
  const escaped = text.replaceAll("|", String.raw`\|`);
  return text.startsWith("`") ? escaped : escaped.replaceAll("<", "&lt;");
}
