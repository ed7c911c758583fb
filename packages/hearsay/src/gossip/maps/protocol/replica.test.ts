/** Transcripts of a replica's lifecycle: each line has an input, the facts that have changed, and the actions that follow. */
import { describe, expect, test } from "vitest";
import type { Instant } from "../../../core/kernel/index.ts";
import { newReplicaState, stepReplica } from "./replica.ts";
import type { ReplicaFacts, ReplicaInput, StoreFacts } from "./replica.ts";

type Facts = StoreFacts & Omit<ReplicaFacts, "store">;
type Line = readonly [input: ReplicaInput, facts: Partial<Facts>, actions: string];

const REVIEW = { type: "review" } as const;
const DONE = { type: "storeDone" } as const;
const SAVE = { type: "save" } as const;
const ACQUIRE = { type: "acquire", reference: "program" } as const;
const RELEASE = { type: "release", keepsSnapshot: undefined } as const;
const DISCARD = { type: "drop", keepsSnapshot: false } as const;
const HANDED_OVER = { type: "handedOver", ticket: 1 } as const;
const WRITTEN = { type: "written", isWritten: true } as const;
const FOUND = { type: "read", outcome: "found" } as const;
const NONE = { type: "read", outcome: "none" } as const;
const UNREADABLE = { type: "read", outcome: "unreadable" } as const;

const READING: Line[] = [
  [REVIEW, {}, "create"],
  [DONE, {}, "read"],
];
const SYNCING: Line[] = [
  ...READING,
  [FOUND, {}, "load timeoutMs=Infinity"],
  [DONE, { loaded: "waiting" }, "search isUnread=false"],
  [DONE, {}, ""],
];
const READY: Line[] = [
  ...READING,
  [NONE, {}, "noSnapshot"],
  [DONE, {}, "search isUnread=false"],
  [DONE, { isSearching: false }, "ready"],
];
const UNREAD: Line[] = [
  ...READING,
  [UNREADABLE, {}, "noSnapshot"],
  [DONE, {}, "search isUnread=true"],
  [DONE, { isSearching: false, changes: 1 }, "ready"],
];
const DRAINING: Line[] = [...READY, [RELEASE, { changes: 1 }, "handOver ticket=1"]];

