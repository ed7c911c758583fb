/**
 * One example of each message type that healthy nodes rarely send, so that every decoder has a
 * seed.
 *
 *     messages of three nodes in six quiet seconds  ┐
 *     these examples: deaths, refusals, repair, …   ┴─▶ all message types
 *
 * `fuzz.test.ts` checks that no message type is missing.
 * @module
 */
import { encode } from "hearsay/internal";
import type { Instant, Message, MessageType } from "hearsay/kernel";
import { HOUSE } from "./conversation.ts";
import { House } from "./house.ts";
import { once } from "./once.ts";

const idBlocks = { blocks: [{ origin: "ann", epoch: 1, index: 0, bits: Uint8Array.of(6) }] };
const publication = { origin: "bob", epoch: 1_700_000_000, number: 2 };
const published = { ...publication, topic: "t", payload: Uint8Array.of(1, 2), hops: 1 };
const entry = { name: "eve", address: "10.0.0.3:7946" };
const source = {
  sourceAddr: Uint8Array.of(10, 0, 0, 2),
  sourcePort: 7946,
  sourceNode: "bob",
};
const target = { target: Uint8Array.of(10, 0, 0, 3), port: 7946, node: "eve" };
const row = { member: "bob", version: 9, run: 7, keys: ["tt"] };
const stream = { id: 7, topic: "t", origin: "bob", epoch: 1_700_000_000 };
const edge = { isTree: true, reach: 1 << 30 };
const process = "token/socket/kernel/platform";
const accusation = { incarnation: 1_700_000_000, node: "eve", from: "bob" };

/**
 * The fields of each example, keyed by message type. If two channels have a type of the same name,
 * the key is the channel's letter and the type.
 */
