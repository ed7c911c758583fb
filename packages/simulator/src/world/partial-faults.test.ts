import { expect, test } from "vitest";
import { around, way } from "../network/place.ts";
import { VirtualCluster } from "../programs/index.ts";
import { ToyWorld } from "../test/toy-tenant.ts";

/** An open stream from a to b, at 100 ms. */
function connected() {
  const toys = new ToyWorld("a b");
  toys.dial("a", "b");
  toys.write("a", "hi");
  toys.after(100);
  const heard = (ms: number) => toys.after(ms).filter((line) => !line.includes("writable"));
  return { toys, heard, links: toys.world.links };
}

test("a silenced stream delivers neither data nor a reset, but a new stream works", () => {
  const { toys, heard, links } = connected();
  links.silence(way(["a"], ["b"]));
  toys.write("a", "held");
  toys.write("b", "back", -1);
  expect(heard(100)).toEqual(["110 a 1 chunk back"]);
  toys.abort("a");
  links.repair();
  expect(heard(100)).toEqual([]);
  toys.dial("a", "b");
  toys.write("a", "new");
  expect(heard(100)).toContain("330 b -2 chunk new");
  links.calm();
  expect(heard(100)).toContain("410 b -1 chunk held");
});

test("a black hole stalls a stream at its first large write, also after a partition", () => {
  const { toys, heard, links } = connected();
  links.setBlackHole(5);
  links.isolate(["a"]);
  for (const word of ["small", "larger", "next"]) toys.write("a", word);
  links.repair();
  expect(heard(100)).toEqual(["110 b -1 chunk small"]);
  links.setBlackHole(undefined);
  expect(heard(100)).toEqual(["210 b -1 chunk larger", "210 b -1 chunk next"]);
});

test.each(["repair", "calm"] as const)("links flap until %s", (end) => {
  const { toys, heard, links } = connected();
  links.flap(around("b"), 100, 300);
  toys.write("a", "one");
  expect(heard(350)).toEqual(["210 b -1 chunk one"]);
  toys.write("a", "two");
  expect(heard(300)).toEqual(["510 b -1 chunk two"]);
  expect(links.connects("a", "b")).toBe(false);
  links[end]();
  expect(links.connects("a", "b")).toBe(true);
  heard(300);
  expect(links.connects("a", "b")).toBe(true);
});

test("a flapping link does not undo a cut", () => {
  const { heard, links } = connected();
  links.isolate(["b"]);
  links.flap(around("b"), 100, 300);
  heard(150);
  expect(links.connects("a", "b")).toBe(false);
});

test("a stalled machine handles its inputs between the stalls", () => {
  const { toys, heard } = connected();
  toys.world.stall("b", 100, 300);
  toys.write("a", "one");
  expect(heard(300)).toEqual(["200 b -1 chunk one"]);
  toys.write("a", "two");
  expect(heard(300)).toEqual(["500 b -1 chunk two"]);
});

test("the timers of a stalled program wait, until calm clears the fault", async () => {
  const cluster = new VirtualCluster();
  const ticks: number[] = [];
  await cluster.launch({ name: "a" }, async (_node, platform) => {
    const start = cluster.now();
    cluster.stall("a", "500ms", "1s");
    while (ticks.length < 6) {
      await platform.sleep(300);
      ticks.push(Math.round(cluster.now() - start));
    }
  });
  cluster.setTimeout(() => cluster.calm(), 1200);
  await cluster.sleep("3s");
  expect(ticks).toEqual([500, 800, 1200, 1500, 1800, 2100]);
  expect(() => cluster.stall("a", "1s", "1s")).toThrow("less than the period");
  expect(() => cluster.flap("a", 0, "1s")).toThrow("at least 1");
  await cluster.close();
});
