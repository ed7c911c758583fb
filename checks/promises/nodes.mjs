/**
 * Promise: programs that use the previous release and the current version of the library can form
 * one cluster, with and without encryption. They share topics in every delivery mode, maps, state,
 * channels, requests and key ownership.
 * @module
 */
import { createHash } from "node:crypto";
import { isNightly } from "../../scripts/gate.mjs";
import { Story, eventually, same } from "./member.mjs";
import { askEachOther, passOverMembers } from "./requests.mjs";

/** @typedef {import("./baseline.mjs").Comparison} Comparison */

/** A length that needs many packets, but stays within the size limits of values and messages. */
const LARGE = 50_000;

/** The delivery modes of topics, each with the length of the large message that tests it. */
const DELIVERIES = { tree: LARGE, flood: LARGE, rumor: 500, mail: 500 };

/**
 * @param {Comparison} comparison
 * @param {import("./member.mjs").Assertions} assertions
 */
export async function checkNodes(comparison, assertions) {
  const title = `nodes of ${comparison.name} and of today`;
  const encryption = { keys: [Buffer.alloc(32, 7).toString("base64")] };
  const stories = [new Story(`${title}, encrypted`, assertions, { encryption })];
  // The gate skips this scenario, because other parts already cover unencrypted clusters.
  if (isNightly) stories.push(new Story(title, assertions));
  /** @param {Story} story */
  const steps = async (story) => {
    await shareEverything(story, comparison);
    await passOverMembers(story);
  };
  await Promise.all(stories.map((story) => story.tell(steps)));
}

/**
 * @param {Story} story
 * @param {Comparison} comparison
 */
export async function shareEverything(story, comparison) {
  const { old, today } = comparison;
  // Each member joins through the previous member, which runs the other build.
  for (const [name, project] of Object.entries({
    old1: old,
    new1: today,
    old2: old,
    new2: today,
  })) {
    await story.start(project, name, { tags: { shift: name.slice(-1) } });
  }
  await Promise.all([
    ...Object.entries(DELIVERIES).map(([delivery, largest]) =>
      story.claim(`each gets what each publishes by ${delivery}, once`, () =>
        shareTopic(story, delivery, largest),
      ),
    ),
    story.claim("each gets the history of a topic that it opens late", () => shareHistory(story)),
    story.claim("each gets what each sends on a channel, in order", () => shareChannel(story)),
    story.claim("each has the state of each", () => shareState(story)),
    shareMap(story),
    askEachOther(story),
  ]);
}

/**
 * Generates pseudo-random text, which compresses poorly and reveals any misplaced fragment.
 * @param {string} seed
 * @param {number} length
 */
function textOf(seed, length) {
  const hash = createHash("shake256", { outputLength: length }).update(seed);
  return hash.digest("base64").slice(0, length);
}

/**
 * @param {Story} story
 * @param {string} delivery The delivery mode, which is also used as the name of the topic.
 * @param {number} largest
 */
async function shareTopic(story, delivery, largest) {
  await story.all(({ call }) => call("subscribe", delivery, { delivery }));
  const names = story.members.map(({ name }) => name);
  if (delivery === "tree") {
    const news = (/** @type {string} */ name) => [name, textOf(name, largest)];
    await story.all(async ({ name, call }) => {
      for (const value of news(name)) await call("publish", delivery, value);
    });
    const read = async (/** @type {import("./member.mjs").Member} */ { call }) =>
      (await call("heard", delivery)).toSorted();
    return story.everywhere(names.flatMap(news).toSorted(), read);
  }
  // The other delivery modes do not repair losses, so each member keeps publishing until every
  // member has received one of its messages.
  let round = 0;
  const unheard = async () => {
    round += 1;
    await story.all(({ name, call }) => {
      return call("publish", delivery, `${name} ${round} ${textOf(name, largest)}`);
    });
    /** @type {string[][]} */
    const heard = await story.all(({ call }) => call("heard", delivery));
    return heard.flatMap((values, at) => {
      same(new Set(values).size, values.length, `distinct messages at ${names[at]}`);
      const has = (/** @type {string} */ name) => {
        return values.some((value) => value.endsWith(` ${textOf(name, largest)}`));
      };
      return names.filter((name) => !has(name)).map((name) => `${name} at ${names[at]}`);
    });
  };
  return eventually([], unheard, "publishers that were not heard");
}

/** @param {Story} story */
async function shareHistory(story) {
  // The first two members run different versions.
  for (const publisher of story.members.slice(0, 2)) {
    const topic = `history of ${publisher.name}`;
    await publisher.call("subscribe", topic, {});
    for (const value of [1, 2, 3]) await publisher.call("publish", topic, value);
    await story.all(async (at) => at === publisher || at.call("subscribe", topic, {}));
    await story.everywhere([1, 2, 3], ({ call }) => call("heard", topic));
  }
}

/** @param {Story} story */
async function shareChannel(story) {
  const valuesOf = (/** @type {string} */ name) => [1, textOf(name, LARGE), 3];
  await story.all(({ call }) => call("openChannel"));
  await story.everywhere(story.members.length - 1, ({ call }) => call("channelMembers"));
  await story.all(({ name, call }) => call("sendToAll", valuesOf(name)));
  // No polling is needed, because `flush` has confirmed the delivery.
  await story.all(async (at) => {
    const senders = story.members.filter((other) => other !== at);
    const sent = Object.fromEntries(senders.map(({ name }) => [name, valuesOf(name)]));
    same(await at.call("received"), sent, at.name);
  });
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
        // No polling is needed, because every replica has acknowledged the write.
        await story.all(async (at) => same(await at.call("get", "flags", name), value, at.name));
      }
    }),
  );
}