const FIELDS: Readonly<Record<string, object>> = {
  indirectPing: { seq: 7, ...target, nack: true, ...source },
  nack: { seq: 7 },
  bridges: { bridges: [{ zone: 7, rank: 9, hops: 1 }] },
  suspect: accusation,
  dead: accusation,
  introduction: { process, incarnation: 1_700_000_000 },
  exitQuestion: { process },
  exitNotice: { process, incarnation: 1_700_000_000, hasLeft: true },
  witnessRequest: { node: "eve", rttMs: 3 },
  testimony: { node: "eve", incarnation: 1_700_000_000, finding: 3 },
  verdict: {
    node: "eve",
    incarnation: 1_700_000_000,
    witnesses: ["bob", "cem"],
    rttMs: 3,
    process: "p",
  },
  neighbour: { priority: 1 },
  forwardJoin: { newcomer: entry, hops: 6 },
  shuffle: { origin: entry, hops: 6, entries: [entry] },
  shuffleReply: { entries: [entry, entry] },
  probe: { number: 7, sender: entry },
  probeReply: { number: 7, sender: entry, isBusy: true, referrals: [entry] },
  gossip: { ...published, tree: "eve", askAfterMs: 100, ageMs: 5 },
  batch: {
    ...publication,
    topic: "t",
    hops: 1,
    tree: "eve",
    askAfterMs: 100,
    payloads: [Uint8Array.of(1), Uint8Array.of(2, 3)],
  },
  announce: {
    announcements: [
      { ...publication, hops: 1, tree: "eve", isLate: false, askAfterMs: 100, more: 3 },
    ],
  },
  graft: { wanted: publication, tree: "eve" },
  prune: { tree: "eve" },
  checkpoint: { ticket: 7, pauseMs: 100 },
  "b ack": { ticket: 7 },
  piece: { ...published, tree: "eve", askAfterMs: 100, ageMs: 5, offset: 2, totalBytes: 9 },
  offer: { store: "m", hops: 1, delta: Uint8Array.of(1, 2), ticket: 7 },
  confirmed: { store: "m", ticket: 7, replica: "bob" },
  declined: { store: "m", ticket: 7, isEnding: true },
  change: { store: "m", delta: Uint8Array.of(1, 2), reach: 1 << 30, ticket: 7 },
  changeMulticast: { store: "m", delta: Uint8Array.of(1, 2), reach: 1 << 30, id: 1 },
  changeAck: { id: 1, replicas: 3, refusals: 0, answers: 2, silent: ["b"] },
  syncRequest: {
    store: "m",
    isChosen: true,
    gap: "lost",
    clock: { wallMs: 7, ageMs: 5, ownMs: 9 },
  },
  syncResponse: { store: "m", state: "searching", rows: 2, gap: "lost" },
  handOver: { store: "m", ticket: 1, high: 7, low: 9 },
  handOverAnswer: { store: "m", ticket: 1, state: "comparing" },
  handOverHint: { store: "m", ticket: 1, member: "b" },
  notice: {
    id: 1,
    reach: 1 << 30,
    notice: {
      ring: "r",
      term: 2,
      historyId: 7,
      leaderName: "bob",
      serial: 1,
      rule: "majority",
      witnesses: ["bob"],
    },
  },
  noticed: { id: 1, sum: 1 << 30 },
  summary: { wallMs: 1_700_000_000_000, sums: [7, 9], ageMs: 5000, ownMs: 9 },
  delta: { more: true, publications: [published] },
  flood: published,
  rumors: { asks: true, rumors: [{ ...published, counter: 1 }] },
  "r announce": idBlocks,
  needless: idBlocks,
  needed: idBlocks,
  feedback: { verdicts: [{ ...publication, verdict: 1 }] },
  "r want": { ids: [publication] },
  "r body": published,
  post: published,
  leaf: published,
  "a ack": { ids: [publication] },
  nak: { ids: [publication] },
  tail: publication,
  request: { id: 1, handler: "orders", key: "k", payload: Uint8Array.of(123, 125), isJson: true },
  answer: { id: 1, payload: Uint8Array.of(1, 2), isJson: false },
  part: { id: 1, payload: Uint8Array.of(1, 2), isJson: false },
  refusal: { id: 1, code: "ERR_HANDLER", words: "no", hasRun: true },
  leaving: {},
  released: {},
  presence: { handler: "echo", isPresent: true },
  more: { id: 1, bytes: 4096 },
  "j end": { id: 1 },
  "j cancel": { id: 1 },
  multicast: { to: "bob", until: "eve", packet: Uint8Array.of(7, 1, 0, 3, 8, 3, 0x80) },
  digest: { since: 7, marks: Uint8Array.of(0, 9), isAnswer: false },
  keepAlive: { isAnswer: true },
  bundle: { packet: Uint8Array.of(7, 1, 0, 3, 8, 3, 0x80) },
  "m changes": { id: 1, reach: 1 << 30, changes: { ...row, base: 7, closed: ["sm"] } },
  "m echo": { id: 1, versions: [row] },
  "m check": { sum: 7 },
  "m versions": { versions: [row], isAll: true },
  "m want": { members: ["bob"] },
  "m rows": { rows: [row], isLast: true },
  "b run": {
    stream,
    position: 1,
    count: 1,
    number: 1,
    ageMs: 5,
    hops: 1,
    askAfterMs: 0,
    ...edge,
    payloads: Uint8Array.of(1, 7),
  },
  "b have": { stream, head: 3, number: 3, ageMs: 5, waitMs: 250, ...edge },
  "b gone": { stream, position: 2, number: 2, ageMs: 5 },
  graftStream: { id: 7, position: 1 },
  pruneStream: { id: 7 },
  streamMulticast: { stream, head: 3, number: 3, ageMs: 5, id: 1, reach: 1 << 30 },
  streamAck: { id: 1 },
  streamDeclined: { id: 7 },
  startQuery: { id: 7, olderThanMs: 250, path: ["a"] },
  startAnswer: { id: 7, olderThanMs: 250, path: ["a"], position: 2, ageMs: 900 },
  readersBehind: { topic: "t", isAny: true, isAll: false },
  elsewhere: { aggregate: "load", epoch: 1, cycle: 3 },
};

/**
 * Returns the encoded examples. They cover all message types except those that nodes send in the
 * recorded conversation.
 */
export const messageExamples: () => readonly Uint8Array[] = once(() => {
  const { messages } = new House(HOUSE.name, HOUSE.address, 0 as Instant);
  const isBare = (type: MessageType): boolean => BARE.has(type.type);
  return messages.flatMap((type) => {
    const fields = FIELDS[`${letterOf(type)} ${type.type}`] ?? FIELDS[type.type];
    if (fields === undefined && !isBare(type)) return [];
    try {
      return [encode(type, { type: type.type, ...fields } as Message)];
    } catch {
      // The fields belong to a type of the same name in another channel.
      return [];
    }
  });
});

/** The message types that have no fields. */
const BARE: ReadonlySet<string> = new Set([
  "accepted",
  "refused",
  "disconnect",
  "heartbeat",
  "call",
  "accept",
  "refuse",
]);

function letterOf({ prefix }: MessageType): string {
  return prefix[1] === undefined ? "" : String.fromCharCode(prefix[1]);
}
