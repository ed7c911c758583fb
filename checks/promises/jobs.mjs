/**
 * Promise: nodes of the previous version and of the current version agree on which node runs a job
 * or a cron task, or holds a lock. Nothing runs twice, and the new nodes take over with greater
 * tokens. `jobs.slow.test.ts` covers crashes and partitions in virtual time.
 * @module
 */
import { Story, eventually, same } from "./member.mjs";

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./member.mjs").Assertions} assertions
 */
export async function checkJobs({ name, old, today }, assertions) {
  const stories = ["all", "majority"].map((policy) => {
    const title = `jobs of ${name} and of today, with the policy "${policy}"`;
    return new Story(title, assertions).tell(async (story) => {
      const first = await story.start(old, "old");
      await first.call("openJobs", policy);
      await eventually(["old"], () => who(story, "running"), "the runners");
      const token = await first.call("running");
      for (const newcomer of ["one", "two"]) {
        await (await story.start(today, newcomer)).call("openJobs", policy);
      }
      await story.claim("each tick runs once, and the job stays with the old node", async () => {
        for (const slot of "abcdefgh") same((await who(story, "shouldRun", slot)).length, 1, slot);
        same(await story.all(({ call }) => call("runs")), [1, 0, 0], "the runs of the job");
      });
      if (policy === "majority") {
        await story.claim("a lock has one holder, and its tokens grow", () => takeTurns(story));
      }
      await story.leave(first);
      await story.claim("one new node takes over, with a greater token", async () => {
        await eventually(1, async () => (await who(story, "running")).length, "the runners");
        same(Math.max(...(await story.all(({ call }) => call("running")))) > token, true);
        same((await who(story, "shouldRun", "i")).length, 1);
      });
      await story.claim(
        "an old node that joins runs neither the job nor an earlier tick",
        async () => {
          const late = await story.start(old, "late");
          await late.call("openJobs", policy);
          same((await who(story, "shouldRun", "j")).length, 1);
          same(await late.call("shouldRun", "i"), false);
          same(await late.call("runs"), 0);
        },
      );
    });
  });
  await Promise.all(stories);
}

/**
 * The names of the members on which an action returns a truthy result.
 * @param {Story} story
 * @param {string} action
 * @param {unknown[]} args
 */
async function who(story, action, ...args) {
  const answers = await story.all(({ call }) => call(action, ...args));
  return story.members.filter((_, at) => answers[at]).map(({ name }) => name);
}

/**
 * Makes all members compete for one lock, several times each.
 * @param {Story} story
 */
async function takeTurns(story) {
  await story.all(({ call }) => call("openRing", "hearsay.locks"));
  /** @type {string | undefined} */
  let holder;
  let last = 0;
  await story.all(async ({ name, call }) => {
    for (let turn = 0; turn < 5; turn++) {
      const token = await call("lock");
      same([holder, token > last], [undefined, true], `the other holder, and the token of ${name}`);
      [holder, last] = [name, token];
      // Hold the lock for a round trip, so that a second holder would have time to appear.
      await story.all((other) => other.call("running"));
      holder = undefined;
      await call("unlock");
    }
  });
}
