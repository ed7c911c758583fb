/**
 * Promise: today's adapters name an instance of 0.2, with which they exchange no messages. Both sides go on working.
 * @module
 */
import { offers } from "./baseline.mjs";
import { Story, eventually, same } from "./member.mjs";

/** @typedef {import("./member.mjs").Member} Member */

/**
 * Claims about what one instance does, and the other one sees.
 * @type {Record<string, (from: Member, to: Member) => Promise<void>>}
 */
const CLAIMS = {
  async "notices for caches arrive once and in order, also large ones"(from, to) {
    // What is sent before the two have met may come later, or twice.
    await from.call("notify", "hello");
    await eventually(true, async () => (await to.call("notices")).includes("hello"), "a greeting");
    const notices = Array.from({ length: 100 }, (_, index) => {
      return `${index} ${"x".repeat(index === 50 ? 600_000 : 1)}`;
    });
    await Promise.all(notices.map((notice) => from.call("notify", notice)));
    const read = async () =>
      (await to.call("notices")).filter((/** @type {string} */ notice) => notice !== "hello");
    await eventually(notices, read, "the notices");
  },
  async "a rate limit counts the hits of the other"(from, to) {
    // Hits before the two have met are not shared at once.
    const isShared = async () => {
      await from.call("hit", from.name);
      return (await to.call("hits", from.name)) > 0;
    };
    await eventually(true, isShared, "a first hit");
    // Enough keys that each of the two counts some.
    const keys = Array.from({ length: 16 }, (_, index) => `${from.name} ${index}`);
    for (const { call } of [from, from, to]) await Promise.all(keys.map((key) => call("hit", key)));
    const read = () => Promise.all(keys.map((key) => to.call("hits", key)));
    await eventually(Array(keys.length).fill(3), read, "the hits");
  },
  async "a server of socket.io gets an answer"({ call }, { name }) {
    // Frameworks fail until they have found each other, and have time limits of their own.
    await eventually([name], () => call("askServers").catch(String), "the servers");
  },
  async "a broker of moleculer calls a service"({ call }, { name }) {
    await eventually(name, () => call("askService", name).catch(String), "the service");
  },
};

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./member.mjs").Assertions} assertions
 */
export async function checkAdapters(comparison, assertions) {
  if (!offers(comparison, "@hearsay/adapters/socket.io")) return;
  await new Story(`adapters of ${comparison.name} and of today`, assertions).tell(async (story) => {
    const old = await story.start(comparison.old, "old");
    const one = await story.start(comparison.today, "one");
    const two = await story.start(comparison.today, "two");
    // A process stands still while it loads a framework, and a question to it may time out.
    await story.all(({ call }) => call("loadAdapters"));
    // The old instance greets the first, and the second asks it.
    for (const { call } of [one, old, two]) await call("openAdapters");
    await story.claim("each of the four adapters names the old instance once", async () => {
      for (const { name, call } of [one, two]) {
        const count = async () => {
          /** @type {string[]} */
          const troubles = await call("troubles");
          return troubles.filter((words) => words.startsWith("old runs the adapter")).length;
        };
        await eventually(4, count, `the troubles of ${name}`);
      }
    });
    await story.claim("the old instance goes on alone", async () => {
      await old.call("hit", "alone");
      same([await old.call("hits", "alone"), await old.call("askServers")], [1, []]);
    });
    const claims = Object.entries(CLAIMS).map(([claim, prove]) => {
      return story.claim(`between the new instances: ${claim}`, () => prove(one, two));
    });
    await Promise.all(claims);
  });
}