const TRANSCRIPTS: Record<string, Line[]> = {
  "searches only when its node knows the members": [
    ...READING,
    [NONE, { maySearch: false }, "noSnapshot"],
    [DONE, {}, ""],
    [REVIEW, { maySearch: true }, "search isUnread=false"],
  ],
  "is ready only when the search has ended and the snapshot is merged": [
    ...SYNCING,
    [SAVE, { changes: 1 }, ""],
    [REVIEW, { isSearching: false }, "merge"],
    [DONE, { loaded: "merging" }, ""],
    [REVIEW, { loaded: "none" }, "ready"],
  ],
  "is abandoned, and still saved, if its node stops during the search": [
    ...SYNCING,
    [{ type: "nodeStopping" }, {}, "merge"],
    [DONE, { loaded: "none", changes: 1 }, "abandoned"],
    [SAVE, {}, "write"],
  ],
  "leaves the disk alone if its store is refused": [
    [REVIEW, {}, "create"],
    [{ type: "storeFailed" }, {}, "failed"],
    [SAVE, {}, ""],
    [DISCARD, {}, "close"],
    [DONE, {}, "closed"],
  ],
  "does not count a write during a save as saved": [
    ...READY,
    [SAVE, { changes: 1 }, "write"],
    [SAVE, { changes: 2 }, ""],
    [WRITTEN, {}, "write"],
    [WRITTEN, {}, ""],
    [SAVE, {}, ""],
  ],
  "repeats a failed save at the next request": [
    ...READY,
    [SAVE, { changes: 1 }, "write"],
    [{ type: "written", isWritten: false }, {}, ""],
    [SAVE, {}, "write"],
  ],
  "replaces an unreadable snapshot only after reading and merging it": [
    ...UNREAD,
    [SAVE, {}, "read"],
    [UNREADABLE, {}, ""],
    [SAVE, {}, "read"],
    [FOUND, {}, "load timeoutMs=0"],
    [DONE, { loaded: "waiting" }, "merge"],
    [DONE, { loaded: "merging" }, ""],
    [REVIEW, { loaded: "none" }, "write"],
  ],
  "does not replace a snapshot that its store has refused": [
    ...UNREAD,
    [SAVE, {}, "read"],
    [FOUND, {}, "load timeoutMs=0"],
    [{ type: "storeFailed" }, {}, ""],
    [SAVE, {}, "read"],
  ],
  "neither deletes nor replaces an unreadable snapshot when it closes": [
    ...UNREAD,
    [DISCARD, {}, "close isOffered=true"],
    [DONE, {}, "closed"],
  ],
  "keeps a snapshot that was not merged when it closes": [
    ...SYNCING,
    [DISCARD, {}, "merge"],
    [DONE, { loaded: "none", changes: 1 }, "close isOffered=true"],
    [DONE, {}, "write"],
    [WRITTEN, {}, "abandoned, closed"],
  ],
  "deletes its snapshot when a successor has confirmed, after the save in flight": [
    ...DRAINING,
    [SAVE, {}, "write"],
    [HANDED_OVER, { hasSuccessor: true, changes: 2 }, "close isOffered=false"],
    [DONE, {}, ""],
    [WRITTEN, {}, "delete"],
    [{ type: "deleted" }, {}, "closed"],
  ],
  "saves and offers its snapshot without a successor": [
    ...DRAINING,
    [HANDED_OVER, {}, "close isOffered=true"],
    [DONE, {}, "write"],
    [DISCARD, {}, ""],
    [WRITTEN, {}, "closed"],
  ],
  "keeps its snapshot on request despite a successor": [
    ...READY,
    [{ type: "release", keepsSnapshot: true }, { changes: 1 }, "handOver ticket=1"],
    [HANDED_OVER, { hasSuccessor: true }, "close isOffered=true"],
    [DONE, {}, "write"],
  ],
  "stays open if it gets a reference while it drains": [
    ...DRAINING,
    [ACQUIRE, {}, ""],
    [HANDED_OVER, {}, ""],
  ],
  "ignores the end of a cancelled hand-over": [
    ...DRAINING,
    [ACQUIRE, {}, ""],
    [RELEASE, {}, "handOver ticket=2"],
    [HANDED_OVER, {}, ""],
    [{ type: "handedOver", ticket: 2 }, {}, "close isOffered=true"],
  ],
  "continues its search if it gets a reference during its last merge": [
    ...SYNCING,
    [DISCARD, {}, "merge"],
    [DONE, { loaded: "merging" }, ""],
    [ACQUIRE, {}, ""],
    [REVIEW, { loaded: "none" }, ""],
    [REVIEW, { isSearching: false }, "ready"],
  ],
  "drains only when discovery has looked for a successor": [
    ...READY,
    [RELEASE, { peers: "unknown" }, ""],
    [REVIEW, { peers: "possible" }, "handOver ticket=1"],
  ],
  "finishes opening before it closes on a node without peers": [
    ...SYNCING,
    [RELEASE, { peers: "none" }, ""],
    [REVIEW, { isSearching: false, loaded: "none" }, "ready, close"],
  ],
  "waits for a slow read to save writes that no successor has": [
    ...READING,
    [RELEASE, { changes: 1 }, "handOver ticket=1"],
    [HANDED_OVER, { maySearch: false }, ""],
    [NONE, {}, "noSnapshot"],
    [DONE, {}, "close isOffered=true"],
    [DONE, {}, "write"],
  ],
  "does not wait for a slow read without such writes, and ignores its result": [
    ...READING,
    [RELEASE, {}, "handOver ticket=1"],
    [HANDED_OVER, {}, "close"],
    [FOUND, {}, ""],
    [DONE, {}, "abandoned, closed"],
  ],
};

describe("a replica", () => {
  test.each(Object.entries(TRANSCRIPTS))("%s", (_, lines) => {
    expect(play(lines)).toEqual(lines.map(([, , actions]) => actions));
  });
});

function play(lines: readonly Line[]): string[] {
  const state = newReplicaState("program", true);
  const facts: Facts = {
    changes: 0,
    isSearching: true,
    loaded: "none",
    hasSuccessor: false,
    disk: "writable",
    maySearch: true,
    peers: "possible",
  };
  const step = (input: ReplicaInput): string[] => {
    const action = stepReplica(state, input, { ...facts, store: facts }, 0 as Instant);
    if (action === undefined) return [];
    const { type, ...fields } = action;
    const given = Object.entries(fields).filter(([, value]) => value !== undefined);
    return [[type, ...given.map((field) => field.join("="))].join(" "), ...step(REVIEW)];
  };
  return lines.map(([input, changed]) => {
    Object.assign(facts, changed);
    return step(input).join(", ");
  });
}
