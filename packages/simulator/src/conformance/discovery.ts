/**
 * The conformance suite for `discovery` providers.
 *
 * @example
 * const subject = {
 *   make: () => ({
 *     connect: () => myProvider(platform),
 *     show: (addresses) => platform.set(addresses),
 *   }),
 * };
 * for (const { name, run } of discoveryConformance(subject)) test(name, run);
 * @module
 */
import { formatAddress, parseIp, splitHostPort } from "../../../hearsay/src/core/kernel/index.ts";
import type { Discovery, DiscoveryQuery } from "../../../hearsay/src/core/kernel/index.ts";
import { DEFAULT_PORT } from "../../../hearsay/src/runtime/options/network-options.ts";

/** A platform or registry without instances, for one test case. */
export interface DiscoveryStage {
  /** Creates another provider for this platform or registry, as a separate process would. */
  connect(): Discovery;
  /** Makes the platform list these addresses (`ip:7946`). Omit this method for a registry. */
  show?(addresses: readonly string[]): Promise<void> | void;
  /** Starts a process. Needed only for a provider with `hasExited`. */
  spawn?(): Promise<StagedProcess> | StagedProcess;
  /** Makes all further queries to the platform fail. */
  fail(): Promise<void> | void;
  /** Called after the test case, even if the case failed. */
  close?(): Promise<void> | void;
}

/** A running process in a `DiscoveryStage`. */
export interface StagedProcess {
  /** The result of `describeProcess` on the process's own provider. */
  readonly description: string;
  /** Kills the process, and resolves when the platform has noticed. */
  kill(): Promise<void> | void;
  /** Starts a new process with the name, address or pod of the killed process. */
  replace(): Promise<StagedProcess> | StagedProcess;
}

/** Creates the providers under test. */
export interface DiscoverySubject {
  /** Creates a platform or registry without instances. */
  make(): DiscoveryStage | Promise<DiscoveryStage>;
}

/** One test of the suite. */
export interface DiscoveryCase {
  readonly name: string;
  /** Runs the test, and rejects if it fails. */
  run(): Promise<void>;
}

/**
 * These addresses come from the ranges reserved for documentation (RFC 5737, RFC 3849). Nothing
 * connects to them.
 */
const [ANN, BOB, SIX] = ["192.0.2.1:7946", "192.0.2.2:7946", "[2001:db8::6]:7946"] as const;
const MANY = Array.from({ length: 60 }, (_, i) => `198.51.100.${i + 1}:7946`);
/** The time to live is long enough that no entry expires during a test case. */
const TTL_MS = 60_000;

const RULES: readonly (readonly [string, (stage: DiscoveryStage) => Promise<void>])[] = [
  ["without other instances, find returns an empty list", checkEmpty],
  ["find reflects added and removed instances, with IPv4 and IPv6 addresses", checkChanges],
  ["many instances that start at once are all listed", checkMany],
  ["if the platform fails, find rejects instead of returning an empty list", checkFailure],
  ["if two nodes register at once, at least one finds the other", checkRace],
  ["an entry in a registry expires", checkExpiry],
  ["a killed process is reported as exited, and its neighbour and successor are not", checkExits],
  ["an exit is not reported for a foreign description, or when the platform fails", checkDoubt],
];

/** Returns the conformance tests for a `Discovery` provider. */
export function discoveryConformance(subject: DiscoverySubject): readonly DiscoveryCase[] {
  return RULES.map(([name, check]) => ({
    name,
    run: async () => {
      const stage = await subject.make();
      try {
        await check(stage);
      } finally {
        await stage.close?.();
      }
    },
  }));
}

async function checkEmpty(stage: DiscoveryStage): Promise<void> {
  await expectOthers(stage.connect(), []);
}

async function checkChanges(stage: DiscoveryStage): Promise<void> {
  const provider = stage.connect();
  await change(stage, [], [BOB]);
  await expectOthers(provider, [BOB]);
  await change(stage, [BOB], [BOB, SIX]);
  await expectOthers(provider, [BOB, SIX]);
  await change(stage, [BOB, SIX], [SIX]);
  await expectOthers(provider, [SIX]);
}

async function checkMany(stage: DiscoveryStage): Promise<void> {
  await change(stage, [], MANY);
  await expectOthers(stage.connect(), MANY);
}

