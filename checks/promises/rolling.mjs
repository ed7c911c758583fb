/**
 * Promise: the nodes of a cluster are replaced by today's one by one, while all make requests, add and write. No call fails, no
 * confirmed write is lost, and each addition counts once.
 * @module
 */
import { sized } from "../../scripts/gate.mjs";
import { Story, eventually, same } from "./member.mjs";

/**
 * @typedef {import("./baseline.mjs").Comparison} Comparison
 * @typedef {import("./member.mjs").Member} Member
 * @typedef {import("./programs/member-traffic.mjs").Traffic} Traffic
 */

/** Calls of each kind that each member makes between two changes: one for each key that is added to. */
const CALLS = 8;
/** Between two calls of a kind. */
const PAUSE_MS = sized(250, 20);

/**
 * @param {Comparison} comparison
 * @param {import("./member.mjs").Assertions} assertions
 */
export async function checkRolling(comparison, assertions) {
  const title = `nodes of ${comparison.name}, replaced by today's under traffic`;
  // No claim here depends on which member owns a key, so members may become degraded, as they do by default.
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

  // Under another name, before the old one goes.
  await admit(() => story.start(today, "d"));
  await retire(a);
  // Under the same name at the same address, so that what others know of its build is out of date.
  await retire(b);
  await admit(() =>
    story.start(today, "b", { bind: b.address }).catch((error) => {
      // Any process can have taken the port meanwhile.
      if (error.code !== "ERR_ADDRESS_IN_USE") throw error;
      return story.start(today, "b");
    }),
  );
  // Under the same name at another address.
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
    // A member's very first request to one that leaves may be lost, as docs/messaging.md#requests says.
    await story.all((other) => call("requestTo", other.name, "echo"));
    const { done: before } = await call("traffic");
    const stalled = async () => {
      const { done, failures } = await call("traffic");
      // Failures are judged at the end; a kind that always fails must not be waited for.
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
 * How many additions each key has had.
 * @param {readonly string[]} sums
 */
function totalsOf(sums) {
  /** @type {Record<string, number>} */
  const totals = {};
  for (const [key = ""] of sums.map((sum) => sum.split(" "))) totals[key] = (totals[key] ?? 0) + 1;
  return totals;
}
