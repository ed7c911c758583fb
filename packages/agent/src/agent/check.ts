/**
 * `hearsay agent --check`: performs the read-only steps of a start, and reports what the remaining
 * steps would do.
 *
 * The check opens no port, writes no file and queries no name server, so it can run alongside the
 * agent that is to be replaced.
 * @module
 */
import { randomBytes } from "node:crypto";
import { accessSync, constants, existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { CommandError, EXIT } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import { createNode } from "hearsay";
import { whyNoRecording } from "./recording-file.ts";
import {
  agentConfig,
  agentSettings,
  configReader,
  hasOption,
  optionMessage,
} from "../configuration/agent-settings.ts";
import type { AgentSettings } from "../configuration/agent-settings.ts";
import { withAddresses } from "../configuration/host-names.ts";
import { formatHostPort } from "../configuration/host-port.ts";
import type { Flags } from "../configuration/option-sources.ts";
import { previewKeys } from "../secrets/key-source.ts";
import { parseEventHandler } from "../serf/event-handlers.ts";
import { readCredentials } from "./credentials.ts";
import { openDatabase, openDurableMaps } from "./database.ts";
import { KnownSecrets } from "./known-secrets.ts";
import { nodeOptions } from "./node-options.ts";
import { checkPorts, plannedPorts, portRemarks } from "./planned-ports.ts";
import type { PlannedPort } from "./planned-ports.ts";
import { serfDifferences } from "./serf-differences.ts";
import { Takeover } from "./takeover.ts";

/**
 * A placeholder for the address of any host name. The address is reserved for documentation, and
 * nothing is sent to it.
 */
const ANY_ADDRESS = "192.0.2.1";

const DATABASE_LINE = "PostgreSQL; the URL is well-formed, and this check does not connect to it";

/**
 * @returns the exit status
 * @throws UsageError, CommandError, as the start would
 */
export async function checkAgent(flags: Flags, { env, stdout }: Terminal): Promise<number> {
  const file = agentConfig(flags, env, await configReader(flags, env));
  const sources = { flags, env, file };
  const settings = agentSettings(flags, env, file);
  for (const handler of settings.eventHandler) parseEventHandler(handler);
  const credentials = readCredentials(settings, file, env, previewKeys);
  const warnings = [...credentials.warnings, ...(file?.warnings ?? [])];
  const note = (facts: object, message: string): void => {
    warnings.push("code" in facts ? `${message} (${String(facts.code)})` : message);
  };
  const takeover = new Takeover(settings, { debug: note, info: note, warn: note, error: note });
  const { tags } = takeover;
  const secrets = new KnownSecrets(settings, credentials);
  secrets.checkPublicOptions(tags);
  const placed = await withAddresses(settings, (name) => {
    return Promise.resolve([name === "localhost" ? "127.0.0.1" : ANY_ADDRESS]);
  });
  try {
    // A node validates all its options when it is created, and opens nothing until it starts.
    const { database } = (await openDatabase(credentials, settings, { debug: note })) ?? {};
    const logger = { debug() {}, info() {}, warn: note, error: note };
    // The node would write its generated secret to a file.
    const secret = credentials.isLocal ? randomBytes(32).toString("base64") : credentials.secret;
    const given = { ...credentials, secret };
    const node = createNode({ ...nodeOptions(placed, given, file, tags), database, logger });
    try {
      openDurableMaps(node, settings);
    } finally {
      await node.stop();
    }
  } catch (error) {
    throw takeover.tagsError(error) ?? optionMessage(error, sources) ?? error;
  }
  const mayMove = file?.node !== undefined && !hasOption("http", sources);
  const ports = plannedPorts(settings, credentials, mayMove);
  checkPorts(ports, settings);
  warnings.push(...fileWarnings(settings));
  const differences = [...(file?.notices ?? []), ...serfDifferences(settings, file, credentials)];
  const lines = [
    ...section("Ports", portLines(ports)),
    ...section("Database", credentials.databaseUrl === undefined ? [] : [DATABASE_LINE]),
    ...section("Warnings", warnings),
    ...section("Differences from serf agent", differences),
    `The agent ${settings.name} would start, if its ports are free and its host names resolve.`,
  ];
  stdout.write(`${lines.map((line) => printable(secrets.redact(line))).join("\n")}\n`);
  return EXIT.ok;
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [`${title}:`, ...lines.map((line) => `  ${line}`), ""];
}

function portLines(ports: readonly PlannedPort[]): string[] {
  const width = Math.max(...ports.map(({ at }) => formatHostPort(at).length));
  return ports.map((port) => {
    const remarks = [port.purpose, ...portRemarks(port)].join("; ");
    return `${formatHostPort(port.at).padEnd(width)}  ${port.protocols.padEnd(11)}  ${remarks}`;
  });
}

/** @throws CommandError if a file that is written during the start is not writable */
function fileWarnings(settings: AgentSettings): string[] {
  const { record, keyring, tagsFile, serfSnapshot, snapshots } = settings;
  const needed = { "--record": record, "--keyring": keyring && !existsSync(keyring) && keyring };
  for (const [flag, path] of Object.entries(needed)) {
    const why = path && (whyUnwritable(dirname(path)) ?? whyNoRecording(path));
    if (why) throw new CommandError(`${flag}: cannot write ${path}: ${why}`);
  }
  const kept = [
    [keyring, "changes of keys will fail"],
    [tagsFile, "changes of tags will fail"],
    [serfSnapshot, "the agent will not remember members"],
  ] as const;
  const ofFiles = kept.flatMap(([path, effect]) => {
    if (path === undefined || whyUnwritable(path) === undefined) return [];
    const why = whyUnwritable(dirname(path));
    return why === undefined ? [] : [`cannot write ${path}, so ${effect}: ${why}`];
  });
  const why = snapshots && whyUnwritable(`${nearestExisting(resolve(snapshots))}/`);
  return why
    ? [...ofFiles, `cannot write in ${snapshots}, so maps will not be saved: ${why}`]
    : ofFiles;
}

/**
 * Returns the nearest existing ancestor of a path, because the agent creates missing directories.
 */
function nearestExisting(path: string): string {
  return existsSync(path) || dirname(path) === path ? path : nearestExisting(dirname(path));
}

function whyUnwritable(path: string): string | undefined {
  try {
    accessSync(path, constants.W_OK);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}
