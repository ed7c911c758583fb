/**
 * Promise: the adapters of the previous version and the current version work together, in both
 * directions.
 * @module
 */
import { Story, eventually } from "./member.mjs";

/** @typedef {import("./member.mjs").Member} Member */

/**
 * Assertions that an action on one instance is visible on the other instance.
 * @type {Record<string, (from: Member, to: Member) => Promise<void>>}
 */
const CLAIMS = {
  async "notices for caches arrive once and in order, also large ones"(from, to) {
    // Wait for a first notice to arrive, because a notice that is sent before the two instances
    // have connected may arrive late or twice.
    await from.call("notify", `hello from ${from.name}`);
    const isGreeted = async () => (await to.call("notices")).includes(`hello from ${from.name}`);
    await eventually(true, isGreeted, "a greeting");
    const notices = Array.from({ length: 100 }, (_, index) => {
      return `${from.name} ${index} ${"x".repeat(index === 50 ? 600_000 : 1)}`;
    });
    await Promise.all(notices.map((notice) => from.call("notify", notice)));
    const read = async () =>
      (await to.call("notices")).filter((/** @type {string} */ notice) =>
        notice.startsWith(from.name),
      );
    await eventually(notices, read, "the notices");
  },
  async "a rate limit counts the hits of the other"(from, to) {
    // Hits that are counted before the two instances have connected are not shared immediately.
    const isShared = async () => {
      await from.call("hit", from.name);
      return (await to.call("hits", from.name)) > 0;
    };
    await eventually(true, isShared, "a first hit");
    // Use enough keys that each instance is responsible for counting some of them.
    const keys = Array.from({ length: 16 }, (_, index) => `${from.name} ${index}`);
    for (const { call } of [from, from, to]) await Promise.all(keys.map((key) => call("hit", key)));
    const read = () => Promise.all(keys.map((key) => to.call("hits", key)));
    await eventually(Array(keys.length).fill(3), read, "the hits");
  },
  async "a server of socket.io gets an answer"({ call }, { name }) {
    // Retry, because the frameworks have their own timeouts, and their calls fail until the
    // instances have found each other.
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
  await new Story(`adapters of ${comparison.name} and of today`, assertions).tell(async (story) => {
    const old = await story.start(comparison.old, "old");
    const today = await story.start(comparison.today, "new");
    // Load the frameworks first, because loading blocks a process, and a request to that process
    // could time out.
    await story.all(({ call }) => call("loadAdapters"));
    await story.all(({ call }) => call("openAdapters"));
    const claims = Object.entries(CLAIMS).flatMap(([claim, prove]) => [
      story.claim(`from old to new: ${claim}`, () => prove(old, today)),
      story.claim(`from new to old: ${claim}`, () => prove(today, old)),
    ]);
    await Promise.all(claims);
  });
}
