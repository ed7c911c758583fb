import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

const CONFLICTS = ["last-writer-wins", "observed-remove"] as const;

test.for(CONFLICTS)("delete() and clear() before ready() delete: %s", (conflict) => {
  const cluster = new VirtualCluster({ seed: 5 });
  return cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const map = a.map("m", { conflict });
    await Promise.all(["x", "y", "old:1", "old:2"].map((key) => map.set(key, 1)));
    await Promise.all([a.set("s").add("x"), a.set("s").add("y"), a.set("t").add("x")]);
    await cluster.sleep("1s");
    await Promise.all([
      b.map("m", { conflict }).delete("x"),
      b.map("m", { conflict }).clear({ prefix: "old:" }),
      b.set("t").clear(),
      expect(b.set("s").delete("x", { copies: "all" })).resolves.toMatchObject({ copies: 1 }),
    ]);
    await cluster.sleep("1s");
    expect([[...map.keys()], [...a.set("s")], [...a.set("t")]]).toEqual([["y"], ["y"], []]);
  });
});

test("a node's writes before ready() keep their order, and show immediately", () => {
  const cluster = new VirtualCluster({ seed: 5 });
  return cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    await Promise.all(["old", "again", "twice"].map((element) => a.set("s").add(element)));
    await cluster.sleep("1s");
    const set = b.set("s");
    const calls = [set.add("own"), set.clear(), set.delete("again"), set.add("again")];
    calls.push(set.add("twice"), set.delete("twice"));
    expect([...set]).toEqual(["again"]);
    await Promise.all(calls);
    await cluster.sleep("1s");
    expect([[...set], [...a.set("s")]]).toEqual([["again"], ["again"]]);
  });
});

test("clear() before ready() deletes on a gossip node", () => {
  const cluster = new VirtualCluster({ seed: 5 });
  return cluster.run(async () => {
    const [a, b] = ["a", "b"].map((name) => cluster.createGossip({ name, seeds: ["a"] }));
    await a!.start();
    await a!.map("m").set("x", 1);
    await cluster.sleep("10s");
    await b!.start();
    await b!.map("m").clear();
    await cluster.sleep("3s");
    expect(a!.map("m").size).toBe(0);
  });
});

test("a deletion that waits for the copy ends with its signal, and with close()", () => {
  const cluster = new VirtualCluster({ seed: 5 });
  return cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    b.on("trouble", () => {});
    await a.set("s").add("x");
    cluster.pause(a);
    const set = b.set("s");
    const controller = new AbortController();
    const { signal } = controller;
    const calls = [
      set.delete("x", { signal }),
      set.clear({ signal }),
      set.delete("x"),
      set.clear(),
    ];
    const outcomes = Promise.all(calls.map((call) => call.catch((error) => error.code ?? error)));
    controller.abort("enough");
    await set.close();
    expect(await outcomes).toEqual(["enough", "enough", "ERR_STATE", "ERR_STATE"]);
  });
});
