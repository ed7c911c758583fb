/**
 * What a node knows in its search for the contents of one store, and whom it asks next.
 * @module
 */
import { NEVER } from "../kernel/index.ts";
import type { Instant, PeerId } from "../kernel/index.ts";
import { HASHER } from "./fingerprint.ts";
import type { Sought } from "./messages.ts";

/** Plain data, so that it can be saved. */
export interface SearchState {
  /** `givenUp`: the application has ended the search, because its node ends. The store is no source for others. */
  phase: "opening" | "searching" | "givenUp";
  /** When the next try is due; `NEVER` until the replicas are known. */
  dueAt: Instant;
  /** When it began, or when contents last came. */
  since: Instant;
  /** Tries since then. */
  tries: number;
  /** Whether a member was declared dead during the search. */
  hasLost: boolean;
  /** Whether a comparison has begun in this try. */
  hasCompared: boolean;
  /** The most rows that a complete replica has said it has. */
  mostRows: number;
  /** The latest answer of each replica. */
  readonly answers: Map<PeerId, Pick<Sought, "state" | "rows">>;
  /** Questions to each replica since its latest answer. */
  readonly unanswered: Map<PeerId, number>;
  /** Replicas that get an answer when the phase changes. */
  readonly askers: Set<PeerId>;
  /** At a root: the replicas whose answer is missing. `undefined` while this node waits for one of its ancestors. */
  awaited: Set<PeerId> | undefined;
  /** Those of them that have not been asked in this try, the next one last. */
  queue: PeerId[];
  /** Unlisted members that have not been asked in this pass, and the passes that are over. */
  unlisted: PeerId[];
  passes: number;
}

/**
 * Children of a node in the tree of a search. 1,000 replicas make five levels, and none sends the
 * map to more than four.
 */
const CHILDREN = 4;

export function newSearchState(): SearchState {
  return {
    phase: "opening",
    dueAt: NEVER,
    since: NEVER,
    tries: 0,
    hasLost: false,
    hasCompared: false,
    mostRows: 0,
    answers: new Map(),
    unanswered: new Map(),
    askers: new Set(),
    awaited: undefined,
    queue: [],
    unlisted: [],
    passes: 0,
  };
}

export function copyOfSearchState(state: SearchState): SearchState {
  return {
    ...state,
    answers: new Map(state.answers),
    unanswered: new Map(state.unanswered),
    askers: new Set(state.askers),
    awaited: state.awaited && new Set(state.awaited),
    queue: [...state.queue],
    unlisted: [...state.unlisted],
  };
}

/**
 * The parent of this node, its grandparent and so on, in a heap of the replicas. Each ancestor ranks before its descendants at every
 * node, so two nodes that know different replicas never wait for each other. Each store has another order.
 */
export function ancestorsOf(
  store: string,
  self: string,
  replicas: readonly PeerId[],
  nameOf: (peer: PeerId) => string,
): PeerId[] {
  const rankOf = (name: string): number => HASHER.begin(4).text(store).text(name).high;
  const own = rankOf(self);
  const before = replicas
    .map((peer) => ({ peer, rank: rankOf(nameOf(peer)) }))
    .filter(({ rank }) => rank < own)
    .sort((a, b) => a.rank - b.rank || a.peer - b.peer);
  const ancestors: PeerId[] = [];
  for (let place = before.length; place > 0;) {
    place = Math.floor((place - 1) / CHILDREN);
    ancestors.push(before[place]?.peer as PeerId);
  }
  return ancestors;
}
