/**
 * The interface between a crowd scenario and the protocol that its nodes run, including the view
 * that the scenario shows after each round.
 * @module
 */
import type { PeerId } from "hearsay/kernel";
import type { Crowd } from "hearsay/sim";
import type { CrowdTraffic } from "../experiments/crowd/crowd-traffic.ts";

/**
 * The state of a node. The first three are the states of an epidemic. `alive` is used by protocols
 * that spread no updates.
 */
export type NodeState = "susceptible" | "infective" | "removed" | "alive" | "dead";

export interface CrowdLink {
  readonly from: number;
  readonly to: number;
  /** Whether the link carries payloads, not only announcements. */
  readonly isTree: boolean;
}

export interface CrowdMessage {
  readonly from: number;
  readonly to: number;
  readonly type: string;
}

/**
 * The state of the nodes after a round. Nodes are numbered from 0 here, but their names start at
 * `n1`.
 */
export interface CrowdView {
  /** The line that the scenario prints for this round. */
  readonly text: string;
  readonly states: readonly NodeState[];
  /** The average that each node has computed. */
  readonly values?: readonly number[];
  readonly links?: readonly CrowdLink[];
  /** The messages that are in flight. */
  readonly messages?: readonly CrowdMessage[];
}

/** The options of a crowd. */
export interface CrowdSetup {
  readonly size: number;
  readonly seed: number;
  /** The fraction of messages that are lost. */
  readonly loss: number;
  /** The protocol's options, as unparsed strings. */
  readonly settings: ReadonlyMap<string, string>;
}

export interface CrowdProtocol {
  readonly crowd: Crowd;
  readonly traffic: CrowdTraffic;
  /**
   * Makes a node publish an update.
   * @throws HearsayError if publishing is not possible at this point
   */
  publish(node: PeerId): void;
  round(): void;
  /** Whether more rounds would change nothing. */
  isFinished(): boolean;
  view(): CrowdView;
}

/**
 * The length of a round in milliseconds, for options that are given in milliseconds. The value is
 * arbitrary.
 */
export const ROUND_MS = 100;

export function allNodes({ peers }: Crowd): readonly PeerId[] {
  return Array.from({ length: peers.size }, (_, node) => node as PeerId);
}

/** Formats the number of nodes in each state: `392 susceptible     6 infective     2 removed`. */
export function countsText(states: readonly NodeState[], shown: readonly NodeState[]): string {
  const width = String(states.length).length;
  const count = (state: NodeState): number => states.filter((one) => one === state).length;
  const all: readonly NodeState[] = count("dead") === 0 ? shown : [...shown, "dead"];
  return all.map((state) => `${String(count(state)).padStart(width)} ${state}`).join("   ");
}

/** Converts each option to the type of its default: a number, or a boolean from `on` or `off`. */
export function optionsFrom<T extends object>(
  settings: ReadonlyMap<string, string>,
  defaults: T,
): Partial<T> {
  const kinds = defaults as Readonly<Record<string, unknown>>;
  const given = Array.from(settings, ([name, text]): [string, unknown] => {
    const kind = typeof kinds[name];
    if (kind === "number") return [name, text === "" ? NaN : Number(text)];
    return [name, kind === "boolean" && /^(?:on|off)$/u.test(text) ? text === "on" : text];
  });
  return Object.fromEntries(given) as Partial<T>;
}
