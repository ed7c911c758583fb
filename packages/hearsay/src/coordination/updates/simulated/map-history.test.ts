/** A stored map has one history, whichever instances open and close it. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/index.ts";

/** Instances with disks, which open the map at its first use. */
class Instances {
  readonly cluster = new VirtualCluster({ seed: 1 });
  /** The cause of each `ERR_MEMORY_LOST`, after the name of its node. */
  readonly losses: string[] = [];

  async start(...names: string[]): Promise<void> {
    await this.cluster.form(names, { discovery: "auto", maps: { snapshots: "data" } }, (node) => {
      node.on("trouble", ({ error: { code, received } }) => {
        if (code === "ERR_MEMORY_LOST") this.losses.push(`${node.name} ${String(received)}`);
      });
    });
  }

  /** Each write of a vote file takes 50 ms, so a map closes well before its ring. */
  async startWithSlowVotes(name: string): Promise<void> {
    const files = new Map<string, Uint8Array>();
    const snapshots = {
      isExclusive: true,
      maps: async () => [...files.keys()],
      read: async (file: string) => files.get(file),
      write: async (file: string, pieces: Iterable<Uint8Array>) => {
        const bytes = Uint8Array.from(Array.from(pieces, (piece) => [...piece]).flat());
        if (file.startsWith("~ring~")) await this.cluster.sleep(50);
        files.set(file, bytes);
      },
    };
    await this.cluster.form([name], { discovery: "auto", maps: { snapshots } });
  }

  map(name: string) {
    return this.cluster.node(name).map<number>("orders", { policy: "majority" });
  }

  add(name: string, key = "number"): Promise<number> {
    return this.map(name).add(key, 1);
  }

  async close(name: string): Promise<void> {
    await this.map(name).close();
    await this.cluster.sleep("1s");
  }

  async each(action: "kill" | "restart", ...names: string[]): Promise<void> {
    await Promise.all(names.map(async (name) => this.cluster[action](name)));
    await this.cluster.sleep("1s");
  }

  /** `a` counts to 1 and closes the map, and `b` continues to 3. */
  async continueOnB(): Promise<void> {
    await this.start("a", "b");
    await this.add("a");
    await this.add("a", "other");
    await this.close("a");
    await this.add("b");
    await this.add("b");
  }
}

function run(body: (all: Instances) => Promise<void>): Promise<void> {
  const all = new Instances();
  return all.cluster.run(() => body(all));
}

test("an ended ring does not replace its successor after a crash of all instances", () =>
  run(async (all) => {
    await all.continueOnB();
    await all.each("kill", "a", "b");
    await all.each("restart", "a", "b");
    await Promise.all([all.map("a").ready(), all.map("b").ready()]);
    expect([await all.add("a"), all.losses]).toEqual([4, []]);
  }));

test("the successor's disk has the rows of the ended ring from its first answer on", () =>
  run(async (all) => {
    await all.continueOnB();
    await all.each("kill", "a", "b");
    await all.each("restart", "b");
    expect([await all.add("b", "other"), all.losses]).toEqual([2, []]);
  }));

test("a replica that restarts alone waits for the disk that has continued its ring", () =>
  run(async (all) => {
    await all.continueOnB();
    await all.each("kill", "a", "b");
    await all.each("restart", "a");
    await expect(all.add("a")).rejects.toHaveProperty("code");
    await all.each("restart", "b");
    expect([await all.add("b"), await all.add("a"), all.losses]).toEqual([4, 5, []]);
  }));

test("a new replica waits for a successor that has left, until an operator removes it", () =>
  run(async (all) => {
    await all.continueOnB();
    await all.start("c");
    await all.cluster.sleep("4s");
    await all.add("b");
    await all.cluster.node("b").close();
    await expect(all.add("c")).rejects.toHaveProperty("code");
    await all.cluster.node("c").forceLeave("b");
    await all.add("c");
    expect(all.losses).toEqual(["c dismissed"]);
    await all.each("restart", "b");
    await all.add("b");
    expect(all.losses).toEqual(["c dismissed", "b recoveredApart"]);
  }));

test("a crashed replica that has not opened the map is waited for after it has left", () =>
  run(async (all) => {
    await all.start("a", "b");
    await all.add("a");
    await all.each("kill", "a", "b");
    await all.each("restart", "a", "b");
    all.map("b");
    await all.cluster.sleep("2s");
    await all.cluster.node("a").close();
    await expect(all.add("b")).rejects.toHaveProperty("code");
    await all.each("restart", "a");
    expect([await all.add("a"), await all.add("b"), all.losses]).toEqual([2, 3, []]);
  }));

test("the next ring has an update that was committed after the last snapshot", () =>
  run(async (all) => {
    await all.startWithSlowVotes("a");
    await all.add("a");
    const last = all.add("a");
    await all.cluster.sleep(10);
    await all.close("a");
    await all.start("b");
    expect([await last, await all.add("b"), all.losses]).toEqual([2, 3, []]);
  }));

test("tokens stay valid if the last replica opens the map again while its ring ends", () =>
  run(async (all) => {
    await all.startWithSlowVotes("a");
    await all.add("a");
    // The end of the ring is published after this update, just before the ring opens again.
    const last = all.add("a", "other");
    await all.cluster.sleep(10);
    await all.map("a").close();
    await Promise.all([last, all.map("a").ready(), all.cluster.sleep("1s")]);
    expect(await all.map("a").take("number")).toBe(1);
  }));

test("a ring that yields to a rival after a crash keeps the updates that only its replicated state has", () =>
  run(async (all) => {
    await all.start("a");
    await all.add("a");
    await all.cluster.node("a").close();
    await all.start("b");
    await all.add("b", "other");
    await all.each("kill", "b");
    await all.each("restart", "a", "b");
    // An update that precedes the merge of the rivals is part of the reported loss.
    await Promise.all([all.map("a").ready(), all.map("b").ready()]);
    await all.cluster.sleep("1s");
    expect(await Promise.all([all.add("a"), all.add("b", "other")])).toEqual([2, 2]);
    expect(all.losses).toEqual(["b foundedApart"]);
  }));

test("replicas that a recovery has left out do not give a token again", () =>
  run(async (all) => {
    const names = ["a", "b", "c"];
    await all.start(...names);
    for (const name of names) await all.add(name);
    await Promise.all(all.cluster.nodes.map((node) => node.close()));
    await all.each("restart", ...names);
    await all.cluster.sleep("10s");
    await all.map("c").ready();
    await all.cluster.sleep("5s");
    expect(await all.map("c").take("number")).toBe(3);
    await all.each("kill", ...names);
    await all.each("restart", "a", "b");
    const takes = await Promise.allSettled(["a", "b"].map((name) => all.map(name).take("number")));
    expect(takes.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  }));
