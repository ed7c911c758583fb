/**
 * The fuzz target for agreement messages. The input replaces the first message of its kind in a
 * `RingStory`, so it arrives while the term, the version and the election that it names are
 * current. Members are trusted, so the input may make the ring unavailable, but no machine may
 * throw or loop forever.
 * @module
 */
import type { Message } from "hearsay/kernel";
import { once } from "../once.ts";
import { AGREEMENT_TYPES, readAgreement, RINGS, RingStory, writeAgreement } from "../ring-story.ts";
import { promise } from "../target.ts";
import type { Target } from "../target.ts";

/** The second value is the greatest integer that the decoder accepts. */
const ODD_INTEGERS = [0, Number.MAX_SAFE_INTEGER - 0x100_0000_0000, Number.MAX_SAFE_INTEGER];
const ODD_FLOATS = [-1, Number.NaN, Infinity];
/** These message types occur only in the story with a crowd, which takes longer. */
const OF_CROWDS: ReadonlySet<string> = new Set(["notice", "noticed"]);
const TICK = { key: "=t", run: 1, claim: 1, token: 1, ttlMs: 9, isRecalled: false, isTaken: true };
/** No story has these messages, so each takes the place of a story's first `status`. */
const EXTRAS = [
  { type: "dormant", ring: "majority", term: 0, roster: ["a", "b"], wantsReply: true },
  { type: "ticks", ring: "majority", ticks: [TICK], forMs: 9 },
];
/** A story has only one ring, so a bundle takes the place of the first message of its parts' type. */
const BUNDLES = new Map([
  ["heartbeats", "heartbeat"],
  ["answers", "accepted"],
]);
const FLOATS: ReadonlySet<string> = new Set(["weight", "settledWeight", "stamp"]);

/**
 * The kind is more specific than the type, because messages of one type can take different code
 * paths.
 */
function kindOf(message: Message): string {
  const { type, isVote, stamp, change } = message as Message & Record<string, unknown>;
  const { grants = [] } = (change ?? {}) as { grants?: unknown[] };
  return [type, isVote, stamp === undefined, grants.length > 0].join();
}

/** Returns copies of a value, in each of which one number is replaced with an extreme value. */
function oddCopies(value: unknown, field = ""): unknown[] {
  if (typeof value === "number") return FLOATS.has(field) ? ODD_FLOATS : ODD_INTEGERS;
  if (Array.isArray(value))
    return Array.from(oddCopies(value.at(-1)), (odd) => [...value.slice(0, -1), odd]);
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    return Array.from(oddCopies(inner, key), (odd) => ({ ...value, [key]: odd }));
  });
}

/** Returns the first message of each kind in a story. */
function firstsOf(ring: string, isCrowd: boolean): Message[] {
  const firsts = new Map<string, Message>();
  const keep = (message: Message): Message => {
    if (!firsts.has(kindOf(message))) firsts.set(kindOf(message), message);
    return message;
  };
  new RingStory(ring, keep, isCrowd).tell();
  return [...firsts.values()];
}

const seeds = once(() => {
  const messages = RINGS.flatMap((ring) => {
    const real = firstsOf(ring, false);
    if (ring !== "majority") return real;
    real.push(...firstsOf(ring, true).filter(({ type }) => OF_CROWDS.has(type)));
    real.push(...EXTRAS);
    for (const [type, partType] of BUNDLES) {
      const part = real.find((one) => one.type === partType);
      real.push({ type, parts: [part, part] } as Message);
    }
    return [...real, ...real.flatMap((one) => oddCopies(one))];
  }) as Message[];
  for (const { type } of AGREEMENT_TYPES) {
    promise(
      messages.some((message) => message.type === type),
      `the story has a message ${type}`,
    );
  }
  return messages.map(writeAgreement);
});

const agreement: Target = {
  name: "agreement",
  reads: "messages of agreement, in the middle of elections and publications",
  shape: "packet",
  seeds,
  run(input) {
    const odd = readAgreement(input);
    if (odd === undefined) return;
    const { ring } = odd as { ring?: string };
    const isExtra = EXTRAS.some(({ type }) => type === odd.type);
    const replaced = isExtra ? "status" : BUNDLES.get(odd.type);
    let isPlaced = false;
    const place = (message: Message): Message => {
      const fits = replaced ? message.type === replaced : kindOf(message) === kindOf(odd);
      if (isPlaced || !fits) return message;
      isPlaced = true;
      return odd;
    };
    const policy = RINGS.find((name) => name === ring) ?? "majority";
    new RingStory(policy, place, OF_CROWDS.has(odd.type)).tell();
  },
};

export const AGREEMENT_TARGETS: readonly Target[] = [agreement];
