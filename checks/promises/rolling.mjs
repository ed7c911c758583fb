/**
 * Promise: the nodes of a cluster can be upgraded one by one while all of them send requests, add
 * to counts and write. No call fails, no acknowledged write is lost, and each addition is counted
 * once.
 * @module
 */
import { sized } from "../../scripts/gate.mjs";
import { Story, eventually, same } from "./member.mjs";

/**
 * @typedef {import("./baseline.mjs").Comparison} Comparison
 * @typedef {import("./member.mjs").Member} Member
 * @typedef {import("./programs/member-traffic.mjs").Traffic} Traffic
 */

/**
 * The number of calls of each kind that each member makes between two membership changes. It equals
 * the number of keys that the additions use.
 */
const CALLS = 8;
/** The pause between two calls of the same kind. */
const PAUSE_MS = sized(250, 20);

/**
 * @param {Comparison} comparison
 * @param {import("./member.mjs").Assertions} assertions
 */
export async function checkRolling(comparison, assertions) {
  const title = `nodes of ${comparison.name}, replaced by today's under traffic`;
  // No assertion here depends on which member owns a key, so members may become degraded, as they
  // can by default.
  await new Story(title, assertions, { degradation: true }).tell((story) =>
    replaceAll(story, comparison),
  );
}

/**
 * @param {Story} story
 * @param {Comparison} comparison
 */
async function replaceAll(story, { old, today }) {
  /** @type {Traffic[]} */
  const results = [];
  const retire = async (/** @type {Member} */ member) => {
    await flow(story);
    results.push(await member.call("endTraffic"));
    await story.leave(member);
  };
  const open = (/** @type {Member} */ { call }) =>
    Promise.all([call("open", "sums"), call("open", "written")]);
  /** @param {() => Promise<Member>} start */
  const admit = async (start) => {
    const member = await start();
    await open(member);
    await member.call("beginTraffic", PAUSE_MS);
  };
  const a = await story.start(old, "a");
  const b = await story.start(old, "b");
  const c = await story.start(old, "c");
  await story.all(open);
  await story.all(({ call }) => call("beginTraffic", PAUSE_MS));
  await flow(story);

  // The first replacement has a new name, and starts before the old node leaves.
  await admit(() => story.start(today, "d"));
  await retire(a);
  // The second replacement reuses the name and the address, so what the other members know about
  // its build is out of date.
  await retire(b);
  await admit(() =>
    story.start(today, "b", { bind: b.address }).catch((error) => {
      // Another process may have taken the port in the meantime.
      if (error.code !== "ERR_ADDRESS_IN_USE") throw error;
      return story.start(today, "b");
    }),
  );
  // The third replacement reuses the name, but has a new address.
  await retire(c);
  await admit(() => story.start(today, "c"));

  await flow(story);
  results.push(...(await story.all(({ call }) => call("endTraffic"))));
  await judge(story, results);
}

/**
 * Waits until every member has made more calls of each kind.
 * @param {Story} story
 */
async function flow(story) {
  await story.all(async ({ name, call }) => {
    const { done: before } = await call("traffic");
    const stalled = async () => {
      const { done, failures } = await call("traffic");
      // Stop waiting after a failure, because a kind of call that always fails would never make
      // progress. `judge` reports the failures at the end.
      if (failures.length > 0) return [];
      return Object.keys(done).filter((kind) => done[kind] < before[kind] + CALLS);
    };
    await eventually([], stalled, `calls of ${name} that stand still`);
  });
}

/**
 * @param {Story} story
 * @param {readonly Traffic[]} results
 */
export async function judge(story, results) {
  const failures = results.flatMap((result) => result.failures);
  await story.claim("no call fails", async () => {
    if (failures.length > 0) throw new Error(failures.slice(0, 10).join("\n"));
  });
  await story.claim("no confirmed write is lost", async () => {
    const written = results.flatMap((result) => result.written);
    await story.everywhere([], async ({ call }) => {
      const entries = await call("entries", "written");
      return written.filter((key) => entries[key] === undefined);
    });
  });
  await story.claim("each addition counts once", async () => {
    const sums = results.flatMap((result) => result.sums).toSorted();
    const repeated = sums.filter((sum, index) => sum === sums[index - 1]);
    same(repeated, [], "sums that two additions got");
    await story.everywhere(totalsOf(sums), ({ call }) => call("entries", "sums"));
  });
}

/**
 * Counts the additions to each key.
 * @param {readonly string[]} sums
 */
function totalsOf(sums) {
  /** @type {Record<string, number>} */
  const totals = {};
  for (const [key = ""] of sums.map((sum) => sum.split(" "))) totals[key] = (totals[key] ?? 0) + 1;
  return totals;
}
