/** Maps on bare machines, while replicas come and go, and at the limits of a round. */
import { expect, test } from "vitest";
import type {
  AntiEntropy,
  AntiEntropyCommand,
  AntiEntropyConfig,
} from "../../anti-entropy/index.ts";
import { Directory } from "../../../cluster/directory/index.ts";
import { Cluster } from "../../../../../simulator/src/index.ts";
import { LAST_WRITER } from "./kinds/last-writer.ts";
import type { AwaitedCopies } from "./map-events.ts";
import { mapMachine } from "./map-machine.ts";
import type { MapStore } from "./map-store.ts";

const LATENCY_MS = 10;
const OPTIONS = { limits: {}, maxDriftMs: 60_000, forgetAfterMs: 86_400_000 };

/** Names are single letters. The nodes in `listed` have a directory. */
function clusterOf(names: string, listed: string, antiEntropy: Partial<AntiEntropyConfig> = {}) {
  const machines = new Map<string, AntiEntropy>();
  const cluster = new Cluster({
    seed: 1,
    peers: "each",
    network: { latencyMs: LATENCY_MS },
    tenants: ({ name, peers, epoch }, { sampler }) => {
      const own = listed.includes(name) && {
        directory: new Directory({ name, epoch, peers, zoneOf: () => "" }),
      };
      const machine = mapMachine({ name, peers, sampler, epoch, ...own }, { antiEntropy }, 1200);
      machines.set(name, machine);
      return own === false ? [machine] : [own.directory, machine];
    },
  });
  const { world } = cluster;
  cluster.form([...names]);
  world.run(3000);
  const command = (name: string, what: AntiEntropyCommand): void =>
    world.command(name, "antiEntropy", what);
  return {
    world,
    machines,
    open: (where: string, store = "m"): void => {
      for (const replica of where) {
        const options = { ...OPTIONS, replica };
        command(replica, { type: "open", id: 1, store, kind: LAST_WRITER.name, options });
      }
    },
    close: (name: string, store = "m"): void => command(name, { type: "close", id: 2, store }),
    /** At node a. */
    set: (key: string, awaited?: AwaitedCopies, store = "m"): void => {
      const mutation = { type: "set", key, value: new Uint8Array(1000), awaited };
      command("a", { type: "mutate", id: 3, store, mutation, wallMs: world.wallMsOf("a") });
    },
    sizeAt: (name: string, store = "m") =>
      (machines.get(name)?.store(store) as MapStore | undefined)?.size,
    kept: () =>
      world.events.flatMap(({ event }) =>
        event.type === "mapKept" && "ticket" in event ? [event.ticket] : [],
      ),
  };
}

test("a machine names the stores that are open", () => {
  const { machines, open, close } = clusterOf("a", "");
  for (const store of ["x", "y", "z"]) open("a", store);
  close("a", "y");
  expect(machines.get("a")?.stores).toEqual(["x", "z"]);
});

test("a write for all replicas needs no second wave when one of them closes the map meanwhile", () => {
  const { world, open, close, set, sizeAt, kept } = clusterOf("abc", "abc");
  open("abc");
  world.run(3000);
  set("x", { ticket: 7, copies: 0, isForAll: true });
  close("c");
  world.run(3 * LATENCY_MS);
  expect([kept(), sizeAt("b")]).toEqual([[7], 1]);
});

test("a write gets its copy at another member when the one that had the last has closed the map", () => {
  const { world, open, close, set, sizeAt, kept } = clusterOf("abc", "");
  open("ab");
  set("x", { ticket: 7, copies: 1 });
  world.run(500);
  expect(kept()).toEqual([7]);
  close("b");
  set("y", { ticket: 8, copies: 1 });
  world.run(500);
  expect(kept()).toEqual([7]);
  open("c");
  world.run(3000);
  expect([kept(), sizeAt("c")]).toEqual([[7, 8], 2]);
});

test("a member without a directory is no replica, and its messages are dropped", () => {
  const { world, machines, open, set, sizeAt, kept } = clusterOf("abc", "ab");
  open("abc");
  world.run(2000);
  set("x", { ticket: 7, copies: 0, isForAll: true });
  set("y", { ticket: 8, copies: 2 });
  const mutation = { type: "set", key: "z", value: new Uint8Array(1), awaited: undefined } as const;
  const write = {
    type: "mutate",
    id: 3,
    store: "m",
    mutation,
    wallMs: world.wallMsOf("c"),
  } as const;
  world.command("c", "antiEntropy", write);
  world.run(4 * LATENCY_MS);
  expect(kept()).toEqual([7]);
  world.run(10_000);
  expect([kept(), Array.from("abc", (name) => sizeAt(name))]).toEqual([[7], [2, 2, 1]]);
  const machine = machines.get("a") as AntiEntropy;
  expect([machine.partners, (machine.store("m") as MapStore).holders]).toEqual([1, ["b"]]);
  expect(world.stats("a").drops["oldVersion"]).toBeGreaterThan(0);
});

test("with more differing stores than a round may compare, each gets its turn", () => {
  const config = { storesPerRound: 1, newsFanout: 0 };
  const { world, open, set, sizeAt } = clusterOf("ab", "ab", config);
  const stores = ["p", "q", "r", "s", "t", "u"];
  const complete = (): number => stores.filter((store) => sizeAt("b", store) === 1).length;
  for (const store of stores) open("ab", store);
  world.run(2000);
  for (const store of stores) set("x", undefined, store);
  world.run(1000);
  expect(complete()).toBeLessThan(stores.length);
  world.run(20_000);
  expect(complete()).toBe(stores.length);
});

test("a comparison that is larger than the bytes of a round goes on in the next rounds", () => {
  const config = { newsFanout: 0, maxWordsBytes: 128 << 10, maxRoundBytes: 128 << 10 };
  const { world, open, set, sizeAt } = clusterOf("ab", "", config);
  open("ab");
  for (let i = 0; i < 500; i++) set(`key ${i}`);
  world.run(2000);
  expect(sizeAt("b")).toBeLessThan(500);
  world.run(15_000);
  expect(sizeAt("b")).toBe(500);
});
