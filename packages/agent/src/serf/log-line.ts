/**
 * Parses a log line that pino has written.
 * @module
 */
import { printable, printableValue } from "@hearsay/terminal/printable";

export interface LogLine {
  /** pino's numeric log level. */
  readonly level: number;
  readonly time: number;
  /** The log message, such as `no seed answered`. */
  readonly message: string;
  /** The other fields of the line, such as `retryInMs=1000`. */
  readonly facts: string;
}

export function parseLogLine(json: string): LogLine {
  const {
    level,
    time,
    msg = "",
    err,
    node: _node,
    ...details
  } = JSON.parse(json) as Record<string, unknown>;
  const facts = Object.entries(details).map(([key, value]) => `${key}=${printableValue(value)}`);
  const trouble = (err as { message?: string } | undefined)?.message;
  if (trouble !== undefined && trouble !== msg) facts.unshift(printable(trouble));
  return {
    level: level as number,
    time: time as number,
    message: printable(String(msg)),
    facts: facts.join(" "),
  };
}
