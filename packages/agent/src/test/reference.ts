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
import { EventCounts } from "../http/routes/event-counts.ts";
import { gossipFamilies, metricsText } from "../http/routes/metrics.ts";
import { openApiDocument } from "../http/openapi.ts";
import type { RouteErrorCode } from "../http/server/route.ts";
import { FAKE_STATS, FakeNode } from "./fake-node.ts";

type Option = Command["options"][number];

/** An option of fewer commands is easier to read in each command's own table. */
const MIN_SHARING_COMMANDS = 3;

export async function referencePage(): Promise<string> {
  const commands = await ownCommands();
  const shared = sharedOptions(commands);
  const sections = [
    "# Agent reference",
    "This page lists all commands, options, routes and metrics; [the agent's page](agent.md) has examples. It is generated: `npx vitest run reference -u`.",
    "## Commands",
    `Commands that talk to an agent also take \`--http\`, \`--http-token\` and \`--http-token-file\`, which select the agent. \`--json\` prints JSON, except in ${withoutJson(commands)}.`,
    ...commands.flatMap((command) => commandSection(command, shared)),
    "### Shared options",
    optionsTable([...shared.values()]),
    "### Simulator and experiments",
    "These commands are in the optional package `@hearsay/lab`. `hearsay COMMAND --help` lists their options.",
    labTable(),
    "## Exit status",
    fence(EXIT_HELP),
    "## Options of the agent",
    "A flag overrides its variable, and a variable overrides the file that `--config` names. In that file, an option has the name of its flag in camelCase, such as `httpTokenFile`.",
    agentOptionsTable(),
    "## HTTP routes",
    "The schemas and error codes of each route are in [openapi.json](openapi.json), which the agent serves at `/openapi.json`.",
    ...(await routeSections()),
    "## Metrics",
    "`GET /metrics` returns these in the text format of Prometheus.",
    metricsTable(),
    "A [gossip node](gossip.md#monitor-and-test) has the metrics of traffic, timers, capacities, `trouble` events and the process, and these:",
    gossipMetricsTable(),
  ];
  return `${sections.join("\n\n")}\n`;
}

/** The commands that this package implements, with each group replaced by its subcommands. */
async function ownCommands(): Promise<Command[]> {
  const program = new Command("hearsay").enablePositionalOptions();
  const context = new CommandContext(new MemoryTerminal(), () => {});
  for (const add of await loadCommands([])) add(program, context);
  return program.commands
    .filter((command) => !Object.hasOwn(LAB_COMMANDS, command.name()))
    .flatMap(leavesOf);
}

function leavesOf(command: Command): Command[] {
  return command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf);
}

/** Returns the words that select a command, such as `kv get`. */
function nameOf(command: Command): string {
  const { parent } = command;
  return parent?.parent ? `${nameOf(parent)} ${command.name()}` : command.name();
}

function withoutJson(commands: readonly Command[]): string {
  const names = commands
    .filter(({ options }) => !options.some(({ long }) => long === "--json"))
    .map((command) => code(nameOf(command)));
  return new Intl.ListFormat("en-GB").format(names);
}

/** A command's options, except those that the page's introduction or a later section explains. */
function optionsOf(command: Command): Option[] {
  if (command.name() === "agent") return [];
  return command.options.filter(({ flags, description }) => {
    return description !== "print JSON" && !CLIENT_OPTIONS.some((one) => one.flags === flags);
  });
}

/** The options that enough commands describe in the same words, by their flags. */
function sharedOptions(commands: readonly Command[]): Map<string, Option> {
  const all = commands.flatMap(optionsOf);
  const shared = all.filter((option) => {
    return all.filter((other) => isSame(option, other)).length >= MIN_SHARING_COMMANDS;
  });
  return new Map(shared.map((option) => [option.flags, option]));
}

function isSame(option: Option, other: Option | undefined): boolean {
  return option.flags === other?.flags && option.description === other.description;
}

function commandSection(command: Command, shared: ReadonlyMap<string, Option>): string[] {
  const description = command.description();
  const words = command.registeredArguments.map((argument) => {
    const word = `${argument.name()}${argument.variadic ? "..." : ""}`;
    return argument.required ? ` <${word}>` : ` [${word}]`;
  });
  const { own = [], common = [] } = Object.groupBy(optionsOf(command), (option) => {
    return isSame(option, shared.get(option.flags)) ? "common" : "own";
  });
  const flags = common.map(({ long = "" }) => code(long)).join(", ");
  const link = flags === "" ? "" : ` [Shared options](#shared-options): ${flags}.`;
  return [
    `### ${code(`hearsay ${nameOf(command)}${words.join("")}`)}`,
    `${description.charAt(0).toUpperCase()}${description.slice(1)}.${link}`,
    ...(own.length === 0 ? [] : [optionsTable(own)]),
    ...helpTexts(command).map(fence),
  ];
}

function optionsTable(options: readonly Option[]): string {
  const rows = options.map(({ flags, description }) => [code(flags), description]);
  return table(["Option", "Meaning"], rows);
}

function labTable(): string {
  const rows = Object.values(LAB_COMMANDS).map(({ usage, description }) => {
    return [code(`hearsay ${usage}`), description];
  });
  return table(["Command", "Description"], rows);
}

function agentOptionsTable(): string {
  const rows = AGENT_OPTIONS.map(({ flags, variable, key, description }) => {
    const flag = `--${key.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`)}`;
    if (flags.split(" ")[0] !== flag) throw new Error(`the page would misname the option ${key}`);
    return [code(flags), code(variable), description];
  });
  return table(["Flag", "Variable", "Meaning"], rows);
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
  const byStatus = Map.groupBy([...codes].toSorted(), (one) => statusOf(one as RouteErrorCode));
  return [
    table(
      ["Route", "Role", "Description"],
      routes.map(({ method, path, role, summary }) => [code(`${method} ${path}`), role, summary]),
    ),
    "The code of an [error](http-api.md#errors) determines its status:",
    table(
      ["Status", "Codes"],
      [...byStatus]
        .toSorted(([a], [b]) => a - b)
        .map(([status, group]) => [String(status), group.map(code).join(", ")]),
    ),
  ];
}

function metricsTable(): string {
  const events = new EventCounts();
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
