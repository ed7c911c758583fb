/**
 * Parses the commands of trials, which are the scenario commands plus a command for disks.
 *
 *     disk n1 n2 full | denied | slow | damaged | undone | mended
 *
 * @module
 */
import type { ScenarioCommand } from "../scenario/scenario-command.ts";
import { parseCommand } from "../scenario/scenario-parser.ts";
import type { ScenarioLine } from "../scenario/scenario-text.ts";
import { Tokens } from "../scenario/scenario-tokens.ts";

const DISK_STATES = ["full", "denied", "slow", "damaged", "undone", "mended"] as const;

/** The state of a disk. `undone` means that the last write of each file is lost. */
export type DiskState = (typeof DISK_STATES)[number];

export interface DiskCommand {
  readonly type: "disk";
  readonly names: readonly string[];
  readonly state: DiskState;
}

/** @throws ScenarioError */
export function parseTrialCommand(line: ScenarioLine): ScenarioCommand | DiskCommand {
  const tokens: Tokens = new Tokens(line);
  if (tokens.verb !== "disk") return parseCommand(line);
  const state = DISK_STATES.find((one) => one === tokens.all.at(-1));
  if (state === undefined)
    throw tokens.error(`expected disk n1 and one of ${DISK_STATES.join(", ")}`);
  return { type: "disk", names: tokens.names(tokens.all.slice(0, -1)), state };
}
