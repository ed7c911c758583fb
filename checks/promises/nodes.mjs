/**
 * Promise: programs with the baseline's library and with today's are members of one cluster, with and without encryption. They share
 * topics, maps and state; from 0.2 on also requests and owners.
 * @module
 */
import { createHash } from "node:crypto";
import { isNightly } from "../../scripts/gate.mjs";
import { offers } from "./baseline.mjs";
import { Story, same } from "./member.mjs";
import { askEachOther, passOverMembers } from "./requests.mjs";

/** @typedef {import("./baseline.mjs").Comparison} Comparison */

/** Many packets, and within the limits of values and messages. */
const LARGE = 50_000;

/**
 * @param {Comparison} comparison
 * @param {import("./member.mjs").Assertions} assertions
 */
export async function checkNodes(comparison, assertions) {
  const title = `nodes of ${comparison.name} and of today`;
  const encryption = { keys: [Buffer.alloc(32, 7).toString("base64")] };
  const stories = [new Story(`${title}, encrypted`, assertions, { encryption })];
  // In the gate, the other parts are the clusters without encryption.
  if (isNightly) stories.push(new Story(title, assertions));
  /** @param {Story} story */
  const steps = async (story) => {
    await shareEverything(story, comparison);
    if (offers(comparison, "hearsay/requests")) await passOverMembers(story);
  };
  await Promise.all(stories.map((story) => story.tell(steps)));
}

/**
 * @param {Story} story
 * @param {Comparison} comparison
 */
export async function shareEverything(story, comparison) {
  const { old, today, later } = comparison;
  // Each joins through the one before it, which is of another build.
  for (const [name, project] of Object.entries({
    old1: old,
    new1: today,
    old2: old,
    new2: today,
  })) {
    await story.start(project, name, { tags: { shift: name.slice(-1) } });
  }
  for (const [name, project] of later) await story.start(project, name);
  await Promise.all([
    story.claim("each gets what each publishes, once", () => shareTopic(story)),
    story.claim("each has the state of each", () => shareState(story)),
    shareMap(story),
    offers(comparison, "hearsay/requests") && askEachOther(story),
  ]);
}

/**
 * Text that neither compresses well nor hides a part that is out of place.
 * @param {string} seed
 * @param {number} length
 */
function textOf(seed, length) {
  const hash = createHash("shake256", { outputLength: length }).update(seed);
  return hash.digest("base64").slice(0, length);
}

/** @param {Story} story */
async function shareTopic(story) {
  const news = (/** @type {string} */ name) => [name, textOf(name, LARGE)];
  await story.all(({ call }) => call("subscribe"));
  await story.all(async ({ name, call }) => {
    for (const value of news(name)) await call("publish", value);
  });
  const all = story.members.flatMap(({ name }) => news(name)).toSorted();
  await story.everywhere(all, async ({ call }) => (await call("heard")).toSorted());
}

/** @param {Story} story */
async function shareState(story) {
  for (const length of [10, LARGE]) {
    await story.all(({ name, call }) => call("setState", "zone", textOf(name, length)));
    const names = story.members.map(({ name }) => name);
    await story.everywhere(
      names.map((name) => textOf(name, length)),
      ({ call }) => Promise.all(names.map((name) => call("stateOf", name, "zone"))),
    );
  }
}

/** @param {Story} story */
async function shareMap(story) {
  await story.all(({ call }) => call("open", "flags"));
  await story.claim("each has what each sets in a map, small or large", async () => {
    const writes = story.members.flatMap(({ name, call }) =>
      [10, LARGE].map((length) => ({
        call,
        key: `${name} ${length}`,
        value: textOf(name, length),
      })),
    );
    for (const { call, key, value } of writes) await call("set", "flags", key, value);
    const all = Object.fromEntries(writes.map(({ key, value }) => [key, value]));
    await story.everywhere(all, ({ call }) => call("entries", "flags"));
  });
  const copies = story.members.length - 1;
  await story.all(({ name, call }) =>
    story.claim(`all have a write of ${name} when its copies are confirmed`, async () => {
      for (const value of ["small", textOf(name, LARGE), undefined]) {
        if (value === undefined) await call("delete", "flags", name, copies);
        else await call("set", "flags", name, value, copies);
        // No waiting: they have confirmed it.
        await story.all(async (at) => same(await at.call("get", "flags", name), value, at.name));
      }
    }),
  );
}
