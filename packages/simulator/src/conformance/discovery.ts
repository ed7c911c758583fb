/**
 * What a provider of `discovery` must do, as cases to run: for ours, and for yours.
 *
 * @example
 * const subject = {
 *   make: () => ({ connect: () => myProvider(platform), show: (addresses) => platform.set(addresses) }),
 * };
 * for (const { name, run } of discoveryConformance(subject)) test(name, run);
 * @module
 */
import { formatAddress, parseIp, splitHostPort } from "../../../hearsay/src/core/kernel/index.ts";
import type { Discovery, DiscoveryQuery } from "../../../hearsay/src/core/kernel/index.ts";
import { DEFAULT_PORT } from "../../../hearsay/src/api/index.ts";

/** A platform or a registry without instances, for one case. */
export interface DiscoveryStage {
  /** One more provider for it, as another process would have it. */
  connect(): Discovery;
  /** From now on the platform lists these `ip:7946`. A registry has no such function. */
  show?(addresses: readonly string[]): Promise<void> | void;
  /** Starts a process, for a provider with `hasExited`. Others have no such function. */
  spawn?(): Promise<StagedProcess> | StagedProcess;
  /** From now on the platform cannot be asked. */
  fail(): Promise<void> | void;
  /** Called after the case, also after one that has failed. */
  close?(): Promise<void> | void;
}

/** A running process on a stage. */
export interface StagedProcess {
  /** What `describeProcess` of its own provider has returned. */
  readonly description: string;
  /** Ends the process, and resolves when the platform knows it. */
  kill(): Promise<void> | void;
  /** Starts a new process in the place of the killed one: with its name, address or pod. */
  replace(): Promise<StagedProcess> | StagedProcess;
}

/** Makes the providers under test. */
export interface DiscoverySubject {
  /** A stage without instances. */
  make(): DiscoveryStage | Promise<DiscoveryStage>;
}

/** One test of the suite. */
export interface DiscoveryCase {
  readonly name: string;
  /** Rejects with what went wrong. */
  run(): Promise<void>;
}

/** From the ranges for documentation (RFC 5737, RFC 3849). Nothing connects to them. */
const [ANN, BOB, SIX] = ["192.0.2.1:7946", "192.0.2.2:7946", "[2001:db8::6]:7946"] as const;
const MANY = Array.from({ length: 60 }, (_, i) => `198.51.100.${i + 1}:7946`);
/** No entry expires during a case. */
const TTL_MS = 60_000;

const RULES: readonly (readonly [string, (stage: DiscoveryStage) => Promise<void>])[] = [
  ["without other instances, the list is empty and no error", checkEmpty],
  ["each answer follows the instances that come and go, of IPv4 and IPv6", checkChanges],
  ["many instances that come at once are all listed", checkMany],
  ["a provider that cannot know rejects, and does not say that there are none", checkFailure],
  ["of two nodes that enter a registry at once, one finds the other", checkRace],
  ["an entry in a registry expires", checkExpiry],
  ["a killed process is reported as exited, and its neighbour and successor are not", checkExits],
  ["an exit is not reported for a foreign description, or when the platform fails", checkDoubt],
];

/** All rules of `Discovery`. */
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
  if (outcome.status === "fulfilled") throw new Error(`it has listed [${outcome.value}]`);
}

async function checkRace(stage: DiscoveryStage): Promise<void> {
  if (stage.connect().isRegistry !== true) return;
  const lists = await Promise.all([ANN, BOB].map((address) => othersOf(stage.connect(), address)));
  if (lists.flat().length === 0) throw new Error("each has found only itself");
}

/** It has no clock, and asks until the entry is gone. */
async function checkExpiry(stage: DiscoveryStage): Promise<void> {
  const provider = stage.connect();
  if (provider.isRegistry !== true) return;
  await stage.connect().find(queryOf(BOB, 1));
  for (let tries = 0; (await othersOf(provider, ANN)).length > 0; tries++) {
    if (tries === 10_000) throw new Error("an entry for 1 ms has outlasted 10,000 questions");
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
    if (tries === 10_000) throw new Error("a killed process is not reported in 10,000 calls");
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

/** A rejection is no report either. */
async function expectRunning(
  provider: Discovery,
  description: string,
  what: string,
): Promise<void> {
  const ask = async (): Promise<unknown> => provider.hasExited?.(description, queryOf(ANN));
  if ((await ask().catch(() => false)) === true)
    throw new Error(`it has reported ${what} as exited`);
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
