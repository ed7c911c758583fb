import { expect, test } from "vitest";
import { ToyWorld } from "../test/toy-tenant.ts";

const BITS = 512_000;
/** The line needs 5 s for these bytes without headers. A silent exchange is aborted after 10 s. */
const BYTES = 320_000;

function withLine(queueMs?: number, options: ConstructorParameters<typeof ToyWorld>[1] = {}) {
  const toys = new ToyWorld("far a b", options);
  toys.world.links.setLine("far", BITS, queueMs);
  return toys;
}

function upload(toys: ToyWorld, from: string, to: string, bytes = BYTES): void {
  toys.dial(from, to);
  toys.write(from, "x".repeat(bytes));
}

/** The bytes in lines such as `12 far -1 chunk 1448 x x`, and the time of the last chunk. */
function arrivals(lines: readonly string[]): { bytes: number; lastMs: number } {
  const chunks = lines.filter((line) => line.includes(" chunk ")).map((line) => line.split(" "));
  const sizes = chunks.map(([, , , , size = ""]) => Number(size) || size.length);
  return { bytes: sizes.reduce((sum, size) => sum + size, 0), lastMs: Number(chunks.at(-1)?.[0]) };
}

test.each([50, 400, 2000])("a stream fills a line with a queue of %i ms", (queueMs) => {
  const toys = withLine(queueMs);
  upload(toys, "a", "far");
  const { bytes, lastMs } = arrivals(toys.after(60_000));
  expect(bytes).toBe(BYTES);
  expect(lastMs).toBeGreaterThan(5000);
  expect(lastMs).toBeLessThan(6500);
  expect(toys.world.counts.retransmitted).toBeGreaterThan(0);
});

test("all connections of a host share its line", () => {
  const toys = withLine();
  for (const from of ["a", "b"]) upload(toys, from, "far", BYTES / 2);
  const { bytes, lastMs } = arrivals(toys.after(60_000));
  expect(bytes).toBe(BYTES);
  expect(lastMs).toBeGreaterThan(5000);
  expect(lastMs).toBeLessThan(6500);
});

test("a line does not affect the traffic of other hosts", () => {
  const [plain, limited] = [new ToyWorld("far a b"), withLine()].map((toys) => {
    upload(toys, "a", "b");
    toys.tell("b", "a", 7);
    return toys.after(1000);
  });
  expect(limited).toEqual(plain);
});

test("a full queue drops datagrams, and each direction has its own queue", () => {
  const toys = withLine(10);
  for (let n = 0; n < 100; n++) toys.tell(n % 2 === 0 ? "a" : "b", "far", n);
  toys.tell("far", "a", 100);
  const lines = toys.after(1000);
  // A note with its headers takes almost 1 ms.
  expect(lines.filter((line) => line.includes(" far note "))).toHaveLength(11);
  expect(lines.filter((line) => line.includes(" a note "))).toHaveLength(1);
  expect(toys.world.counts).toMatchObject({ overflowed: 89, queued: 12 });
});

test("setting a line again does not empty its queue", () => {
  const toys = withLine(10);
  for (let n = 0; n < 20; n++) toys.tell("a", "far", n);
  toys.world.links.setLine("far", BITS, 10);
  toys.tell("a", "far", 20);
  expect(toys.after(1000).join()).not.toContain("note 20");
});

test("bytes stay in order while a line drops them, is removed and is set again", () => {
  const toys = withLine(0, { network: { latencyMs: [1, 50], loss: 0.05 } });
  toys.dial("a", "far");
  const words = Array.from({ length: 300 }, (_, i) => `w${i}`);
  for (const [i, word] of words.entries()) {
    toys.write("a", word);
    if (i % 10 === 9) toys.world.run(300);
    if (i % 50 === 45) toys.world.links.setLine("far", i % 100 === 45 ? undefined : BITS, 0);
  }
  const chunks = toys.after(600_000).filter((line) => line.includes("chunk"));
  expect(chunks.map((line) => line.split(" ")[4])).toEqual(words);
});

test.each<[string, (toys: ToyWorld) => void]>([
  ["undefined", ({ world }) => world.links.setLine("far", undefined)],
  ["calm", ({ world }) => world.calm()],
])("%s removes a line, also for a stream in progress", (_, remove) => {
  const toys = withLine();
  upload(toys, "a", "far", 10 * BYTES);
  toys.world.run(3000);
  remove(toys);
  expect(arrivals(toys.after(2000)).bytes).toBe(10 * BYTES);
});

test("a line outlasts a restart of its host", () => {
  const toys = withLine();
  upload(toys, "a", "far");
  toys.world.run(3000);
  toys.world.crash("far");
  toys.world.restart("far");
  expect(toys.after(3000).join()).toContain("a 1 failed reset");
  upload(toys, "b", "far");
  const { bytes, lastMs } = arrivals(toys.after(60_000));
  expect(bytes).toBe(BYTES);
  expect(lastMs).toBeGreaterThan(11_000);
});

test("a retransmission does not cross a partition, and resumes when the partition heals", () => {
  const toys = withLine(0);
  toys.dial("a", "far");
  toys.world.run(1000);
  toys.write("a", "first");
  toys.write("a", "dropped");
  toys.world.links.isolate(["far"]);
  expect(toys.after(5000).join()).not.toContain("dropped");
  toys.world.repair();
  expect(toys.after(100).join()).toContain("chunk dropped");
});

test("the same seed gives the same run on a line", () => {
  const [first, again, other] = [1, 1, 2].map((seed) => {
    const toys = withLine(100, { seed, network: { latencyMs: [1, 50], loss: 0.02 } });
    toys.chat();
    for (const from of ["a", "b"]) upload(toys, from, "far");
    return toys.after(3000);
  });
  expect(again).toEqual(first);
  expect(other).not.toEqual(first);
});

test.each<[string, unknown, unknown]>([
  ["bitsPerSecond", 0, 400],
  ["bitsPerSecond", NaN, 400],
  ["bitsPerSecond", Infinity, 400],
  ["bitsPerSecond", "512000", 400],
  ["queueMs", BITS, -1],
  ["queueMs", BITS, Infinity],
  ["queueMs", BITS, null],
])("an invalid %s is rejected: %s, %s", (name, bits, queueMs) => {
  const { links } = new ToyWorld("a").world;
  expect(() => links.setLine("a", bits as number, queueMs as number)).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", message: expect.stringContaining(name) }),
  );
});

test("a line for an unknown node is rejected", () => {
  const { links } = new ToyWorld("a").world;
  expect(() => links.setLine("nobody", BITS)).toThrow(/nobody/u);
});
