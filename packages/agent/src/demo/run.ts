/**
 * `hearsay demo`: shows a live view on a terminal, and prints a plain transcript otherwise.
 * @module
 */
import type { DemoSettings } from "../configuration/settings.ts";
import type { Terminal } from "@hearsay/terminal";
import { runLive } from "./live.ts";
import type { LiveTerminal } from "./live.ts";
import { runPlain } from "./plain.ts";

export function runDemo({ nodes }: DemoSettings, terminal: Terminal): Promise<number> {
  return isLive(terminal) ? runLive(nodes, terminal) : runPlain(nodes, terminal);
}

/**
 * The live view needs a terminal on stdin for the keys, and a terminal with cursor movement on
 * stdout.
 */
function isLive(terminal: Terminal): terminal is Terminal & LiveTerminal {
  const { stdin, stdout, env } = terminal;
  return stdin.isTTY === true && stdout.isTTY === true && env["TERM"] !== "dumb";
}
