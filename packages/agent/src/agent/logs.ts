/**
 * The agent's log: pino's JSON lines on stderr, or human-readable lines if stderr is a terminal.
 * @module
 */
import { HearsayError } from "hearsay";
import { pino } from "pino";
import type { DestinationStream, LogFn, Logger } from "pino";
import picocolors from "picocolors";
import type { LogRing } from "../serf/log-ring.ts";
import { hasColour } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { printableJson } from "@hearsay/terminal/printable";
import { parseLogLine } from "../serf/log-line.ts";
import type { LogLine } from "../serf/log-line.ts";
import type { KnownSecrets } from "./known-secrets.ts";

/**
 * The minimum level of the lines that are written to stderr. Clients of `serf monitor` can receive
 * all levels.
 */
export interface ShownLevel {
  level: string;
}

/**
 * Creates the logger. Each line has the node's name, to distinguish agents whose logs are collected
 * in one place.
 * @param opening the first line; it is written only when a second line is logged, so that an agent
 * that cannot start prints only the reason
 */
export function createLogger(
  name: string,
  shown: ShownLevel,
  { stderr, env }: Terminal,
  logs?: LogRing,
  opening?: string,
  secrets?: KnownSecrets,
): Logger {
  const paint = hasColour(env, stderr);
  const destination: DestinationStream = {
    write: (raw) => {
      const json = secrets === undefined ? raw : redactedLine(raw, secrets);
      const line = parseLogLine(json);
      logs?.push(line);
      if (line.level < (pino.levels.values[shown.level] ?? Infinity)) return;
      stderr.write(
        stderr.isTTY === true ? readable(line, paint) : `${printableJson(json.trimEnd())}\n`,
      );
    },
  };
  const options = { level: "trace", base: { node: name }, serializers: { err: errorFields } };
  let isOpened = opening === undefined;
  function logMethod(this: Logger, args: Parameters<LogFn>, log: LogFn): void {
    if (!isOpened) {
      isOpened = true;
      this.info(opening);
    }
    log.apply(this, args);
  }
  return pino({ ...options, hooks: { logMethod } }, destination);
}

/** Redacts each string on its own, so that the line stays valid JSON. */
function redactedLine(json: string, { redact }: KnownSecrets): string {
  if (redact(json) === json) return json;
  const fields: unknown = JSON.parse(json, (_, value: unknown) => {
    return typeof value === "string" ? redact(value) : value;
  });
  return `${JSON.stringify(fields)}\n`;
}

/**
 * Omits the stack trace of a `HearsayError`, because its message says what to do. Only other errors
 * need a stack trace.
 */
function errorFields(error: Error): object {
  const fields = pino.stdSerializers.err(error);
  if (!(error instanceof HearsayError)) return fields;
  const { type, message, code } = fields;
  return { type, message, code };
}

/** Formats a line as `12:34:56.789 WARN  no seed answered  retryInMs=1000`. */
export function readable({ level, time, message, facts }: LogLine, paint: boolean): string {
  const colour = picocolors.createColors(paint);
  const label = pino.levels.labels[level] ?? String(level);
  const tint = { warn: colour.yellow, error: colour.red, fatal: colour.red }[label] ?? colour.cyan;
  const clock = new Date(time).toISOString().slice(11, 23);
  const tail = facts === "" ? "" : `  ${colour.dim(facts)}`;
  return `${colour.dim(clock)} ${tint(label.toUpperCase().padEnd(5))} ${message}${tail}\n`;
}
