/**
 * The rules that an arbiter must follow, each with its check.
 * @module
 */
import type { Arbiter, ArbiterRecord } from "../../../hearsay/src/core/kernel/index.ts";

type Connect = () => Arbiter;

export const ARBITER_RULES: readonly (readonly [string, (connect: Connect) => Promise<void>])[] = [
  ["a name has no record until a swap without a version creates it", checkCreation],
  ["a swap without a version does not replace a record", checkSecondCreation],
  ["a swap with a version does not create a record", checkMissing],
  ["a swap with an earlier version stores nothing", checkEarlier],
  ["each swap gives a new version, also for the same value", checkVersions],
  ["a read returns the latest swap of any process", checkFreshness],
  ["of several swaps that create a record at once, one succeeds", checkCreationRace],
  ["of several swaps of one version at once, one succeeds", checkUpdateRace],
  ["any string can be a name, and each name has its own record", checkNames],
  ["ASCII values of up to 64 KiB are returned unchanged", checkValues],
  ["a call with an aborted signal rejects with its reason, and stores nothing", checkAborted],
];

const NAME = "ring";
/**
 * These numbers are large enough to expose a race, and small enough to make few calls to a real
 * store.
 */
const RIVALS = 6;
const ROUNDS = 4;

/**
 * Adjacent names collide in a store that folds case, trims, normalizes, truncates or re-encodes
 * names.
 */
export const NAMES: readonly string[] = [
  ["", " ", "a", "A", "a ", "a\0", "a\0b", "a%0000", "a.b", "a-b", "a/b", "..", "%", "_"],
  ["\u00E9", "e\u0301", "\uD800", "\uDC00", "\uFFFD", "\u{1F600}", "__proto__", "'\"\\;$1?#\n"],
  [`${"x".repeat(255)}1`, `${"x".repeat(255)}2`, "\u00E9".repeat(128)],
].flat();

async function checkCreation(connect: Connect): Promise<void> {
  const arbiter = connect();
  await expectRecord(arbiter, NAME, undefined);
  await expectRecord(arbiter, NAME, await store(arbiter, NAME, undefined, "first"));
}

async function checkSecondCreation(connect: Connect): Promise<void> {
  const first = await store(connect(), NAME, undefined, "first");
  await expectRefusal(connect(), undefined, first);
}

async function checkMissing(connect: Connect): Promise<void> {
  const arbiter = connect();
  const { version } = await store(arbiter, "another", undefined, "first");
  await expectRefusal(arbiter, version, undefined);
}

async function checkEarlier(connect: Connect): Promise<void> {
  const [a, b] = [connect(), connect()];
  const first = await store(a, NAME, undefined, "first");
  const second = await store(b, NAME, first.version, "second");
  await expectRefusal(a, first.version, second);
  await expectRefusal(b, first.version, second);
}

async function checkVersions(connect: Connect): Promise<void> {
  const seen: string[] = [];
  for (const value of ["a", "a", "b", "a", "a"]) {
    const { version } = await store(connect(), NAME, seen.at(-1), value);
    if (seen.includes(version)) throw new Error(`the version ${show(version)} was returned twice`);
    seen.push(version);
  }
}

async function checkFreshness(connect: Connect): Promise<void> {
  const [writer, reader] = [connect(), connect()];
  let record: ArbiterRecord | undefined;
  for (let round = 0; round < ROUNDS; round++) {
    await expectRecord(reader, NAME, record);
    record = await store(writer, NAME, record?.version, `value ${round}`);
    await expectRecord(reader, NAME, record);
  }
}

async function checkCreationRace(connect: Connect): Promise<void> {
  const rivals = Array.from({ length: RIVALS }, connect);
  for (let round = 0; round < ROUNDS; round++) await race(rivals, `ring ${round}`, undefined);
}

