/**
 * Promise: today's nodes leave a job and a cron task to a node of 0.2, say why, and take them over when it has gone.
 * `old-jobs.slow.test.ts` has policies and crashes, in virtual time.
 * @module
 */
import { offers } from "./baseline.mjs";
import { Story, eventually, same } from "./member.mjs";

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./member.mjs").Assertions} assertions
 */
export async function checkJobs(comparison, assertions) {
  if (!offers(comparison, "@hearsay/adapters/node-cron")) return;
  await new Story(`jobs of ${comparison.name} and of today`, assertions).tell(async (story) => {
    /** @param {string} action @param {unknown[]} args */
    const who = async (action, ...args) => {
      const answers = await story.all(({ call }) => call(action, ...args));
      return story.members.filter((_, at) => answers[at]).map(({ name }) => name);
    };
    const old = await story.start(comparison.old, "old");
    await old.call("openJobs");
    await eventually(["old"], () => who("running"), "the runners");
    const token = await old.call("running");
    const news = [
      await story.start(comparison.today, "one"),
      await story.start(comparison.today, "two"),
    ];
    for (const { call } of news) await call("openJobs");
    await story.claim("only the old one runs them, and new ones say why", async () => {
      for (const slot of ["a", "b", "c", "d"]) same(await who("shouldRun", slot), ["old"]);
      const said = async () => {
        const troubles = (await Promise.all(news.map(({ call }) => call("troubles")))).join();
        return [/job job does not start here while old/u, /no task of .* while old/u].every(
          (words) => words.test(troubles),
        );
      };
      await eventually(true, said, "the troubles");
      same(await who("running"), ["old"]);
    });
    await story.leave(old);
    await story.claim("one new node takes over, with a greater token", async () => {
      await eventually(1, async () => (await who("running")).length, "the runners");
      same(Math.max(...(await story.all(({ call }) => call("running")))) > token, true);
      same((await who("shouldRun", "e")).length, 1);
    });
  });
}
