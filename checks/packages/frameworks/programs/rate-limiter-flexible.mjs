/**
 * Promise: `RateLimiterHearsay` implements the whole interface of rate-limiter-flexible's store
 * limiters, and shares its counts across three instances. It works in the library's unions and
 * wrappers, and falls back to its `insuranceLimiter`.
 * @module
 */
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { RateLimiterHearsay } from "@hearsay/adapters/rate-limiter-flexible";
import { VirtualCluster } from "hearsay/sim";
import library from "rate-limiter-flexible";
import { isHours, untilShared } from "./support/limited.mjs";
import { closeAll, startNodes, until } from "./support/nodes.mjs";

const { RateLimiterMemory, RateLimiterRes } = library;
const HOUR = 3600;
const nodes = await startNodes();

/** Creates one limiter on each node. */
function limiters(keyPrefix, options = {}, on = nodes) {
  const common = { keyPrefix, points: 3, duration: HOUR, ...options };
  return on.map((storeClient) => new RateLimiterHearsay({ storeClient, ...common }));
}

/**
 * Expects a rejection with a `RateLimiterRes`, because the Outline application treats any other
 * rejection as a failure of the store.
 */
async function refusal(promise) {
  const reason = await promise.then(
    () => assert.fail("the limiter has let a request through"),
    (error) => error,
  );
  assert.ok(reason instanceof RateLimiterRes, String(reason));
  return reason;
}

const lasts = ({ msBeforeNext }, hours) => isHours(msBeforeNext / 1000, hours);
const probes = limiters("probe");
await untilShared(async (i, key) => (await probes[i].penalty(key)).consumedPoints);

// The same calls give the same results as with the library's single-process limiter.
{
  const shared = limiters("calls");
  const single = new RateLimiterMemory({ points: 3, duration: HOUR });
  const calls = [
    ["get"],
    ["delete"],
    ["consume"],
    ["consume", 2],
    ["consume"],
    ["reward", 6],
    ["get"],
    ["consume", 4],
    ["penalty", 5],
    ["consume"],
    ["delete"],
    ["get"],
    ["consume", 2, { customDuration: 2 * HOUR }],
    ["set", 1, 3 * HOUR],
    ["consume"],
    ["block", 4 * HOUR],
    ["consume"],
    ["block", 0],
    ["get"],
    ["delete"],
    ["consume"],
  ];
  const summary = (result) =>
    result instanceof RateLimiterRes
      ? [
          result.consumedPoints,
          result.msBeforeNext === -1 || Math.round(result.msBeforeNext / 36e5),
        ]
      : result;
  const outcome = (limiter, [method, ...args]) =>
    limiter[method]("ann", ...args).then(
      (result) => ["resolved", summary(result)],
      (reason) => ["rejected", summary(reason)],
    );
  for (const [i, call] of calls.entries()) {
    const expected = await outcome(single, call);
    assert.deepEqual(await outcome(shared[i % 3], call), expected, `call ${i}: ${call[0]}`);
  }
  const [first, second] = [await shared[0].consume(7), await shared[1].consume(7)];
  assert.deepEqual([first.isFirstInDuration, first.remainingPoints], [true, 2]);
  assert.deepEqual([second.isFirstInDuration, second.remainingPoints], [false, 1]);
  assert.equal((await shared[2].consume(7, 0.5)).consumedPoints, 2.5);
  await assert.rejects(shared[0].consume("ann", Number.NaN), { code: "ERR_OPTION" });
  assert.throws(() => limiters("calls", { storeClient: { eval() {} } }), { code: "ERR_OPTION" });
}

// Of many concurrent requests, exactly as many are admitted as the limit allows.
{
  const all = limiters("crowd", { points: 20 });
  const results = await Promise.allSettled(
    Array.from({ length: 60 }, (_, i) => all[i % 3].consume("ann")),
  );
  assert.equal(results.filter(({ status }) => status === "fulfilled").length, 20);
}

// As in Outline, each route has its own limiter, which is created on the route's first request. One
// limiter is loaded with require().
{
  const required = createRequire(import.meta.url)("@hearsay/adapters/rate-limiter-flexible");
  for (let route = 0; route < 150; route++) await limiters("rl")[0].consume(`/${route}:ann`);
  const options = { storeClient: nodes[1], keyPrefix: "rl", points: 1, duration: HOUR };
  await refusal(new required.RateLimiterHearsay(options).consume("/149:ann"));
  assert.equal(await limiters("other")[1].get("/149:ann"), null);
}

