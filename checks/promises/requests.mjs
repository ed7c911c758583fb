/**
 * Checks the calls between members of two builds: requests, streams, and updates that the owner of
 * a key applies.
 *
 * The assertions read the owners only once. That is correct only because no member joins or leaves
 * meanwhile, and because a `Story` prevents members from becoming degraded.
 * @module
 */
import { eventually, same } from "./member.mjs";

/**
 * @typedef {import("./member.mjs").Member} Member
 * @typedef {import("./member.mjs").Story} Story
 */

const KEYS = Array.from({ length: 200 }, (_, index) => `key-${index}`);

/**
 * Assertions about requests that one member sends to another member by name.
 * @type {Record<string, (asker: Member, asked: Member) => Promise<void>>}
 */
const CLAIMS = {
  async "the handler knows who asks"(asker, { name }) {
    const answer = await asker.call("requestTo", name, "who", 7);
    same(answer, { by: name, from: asker.name, value: 7 });
  },
  async "JSON, bytes and nothing arrive as they are, up to the largest size"({ call }, { name }) {
    const largest = Uint8Array.from({ length: (1 << 20) - 2048 }, (_, index) => index % 251);
    const json = { text: "naïve ключ 鍵", list: [1.5, true, null], long: "ab".repeat(50_000) };
    for (const value of [undefined, null, "", json, new Uint8Array(0), largest]) {
      const answer = await call("requestTo", name, "echo", value);
      same(answer instanceof Uint8Array ? new Uint8Array(answer) : answer, value);
    }
  },
  async "200 requests at once each run once, and get their own answers"(asker, asked) {
    same(await asker.call("requestMany", asked.name, "note", KEYS), KEYS);
    /** @type {string[]} */
    const notes = await asked.call("notes");
    const runs = notes.filter((note) => note.startsWith(`${asker.name} key-`));
    same(runs.toSorted(), KEYS.map((key) => `${asker.name} ${key}`).toSorted(), "the runs");
  },
  async "the error of a handler reaches the caller"({ call }, { name }) {
    const { code, message, member, mayHaveRun } = await errorOf(call("requestTo", name, "throw"));
    same([code, member, mayHaveRun], ["ERR_HANDLER", name, true]);
    same(message.includes("out of tea"), true, message);
  },
  async "a missing handler and too large an answer are refused"({ call }, { name }) {
    const missing = await errorOf(call("requestTo", name, "unknown"));
    same([missing.code, missing.mayHaveRun], ["ERR_NO_HANDLER", false]);
    const large = await errorOf(call("requestTo", name, "bytes", 2 << 20));
    same([large.code, large.mayHaveRun], ["ERR_MESSAGE_TOO_LARGE", true]);
  },
  async "a request without an answer times out"({ call }, { name }) {
    const { code } = await errorOf(call("requestTo", name, "hold", "late", { timeoutMs: 100 }));
    same(code, "ERR_TIMEOUT");
  },
  async "a cancelled request aborts the signal of its handler"(asker, asked) {
    await asker.call("hold", asked.name);
    await noted(asked, `${asker.name} hold begun`);
    await asker.call("cancel", asked.name);
    await noted(asked, `${asker.name} hold aborted`);
  },
  async "a stream of several windows arrives whole and in order"({ call }, { name }) {
    const filling = "x".repeat(4000);
    const parts = KEYS.map((_, index) => ({ by: name, index, filling }));
    same(await call("streamFrom", name, "parts", { count: parts.length, filling }), parts);
  },
  async "the error of a stream reaches the caller"({ call }, { name }) {
    const error = await errorOf(call("streamFrom", name, "parts", { count: 2, throws: true }));
    same([error.code, error.message.includes("out of tea")], ["ERR_HANDLER", true], error.message);
  },
  async "leaving the loop ends the generator"(asker, asked) {
    same((await asker.call("streamFrom", asked.name, "endless", null, 3)).length, 3);
    await noted(asked, `${asker.name} endless ended`);
  },
};

/** @param {Story} story Its first member runs the old build, and its second the current build. */
export async function askEachOther(story) {
  const [old, today] = /** @type {[Member, Member]} */ (story.members);
  /** @type {(asker: Member, asked: Member) => Promise<void>} */
  const ask = async (asker, asked) => {
    for (const [claim, prove] of Object.entries(CLAIMS)) {
      await story.claim(`${asker.name} asks ${asked.name}: ${claim}`, () => prove(asker, asked));
    }
  };
  await Promise.all([ask(old, today), ask(today, old), askOwners(story, old)]);
}

/**
 * @param {Story} story Its first and third members run the old build, and its second and fourth the
 * current build.
 */
