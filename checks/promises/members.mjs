/**
 * Promise: nodes before 0.5 remain members, and their traffic crashes no node. Each of today's nodes reports once that they must
 * go through 0.5. Jobs and rings with a policy do not act while such a node is alive, and resume afterwards.
 * @module
 */
import { offers, PREVIOUS } from "./baseline.mjs";
import { Story, eventually, same } from "./member.mjs";

/** @typedef {import("./member.mjs").Member} Member */

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./member.mjs").Assertions} assertions
 */
export async function checkMembers(comparison, assertions) {
  await new Story(`members of ${comparison.name} and of today`, assertions).tell(async (story) => {
    const one = await story.start(comparison.today, "one");
    const two = await story.start(comparison.today, "two");
    const news = [one, two];
    const ask = (/** @type {string} */ action, /** @type {unknown[]} */ ...args) => {
      return Promise.all(news.map(({ call }) => call(action, ...args)));
    };
    const acting = async () => ({
      runners: (await ask("running")).filter(Boolean).length,
      owners: await ask("hasOwner", "orders"),
    });
    const [ACTIVE, STOPPED] = [
      { runners: 1, owners: [true, true] },
      { runners: 0, owners: [false, false] },
    ];
    await ask("openJobs", "majority");
    await ask("openRing", "orders");
    await ask("open", "flags");
    await ask("subscribe", "news", {});
    await eventually(ACTIVE, acting, "the job and the ring");

    const old = await story.start(comparison.old, "old");
    await story.claim("the job and the ring stop", () => eventually(STOPPED, acting, "both"));
    await story.claim("today's nodes share data while the old node sends its own", async () => {
      await sendEverything(old, offers(comparison, "hearsay/requests"));
      await one.call("set", "flags", "new", 1);
      await one.call("publish", "news", "new");
      await eventually([1, 1], () => ask("get", "flags", "new"), "the key");
      // Whether the old node's message arrives depends on its version, and is not promised.
      const heard = async () =>
        (await ask("heard", "news")).flat().filter((text) => text !== "old");
      await eventually(["new", "new"], heard, "the messages");
    });
    await story.claim("all remain members, and the job and the ring stay stopped", async () => {
      const alive = { one: "alive", two: "alive", old: "alive" };
      await story.everywhere(alive, ({ call }) => call("states"));
      same(await acting(), STOPPED);
    });
    await story.leave(old);
    await story.claim("the job and the ring resume", () => eventually(ACTIVE, acting, "both"));
    await story.claim(
      `each of today's nodes has reported once, and names ${PREVIOUS}`,
      async () => {
        for (const troubles of /** @type {string[][]} */ (await ask("troubles"))) {
          const reports = troubles.filter((message) => message.includes(PREVIOUS));
          same(reports.length, 1, troubles.join("\n"));
        }
      },
    );
  });
}

/**
 * The old node uses the same names as today's nodes. Its calls may fail.
 * @param {Member} old
 * @param {boolean} hasRequests
 */
async function sendEverything({ call }, hasRequests) {
  await call("subscribe", "news", {}, false);
  const calls = [
    call("publish", "news", "old"),
    call("set", "flags", "old", "x".repeat(5000)),
    call("setState", "zone", "old"),
    hasRequests && call("requestTo", "one", "echo", 1, { timeoutMs: 1000 }),
  ];
  await Promise.allSettled(calls);
}