async function checkUpdateRace(connect: Connect): Promise<void> {
  const rivals = Array.from({ length: RIVALS }, connect);
  let { version } = await store(connect(), NAME, undefined, "first");
  for (let round = 0; round < ROUNDS; round++) ({ version } = await race(rivals, NAME, version));
}

async function checkNames(connect: Connect): Promise<void> {
  const [writer, reader] = [connect(), connect()];
  const records: ArbiterRecord[] = [];
  for (const [i, name] of NAMES.entries())
    records.push(await store(writer, name, undefined, `${i}`));
  for (const [i, name] of NAMES.entries()) await expectRecord(reader, name, records[i]);
}

async function checkValues(connect: Connect): Promise<void> {
  const [writer, reader] = [connect(), connect()];
  const ascii = String.fromCharCode(...Array.from({ length: 128 }, (_, code) => code));
  let record: ArbiterRecord | undefined;
  for (const value of ["", " a ", "null", "%0041\\u0041", '{"b":1, "a":1.0}', ascii.repeat(512)]) {
    record = await store(writer, NAME, record?.version, value);
    await expectRecord(reader, NAME, record);
  }
}

async function checkAborted(connect: Connect): Promise<void> {
  const arbiter = connect();
  const controller = new AbortController();
  const { signal } = controller;
  controller.abort(new Error("the caller has given up"));
  const outcomes = await Promise.allSettled([
    arbiter.read(NAME, { signal }),
    arbiter.swap(NAME, undefined, "late", { signal }),
  ]);
  if (!outcomes.every((outcome) => "reason" in outcome && outcome.reason === signal.reason)) {
    throw new Error("a call did not reject with the reason of its signal");
  }
  await expectRecord(arbiter, NAME, undefined);
}

/** Makes all clients swap concurrently, and returns the record of the one swap that succeeded. */
async function race(
  rivals: readonly Arbiter[],
  name: string,
  from: string | undefined,
): Promise<ArbiterRecord> {
  const outcomes = await Promise.all(
    rivals.map(async (rival, i) => {
      const value = `rival ${i}`;
      const version = await rival.swap(name, from, value);
      return version === undefined ? [] : [{ version, value }];
    }),
  );
  const winners = outcomes.flat();
  const [winner] = winners;
  if (winner === undefined || winners.length > 1) {
    throw new Error(`${winners.length} of ${rivals.length} swaps succeeded; expected one`);
  }
  for (const rival of rivals) await expectRecord(rival, name, winner);
  return winner;
}

/** Performs a swap that must succeed. */
async function store(
  arbiter: Arbiter,
  name: string,
  from: string | undefined,
  value: string,
): Promise<ArbiterRecord> {
  const version = await arbiter.swap(name, from, value);
  if (typeof version === "string") return { version, value };
  throw new Error(
    `swap of ${show(name)} at ${show(from)}: expected a version, got ${show(version)}`,
  );
}

/** Performs a swap that must leave the record unchanged. */
async function expectRefusal(
  arbiter: Arbiter,
  from: string | undefined,
  record: ArbiterRecord | undefined,
): Promise<void> {
  const version = await arbiter.swap(NAME, from, "refused");
  if (version !== undefined) {
    throw new Error(`swap at ${show(from)}: expected undefined, got ${show(version)}`);
  }
  await expectRecord(arbiter, NAME, record);
}

async function expectRecord(
  arbiter: Arbiter,
  name: string,
  expected: ArbiterRecord | undefined,
): Promise<void> {
  const found = await arbiter.read(name);
  const isRight =
    expected === undefined
      ? found === undefined
      : found?.version === expected.version && found.value === expected.value;
  if (isRight) return;
  throw new Error(`read of ${show(name)}: expected ${show(expected)}, got ${show(found)}`);
}

function show(value: unknown): string {
  const text = JSON.stringify(value) ?? "undefined";
  return text.length > 200 ? `${text.slice(0, 200)}… (${text.length} characters)` : text;
}
