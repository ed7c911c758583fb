/**
 * What a crowd's scenario needs of the protocol that its nodes run, and what it shows after each
 * round.
 * @module
 */
import type { PeerId } from "hearsay/kernel";
import type { Crowd } from "hearsay/sim";
import type { CrowdTraffic } from "./crowd-traffic.ts";

/**
 * The first three are the states of an epidemic. `alive` is for protocols that spread no updates.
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

/** The nodes after a round. They are numbered from 0 here, and named from `n1`. */
export interface CrowdView {
  /** The line of the scenario's output. */
  readonly text: string;
  readonly states: readonly NodeState[];
  /** The average that each node has computed. */
  readonly values?: readonly number[];
  readonly links?: readonly CrowdLink[];
  /** Messages under way. */
  readonly messages?: readonly CrowdMessage[];
}

/** The options of a crowd. */
export interface CrowdSetup {
  readonly size: number;
  readonly seed: number;
  /** Share of messages that are lost. */
  readonly loss: number;
  /** Options of the protocol, as written. */
  readonly settings: ReadonlyMap<string, string>;
}

export interface CrowdProtocol {
  readonly crowd: Crowd;
  readonly traffic: CrowdTraffic;
  /** One node publishes something. @throws HearsayError if that is not possible now */
  publish(node: PeerId): void;
  round(): void;
  /** Whether more rounds would change nothing. */
  isOver(): boolean;
  view(): CrowdView;
}

/** Ms of one round, for options in ms. Any length would do. */
export const ROUND_MS = 100;

export function allNodes({ peers }: Crowd): readonly PeerId[] {
  return Array.from({ length: peers.size }, (_, node) => node as PeerId);
}

/** `392 susceptible     6 infective     2 removed` */
export function countsText(states: readonly NodeState[], shown: readonly NodeState[]): string {
  const width = String(states.length).length;
  const count = (state: NodeState): number => states.filter((one) => one === state).length;
  const all: readonly NodeState[] = count("dead") === 0 ? shown : [...shown, "dead"];
  return all.map((state) => `${String(count(state)).padStart(width)} ${state}`).join("   ");
}

/** Converts options to the types of their defaults: a number, or `on` and `off` for a switch. */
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