async function checkFailure(stage: DiscoveryStage): Promise<void> {
  const provider = stage.connect();
  await stage.fail();
  const [outcome] = await Promise.allSettled([othersOf(provider, ANN)]);
  if (outcome.status === "fulfilled")
    throw new Error(`expected find to reject, but it listed [${outcome.value}]`);
}

async function checkRace(stage: DiscoveryStage): Promise<void> {
  if (stage.connect().isRegistry !== true) return;
  const lists = await Promise.all([ANN, BOB].map((address) => othersOf(stage.connect(), address)));
  if (lists.flat().length === 0) throw new Error("each node found only itself");
}

/** The suite has no clock, so this check polls until the entry has expired. */
async function checkExpiry(stage: DiscoveryStage): Promise<void> {
  const provider = stage.connect();
  if (provider.isRegistry !== true) return;
  await stage.connect().find(queryOf(BOB, 1));
  for (let tries = 0; (await othersOf(provider, ANN)).length > 0; tries++) {
    if (tries === 10_000)
      throw new Error("an entry that expires after 1 ms was still listed after 10,000 lookups");
  }
}

async function checkExits(stage: DiscoveryStage): Promise<void> {
  const provider = stage.connect();
  if (provider.hasExited === undefined) return;
  const [killed, neighbour] = [await spawnOn(stage), await spawnOn(stage)];
  await provider.find(queryOf(ANN));
  await expectRunning(provider, killed.description, "a running process");
  await killed.kill();
  for (let tries = 0; !(await provider.hasExited(killed.description, queryOf(ANN))); tries++) {
    if (tries === 10_000)
      throw new Error("a killed process was not reported as exited after 10,000 calls");
    // A provider may answer from a cache that lookups refresh.
    await provider.find(queryOf(ANN));
  }
  const successor = await killed.replace();
  await expectRunning(provider, successor.description, "the successor of a killed process");
  await expectRunning(provider, neighbour.description, "the neighbour of a killed process");
}

async function checkDoubt(stage: DiscoveryStage): Promise<void> {
  const provider = stage.connect();
  if (provider.hasExited === undefined) return;
  const { description } = await spawnOn(stage);
  await expectRunning(provider, "a description of another provider", "a foreign description");
  await stage.fail();
  await expectRunning(provider, description, "a process on a platform that has failed");
}

async function spawnOn(stage: DiscoveryStage): Promise<StagedProcess> {
  if (stage.spawn === undefined) throw new Error("a provider with hasExited needs stage.spawn()");
  return stage.spawn();
}

/**
 * Asserts that the provider does not report the process as exited. A rejected call does not count
 * as a report.
 */
async function expectRunning(
  provider: Discovery,
  description: string,
  what: string,
): Promise<void> {
  const ask = async (): Promise<unknown> => provider.hasExited?.(description, queryOf(ANN));
  if ((await ask().catch(() => false)) === true)
    throw new Error(`the provider reported ${what} as exited`);
}

async function change(
  stage: DiscoveryStage,
  before: readonly string[],
  after: readonly string[],
): Promise<void> {
  if (stage.show !== undefined) return stage.show(after);
  const gone = before.filter((address) => !after.includes(address));
  await Promise.all(gone.map(async (address) => stage.connect().withdraw?.(queryOf(address))));
  await Promise.all(after.map(async (address) => stage.connect().find(queryOf(address))));
}

async function expectOthers(provider: Discovery, expected: readonly string[]): Promise<void> {
  const [found, wanted] = [await othersOf(provider, ANN), expected.toSorted()];
  if (`${found}` !== `${wanted}`) throw new Error(`expected [${wanted}], got [${found}]`);
}

async function othersOf(provider: Discovery, self: string): Promise<string[]> {
  const addresses = (await provider.find(queryOf(self))).map((entry) => {
    const { host = "", port = DEFAULT_PORT } = splitHostPort(entry) ?? {};
    const ip = parseIp(host);
    return ip === undefined ? entry : String(formatAddress(ip, port));
  });
  return [...new Set(addresses)].filter((address) => address !== self).toSorted();
}

function queryOf(address: string, ttlMs: number = TTL_MS): DiscoveryQuery {
  const { signal } = new AbortController();
  return { name: `node at ${address}`, address, cluster: undefined, ttlMs, signal };
}
