import { expect, test, vi } from "vitest";
import { agreed, MAJORITY, ScriptedRingNode, voter } from "../../test/scripted-node.ts";
import type { SingleFunction, SingleOptions } from "./single-options.ts";
import { Singles } from "./singles.ts";

/** A job in the ring `r`, whose function ignores its signal and takes this long. */
function setUp(takesMs = 0, options: SingleOptions = {}) {
  const node = new ScriptedRingNode();
  const { clock } = node;
  const singles = new Singles(node.rings);
  const fn = vi.fn<SingleFunction>(() => new Promise<void>((end) => clock.after(takesMs, end)));
  const job = singles.add("j", fn, { ring: "r", ...MAJORITY, ...options });
  const grant = (token = 7) => clock.advance().then(() => node.emit("claimGranted", { token }));
  const sent = () =>
    node.commands
      .slice(1)
      .map(({ type }) => type)
      .join(" ");
  return { node, clock, singles, fn, job, grant, sent };
}

test("a job that has returned keeps its grant, and does not run again", async () => {
  const { node, clock, singles, job, grant, sent } = setUp(0, { rebalance: true });
  await clock.advance().then(() => node.change());
  await grant();
  await clock.advance(120_000);
  expect(node.commands).toMatchObject([
    { ring: "r", rule: "majority" },
    { claim: { key: "job:j", rebalances: true } },
  ]);
  expect([sent(), job.view, singles.stats, node.troubles]).toEqual([
    "claim",
    { name: "j", runner: "a" },
    { open: 1, running: 1, halted: 0, failing: 0 },
    [],
  ]);
});

test.for([
  [300, 300, 0],
  [Infinity, 600, 1],
] as const)(
  "a job that moves is released when it returns or is overdue, and claimed again: %d ms",
  async ([takesMs, at, reports]) => {
    const { node, clock, fn, job, grant, sent } = setUp(takesMs, { stopWithinMs: 500 });
    await grant();
    await clock.advance(100);
    await node.emit("claimEnded", { why: "moved" });
    await clock.advance(at - 101);
    expect([sent(), fn.mock.calls[0]?.[0].signal.reason]).toMatchObject([
      "claim",
      { code: "ERR_LEASE_LOST", received: "moved" },
    ]);
    await clock.advance(1);
    expect([sent(), job.isHere]).toEqual(["claim release claim", false]);
    await clock.advance(1000);
    expect(node.troubles).toHaveLength(reports);
  },
);

test("a job does not run if its grant ends at once", async () => {
  const { node, clock, fn, sent } = setUp();
  await clock.advance();
  await Promise.all([
    node.emit("claimGranted", { token: 7 }),
    node.emit("claimEnded", { why: "leaseEnded" }),
  ]);
  expect([fn.mock.calls, sent()]).toEqual([[], "claim release claim"]);
});

test("a job that throws is reported, and passes its grant to a run with a new token", async () => {
  const { node, clock, fn, grant, sent } = setUp();
  fn.mockRejectedValueOnce("failed");
  await grant(7);
  await clock.advance(1000);
  await grant(8);
  const [first, second] = node.sent("claim");
  expect(second?.claim).toMatchObject({ replaces: first?.claim?.id });
  expect([sent(), node.troubles, fn.mock.calls.map(([{ token }]) => token)]).toEqual([
    "claim claim",
    ["failed"],
    [7, 8],
  ]);
});

test("an exception after the abort is not reported", async () => {
  const { node, fn, job, grant } = setUp();
  fn.mockImplementation(
    ({ signal }) => new Promise((_, fail) => signal.addEventListener("abort", fail)),
  );
  await grant();
  await job.stop();
  expect(node.troubles).toEqual([]);
});

test("stop waits for the function, and then frees the grant, the ring and the name", async () => {
  const { clock, singles, fn, job, grant, sent } = setUp(100);
  await grant();
  expect(() => singles.add("j", fn, {})).toThrow("not in use");
  const stops = [job.stop({ signal: AbortSignal.abort("enough") }), job.stop()].map((stop) =>
    clock.timed(stop),
  );
  await clock.advance(100);
  expect(await Promise.all(stops)).toEqual([
    [0, "enough"],
    [100, undefined],
  ]);
  expect([sent(), job.isHere, singles.views()]).toEqual(["claim release close", false, []]);
});

test("a node that stops abandons its jobs, and claims no new job", async () => {
  const { node, clock, singles, fn, grant } = setUp(Infinity);
  await grant();
  singles.close();
  singles.add("late", fn, {});
  await clock.advance();
  expect([singles.views(), node.sent("claim").length]).toEqual([[], 1]);
});

test("a job ends with its ring, and is not reported afterwards", async () => {
  const { node, clock, singles } = setUp();
  await clock.advance();
  node.rings.find("r")?.close();
  await clock.advance(60_000);
  expect([singles.views(), node.troubles]).toEqual([[], []]);
});

test("a node claims a job only once it has the tags", async () => {
  const { node, clock, job, sent } = setUp(0, { tags: { role: "web" } });
  await clock.advance();
  expect([sent(), job.view.halt?.why]).toEqual(["", "noTags"]);
  node.tags.set("role", "web");
  await node.change();
  expect(sent()).toBe("claim");
});

test("a node without the tags follows the job's ring, and can stop the job", async () => {
  const { clock, job, sent } = setUp(0, { policy: "all", tags: { role: "web" } });
  await clock.advance();
  await job.stop();
  expect(sent()).toBe("open close");
});

test.for([
  ["is over", "claim"],
  ["has led to a runner", "claim"],
  ["is cut short by stop", "close"],
])("a job waits until the preferred voter's head start %s", async ([how, expected]) => {
  const { node, clock, job, sent } = setUp();
  await node.change(agreed([voter("b")]));
  await clock.advance(199).then(() => node.change());
  expect(sent()).toBe("");
  if (how === "is over") await clock.advance(1);
  else if (expected === "close") await job.stop();
  else await node.change(agreed([voter("b")], { "job:j": { run: 2 } }));
  expect(sent()).toBe(expected);
});

test("a job without a runner is reported after 30 s and then each minute, until it has one", async () => {
  const { node, clock, singles, job } = setUp();
  const grantedTo = (run: number) =>
    node.change(agreed([voter("a"), voter("b")], { "job:j": { run } }));
  // The replicated state names this node, but the function has not started.
  await grantedTo(1);
  await clock.advance(29_999).then(() => node.change());
  expect([job.runner, singles.halts()]).toEqual([undefined, []]);
  await clock.advance(60_001);
  expect([singles.halts(), singles.stats]).toMatchObject([
    [{ kind: "job", why: "notGranted", forMs: 90_000 }],
    { running: 0, halted: 1 },
  ]);
  node.mayAct = false;
  expect([singles.halts(), job.view.halt?.why]).toEqual([[], "minority"]);
  node.mayAct = true;
  await grantedTo(2);
  await clock.advance(120_000);
  expect([job.runner, singles.stats.halted, node.troubles.length]).toEqual(["b", 0, 2]);
});
