import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { HearsayError, later } from "../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../core/kernel/index.ts";
import { SILENT } from "../../../runtime/host/clock.ts";
import { Seeds } from "./seeds.ts";

/** Seeds whose names and answers a test decides on, and a clock that it moves. */
function seedsOf(names: readonly string[]) {
  const lines: string[] = [];
  const resolved: string[] = [];
  const list = { isMissing: false };
  const known = new Map<string, readonly string[]>();
  let answers = new Set<string>();
  let now = 0 as Instant;
  let wake: (() => void) | undefined;
  const seeds = new Seeds({
    seeds: names,
    retryMs: 1000,
    self: "self" as Address,
    logger: SILENT,
    unanswered: () => {},
    hasOthers: () => true,
    isFirst: () => {},
    lacksList: () => list.isMissing,
    fetchList: async () => lines.push("fetch a list"),
    call: (addresses) => lines.push(`call ${addresses.join()}`),
    resolved: (addresses) => resolved.push(addresses.join()),
    joined: () => lines.push("joined"),
    rng: { unit: () => 0.5 },
    resolver: {
      resolve: async (name) => {
        const addresses = known.get(name);
        if (addresses === undefined) throw new HearsayError("ERR_RESOLVE", `no ${name}`);
        return addresses as Address[];
      },
    },
    clock: {
      now: () => now,
      epochSeconds: () => 0,
      afterIo: () => {},
      wake: (at, callback) => {
        lines.push(`again in ${at - now}`);
        wake = () => {
          now = at;
          callback();
        };
        return () => (wake = undefined);
      },
    },
    join: async (addresses) => {
      lines.push(`join ${addresses.join()}`);
      const contacted = addresses.filter((address) => answers.has(address));
      return { contacted, failed: [] };
    },
    ask: (addresses) => lines.push(`ask ${addresses.join()}`),
  });
  /** Lets promises settle; returns what was done. */
  const take = async (): Promise<string[]> => {
    await new Promise((resolve) => setImmediate(resolve));
    return lines.splice(0);
  };
  return {
    seeds,
    take,
    resolved,
    list,
    forget: (name: string) => known.delete(name),
    resolve: (name: string, ...addresses: string[]) => known.set(name, addresses),
    answer: (...addresses: string[]) => (answers = new Set(addresses)),
    wake: () => wake?.(),
    advance: (ms: number) => (now = later(now, ms)),
  };
}

test("seeds are tried until one answers, each time resolved anew, after waits that double and vary", async () => {
  const { seeds, take, resolve, answer, wake } = seedsOf(["one", "two"]);
  resolve("one", "1a", "1b");
  seeds.start();
  expect(await take()).toEqual(["join 1a,1b", "again in 750"]);
  wake();
  expect(await take()).toEqual(["join 1a,1b", "again in 1500"]);
  resolve("two", "2");
  answer("2");
  wake();
  expect(await take()).toEqual(["join 1a,1b,2"]);
});

test("wishes for seeds wait while they are still being joined, and are answered after", async () => {
  const { seeds, take, resolve, answer, wake } = seedsOf(["one"]);
  resolve("one", "1");
  seeds.start();
  void seeds.wanted();
  expect(await take()).toEqual(["join 1", "again in 750"]);
  void seeds.wanted();
  expect(await take()).toEqual([]);
  answer("1");
  wake();
  await take();
  resolve("one", "9");
  void seeds.wanted();
  void seeds.wanted();
  expect(await take()).toEqual(["ask 9"]);
});

test("a node that is its only seed waits to be joined, and looks again when it wants seeds", async () => {
  const { seeds, take, resolve } = seedsOf(["one"]);
  resolve("one", "self");
  seeds.start();
  expect(await take()).toEqual([]);
  resolve("one", "self", "1");
  void seeds.wanted();
  expect(await take()).toEqual(["ask self,1"]);
});

test("a call looks the seeds up even while they are being joined, and survives an outage of DNS", async () => {
  const { seeds, take, resolve, forget, resolved } = seedsOf(["one"]);
  resolve("one", "1");
  seeds.start();
  await take();
  resolve("one", "2");
  void seeds.call();
  expect(await take()).toEqual(["call 2"]);
  forget("one");
  void seeds.call();
  expect(await take()).toEqual(["call 2"]);
  expect(resolved).toEqual(["", "1", "2"]);
});

test("the latest 16 addresses that the program has joined count as seeds", async () => {
  const { seeds, take, resolved, resolve } = seedsOf(["one"]);
  resolve("one", "1");
  for (const address of ["x", "y", "x"]) seeds.joinedByHand([address as Address]);
  void seeds.call();
  expect(await take()).toEqual(["joined", "joined", "joined", "call 1,y,x"]);
  const more = Array.from({ length: 15 }, (_, i) => `m${i}` as Address);
  seeds.joinedByHand(more);
  expect(resolved.at(-1)).toBe(["1", "x", ...more].join());
});

test("a node that knows members only from gossip fetches a list each second, until it has one", async () => {
  const { seeds, take, list, wake } = seedsOf(["one"]);
  seeds.memberJoined();
  expect(await take()).toEqual([]);
  list.isMissing = true;
  seeds.memberJoined();
  seeds.memberJoined();
  expect(await take()).toEqual(["again in 1000"]);
  wake();
  expect(await take()).toEqual(["fetch a list", "again in 1000"]);
  list.isMissing = false;
  wake();
  expect(await take()).toEqual([]);
});

test("after the stop nothing is asked any more", async () => {
  const { seeds, take, resolve, wake } = seedsOf(["one"]);
  resolve("one", "1");
  seeds.start();
  await take();
  void seeds.wanted();
  seeds.stop();
  wake();
  void seeds.wanted();
  expect(await take()).toEqual([]);
});

test("send waits for a join in flight that may bring its receiver", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const [ann, bob] = [
      await cluster.launch({ name: "ann" }),
      await cluster.launch({ name: "bob" }),
    ];
    const senders: string[] = [];
    ann.on("message", ({ from }) => senders.push(from));
    const joined = bob.join(ann.address);
    await cluster.sleep(0.5);
    expect(bob.members()).toHaveLength(1);
    const unknown = bob.send("cee", Uint8Array.of(1)).catch(({ code }) => code);
    await bob.send("ann", Uint8Array.of(1), { reliable: true });
    await joined;
    expect([senders, await unknown]).toEqual([["bob"], "ERR_UNKNOWN_MEMBER"]);
  });
});
