/**
 * Messages of agreement. The input takes the place of the first message of its kind in a story, so it meets the term, the version and
 * the election that it names. Members are trusted, so it may halt the ring; but no machine may throw or spin.
 * @module
 */
import type { Message } from "hearsay/kernel";
import { once } from "../once.ts";
import { AGREEMENT_TYPES, readAgreement, RINGS, RingStory, writeAgreement } from "../ring-story.ts";
import { promise } from "../target.ts";
import type { Target } from "../target.ts";

/** The second is the greatest that is read. */
const ODD_INTEGERS = [0, Number.MAX_SAFE_INTEGER - 0x100_0000_0000, Number.MAX_SAFE_INTEGER];
const ODD_FLOATS = [-1, Number.NaN, Infinity];
const FLOATS: ReadonlySet<string> = new Set(["weight", "settledWeight", "stamp"]);

/** Messages of one type can take different ways through a machine. */
function kindOf(message: Message): string {
  const { type, isVote, stamp, change } = message as Message & Record<string, unknown>;
  const { grants = [] } = (change ?? {}) as { grants?: unknown[] };
  return [type, isVote, stamp === undefined, grants.length > 0].join();
}

/** Copies of a value, each with one odd number. */
function oddCopies(value: unknown, field = ""): unknown[] {
  if (typeof value === "number") return FLOATS.has(field) ? ODD_FLOATS : ODD_INTEGERS;
  if (Array.isArray(value))
    return Array.from(oddCopies(value.at(-1)), (odd) => [...value.slice(0, -1), odd]);
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    return Array.from(oddCopies(inner, key), (odd) => ({ ...value, [key]: odd }));
  });
}

const seeds = once(() => {
  const messages = RINGS.flatMap((ring) => {
    const firsts = new Map<string, Message>();
    new RingStory(ring, (message) => {
      if (!firsts.has(kindOf(message))) firsts.set(kindOf(message), message);
      return message;
    }).tell();
    const real = [...firsts.values()];
    return ring === "majority" ? [...real, ...real.flatMap((one) => oddCopies(one))] : real;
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
    let isPlaced = false;
    new RingStory(RINGS.find((name) => name === ring) ?? "majority", (message) => {
      if (isPlaced || kindOf(message) !== kindOf(odd)) return message;
      isPlaced = true;
      return odd;
    }).tell();
  },
};

export const AGREEMENT_TARGETS: readonly Target[] = [agreement];