export async function passOverMembers(story) {
  const [old, today, , caller] = /** @type {[Member, Member, Member, Member]} */ (story.members);
  await story.claim(
    "each key goes to the first member in its line that has the handler, old or new",
    async () => {
      await Promise.all([old, today].map(({ call }) => call("serve", "few")));
      const lines = await openEverywhere(story, "lines");
      const servers = lines.map((line) =>
        line.find((name) => [old.name, today.name].includes(name)),
      );
      same(await Promise.all(KEYS.map((key) => caller.call("request", "few", key))), servers);
      const owned = KEYS.filter((_, index) => servers[index] === old.name);
      /** @type {string[]} */
      const notes = await old.call("notes");
      const runs = notes.filter((note) => note.startsWith("few "));
      same(runs.toSorted(), owned.map((key) => `few ${key}`).toSorted(), "the runs of its handler");
      same(await Promise.all(KEYS.map((key) => old.call("request", "few", key))), servers);
    },
  );
}

/**
 * Opens a ring on one member after the other, because a member owns keys only once the others know
 * that it has opened the ring.
 * @param {Story} story
 * @param {string} ring
 * @returns {Promise<string[][]>} The line of owners of each key, as the first member sees it.
 */
async function openEverywhere({ members }, ring) {
  /** @type {(member: Member) => Promise<string[][]>} */
  const linesAt = ({ call }) => call("owners", ring, KEYS, {});
  for (let count = 1; count <= members.length; count++) {
    const lengthAt = async (/** @type {Member} */ member) => (await linesAt(member))[0]?.length;
    const opened = members.slice(0, count);
    const lengths = () => Promise.all(opened.map(lengthAt));
    await eventually(Array(count).fill(count), lengths, `the owners in the ring "${ring}"`);
  }
  return linesAt(/** @type {Member} */ (members[0]));
}

/**
 * @param {Story} story
 * @param {Member} old
 */
async function askOwners(story, old) {
  const lines = await openEverywhere(story, "all");
  await story.claim("all name the same owners, in the same order", async () => {
    for (const [ring, options] of Object.entries({ all: {}, some: { tags: { shift: "1" } } })) {
      const owners = await old.call("owners", ring, KEYS, options);
      await story.all(async ({ name, call }) => {
        same(await call("owners", ring, KEYS, options), owners, `the ring "${ring}" at ${name}`);
      });
    }
  });
  // Find a key that each member owns. Rings with the same options assign the same owners, so these
  // keys are valid for every ring below.
  const owned = story.members.map(({ name }) => ({
    by: name,
    key: KEYS.find((_, index) => lines[index]?.[0] === name),
  }));
  await story.all(({ name, call }) =>
    story.claim(`requests and streams of ${name} reach the owner of their key`, async () => {
      for (const { by, key } of owned) {
        same(await call("request", "who", key, 7), { by, from: name, key, value: 7 });
        same(await call("stream", "parts", key, { count: 1 }), [{ by, index: 0 }]);
      }
    }),
  );
  await story.all(({ call }) => Promise.all([call("open", "sums"), call("open", "lists")]));
  const claims = owned.flatMap(({ by, key }) => [
    story.claim(`each addition to a key of ${by} counts once`, () => add(story, key)),
    story.claim(`each update of a key of ${by} counts once`, () => update(story, key)),
  ]);
  await Promise.all(claims);
}

/**
 * @param {Story} story
 * @param {unknown} key
 */
async function add(story, key) {
  const calls = [1, 2, 3].map(() => story.all(({ call }) => call("add", "sums", key)));
  const sums = (await Promise.all(calls)).flat().toSorted((a, b) => a - b);
  same(
    sums,
    sums.map((_, index) => index + 1),
  );
  await story.everywhere(sums.length, ({ call }) => call("get", "sums", key));
}

/**
 * @param {Story} story
 * @param {unknown} key
 */
async function update(story, key) {
  const lists = await story.all(({ call }) => call("append", "lists", key));
  const last = lists.toSorted((a, b) => a.length - b.length).at(-1);
  same(last.toSorted(), story.members.map(({ name }) => name).toSorted());
  await story.everywhere(last, ({ call }) => call("get", "lists", key));
}

/**
 * @param {Member} member
 * @param {string} note
 */
function noted({ name, call }, note) {
  return eventually(true, async () => (await call("notes")).includes(note), `"${note}" at ${name}`);
}

/**
 * @param {Promise<unknown>} call
 * @returns {Promise<any>}
 */
function errorOf(call) {
  return call.then(
    () => Promise.reject(new Error("the call did not fail")),
    (error) => error,
  );
}