// `blockDuration` applies on all instances, and a key expires.
{
  const [a, b, c] = limiters("block", { points: 1, blockDuration: 2 * HOUR });
  assert.ok(lasts(await a.consume("ann"), 1));
  assert.ok(lasts(await refusal(b.consume("ann")), 2));
  assert.ok(lasts(await refusal(c.consume("ann")), 2));
  await a.set("ann", 5, 0.05);
  await until(async () => (await b.get("ann")) === null);
  assert.equal((await c.consume("ann")).consumedPoints, 1);
}

// `inMemoryBlockOnConsumed` rejects requests without counting them.
{
  const options = { points: 1, inMemoryBlockOnConsumed: 2, inMemoryBlockDuration: 3 * HOUR };
  const [a, b] = limiters("memory", options);
  await b.consume("ann");
  for (let i = 0; i < 5; i++) assert.ok(lasts(await refusal(a.consume("ann")), 3));
  assert.equal((await b.get("ann")).consumedPoints, 2);
}

// `execEvenly` delays the second request by a fraction of the window.
{
  const [a, b] = limiters("evenly", { points: 36_000, execEvenly: true });
  await a.consume("ann");
  const started = performance.now();
  await b.consume("ann");
  assert.ok(performance.now() - started >= 90);
}

// The limiter works in the library's unions and wrappers.
{
  const [short, long] = [limiters("short", { points: 1 }), limiters("long")];
  const union = (i) => new library.RateLimiterUnion(short[i], long[i]);
  assert.deepEqual(Object.keys(await union(0).consume("union")), ["short", "long"]);
  assert.deepEqual(await union(1).consume("union").catch(Object.keys), ["short"]);

  const bursty = (i) => new library.BurstyRateLimiter(short[i], long[i]);
  for (let i = 0; i < 4; i++) await bursty(i % 3).consume("bursty");
  await refusal(bursty(1).consume("bursty"));

  const listed = new library.RLWrapperBlackAndWhite({ limiter: short[0], whiteList: ["boss"] });
  for (const key of ["boss", "boss", "listed"]) await listed.consume(key);
  await refusal(short[1].consume("listed"));

  assert.equal(await new library.RateLimiterQueue(long[0]).removeTokens(2, "queue"), 1);
  assert.equal((await long[1].get("queue")).remainingPoints, 1);

  if (library.RLWrapperTimeouts !== undefined) {
    await new library.RLWrapperTimeouts({ limiter: short[0], timeoutMs: 600_000 }).consume("timed");
    await refusal(short[1].consume("timed"));
  }
}

// The counts survive the shutdown of an instance.
{
  const [a, b] = limiters("restart");
  const keys = Array.from({ length: 20 }, (_, i) => `client ${i}`);
  for (const key of keys) await a.block(key, 0);
  await nodes[0].close();
  for (const key of keys) assert.equal((await refusal(b.consume(key))).msBeforeNext, -1);
}
await closeAll(nodes);

// When the instances that count a key do not respond, the `insuranceLimiter` decides. Without an
// `insuranceLimiter`, each instance admits its share of the limit.
const cluster = new VirtualCluster({ seed: 1 });
await cluster.run(async () => {
  const virtual = await cluster.form(["a", "b", "c"]);
  const insuranceLimiter = new RateLimiterMemory({ points: 100, duration: HOUR });
  const [[insured], [plain]] = [{ insuranceLimiter }, {}].map((options) =>
    limiters("insured", options, virtual),
  );
  const codes = new Set();
  virtual[0].on("trouble", ({ error }) => codes.add(error.code));
  await cluster.sleep("2s");
  assert.equal((await insured.consume("calm")).remainingPoints, 2);
  for (const name of ["b", "c"]) cluster.pause(name);
  const keys = Array.from({ length: 30 }, (_, i) => `client ${i}`);
  const remaining = (limiter, suffix) =>
    Promise.all(keys.map(async (key) => (await limiter.consume(key + suffix)).remainingPoints));
  const [withInsurance, without] = await Promise.all([
    remaining(insured, " insured"),
    remaining(plain, " plain"),
  ]);
  assert.deepEqual(new Set(withInsurance), new Set([2, 99]));
  assert.deepEqual(new Set(without), new Set([2, 0]));
  assert.ok(codes.has("ERR_TIMEOUT"));
});
