/**
 * Promise: agents of the previous release and of the current version can form one cluster, with and
 * without encryption, and a rolling upgrade of the agents loses no shared data.
 *
 * Every step waits for a condition, never for a fixed time.
 * @module
 */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isNightly, sized } from "../../scripts/gate.mjs";
import { startAgent } from "./agent.mjs";
import { until } from "./programs/shared.mjs";

/**
 * @typedef {import("./agent.mjs").Agent} Agent
 * @typedef {import("./baseline.mjs").Comparison} Comparison
 * @typedef {(agent: Agent) => Promise<boolean>} Condition
 * @typedef {(claim: string, agents: readonly Agent[], holds: Condition) => Promise<void>} Expect
 *   Waits until a condition has been true on every agent.
 */

/**
 * An update that gossip has missed arrives with a state exchange, which happens every 30 s. Two
 * exchanges may be needed, and the first can be late.
 */
const BOUND_MS = 120_000;
const clusterKey = Buffer.alloc(32, 7).toString("base64");

/**
 * @param {Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkCluster(comparison, assertions) {
  const { name } = comparison;
  /** @type {(where: string, story: (expect: Expect) => Promise<void>) => Promise<void>} */
  const tell = async (where, story) => {
    try {
      await story(async (claim, agents, holds) => {
        // An agent that does not have the value yet responds with an error.
        const ask = (/** @type {Agent} */ agent) => holds(agent).catch(() => false);
        // The condition need not be true on all agents at the same moment, because one agent can
        // forget a dead member before another has learned of the death.
        await Promise.all(agents.map((agent) => until(claim, () => ask(agent), BOUND_MS)));
        assertions.that(true, `${where}: ${claim}`);
      });
    } catch (error) {
      // A failed step ends the scenario, because the later steps depend on it.
      assertions.that(false, where, String(error));
    }
  };
  const encrypt = ["--encrypt", clusterKey];
  await Promise.all([
    // The gate skips this scenario, because the upgrade already covers an unencrypted cluster.
    isNightly &&
      tell(`agents of ${name} and of today in one cluster`, (expect) =>
        shareEverything(comparison, [], expect),
      ),
    tell(`agents of ${name} and of today in one encrypted cluster`, (expect) =>
      shareEverything(comparison, encrypt, expect),
    ),
    tell(`agents of ${name}, replaced by today's, and back`, (expect) =>
      upgrade(comparison, expect),
    ),
  ]);
}

/**
 * Two old and two new agents use every kind of shared data. Then they crash or leave, one after the
 * other.
 * @param {Comparison} comparison
 * @param {readonly string[]} options
 * @param {Expect} expect
 */
async function shareEverything({ old, today }, options, expect) {
  /** @type {Agent[]} */
  const agents = [];
  try {
    const projects = { old1: old, new1: today, old2: old, new2: today };
    for (const [name, project] of Object.entries(projects)) {
      // Each agent joins through the previous agent, which runs the other version.
      const seeds = agents.slice(-1).flatMap(({ address }) => ["--join", address]);
      agents.push(await startAgent(project, name, [...options, ...seeds]));
    }
    await expect("each sees all others", agents, sees(agents, "alive"));
    await Promise.all([
      shareTopic(agents, expect).then(() => shareState(agents, expect)),
      expect("an aggregate counts all", agents, async ({ ask }) => {
        const { count } = await ask("/v1/aggregates/load", undefined, "POST");
        return Math.round(count) === agents.length;
      }),
    ]);

    const [old1, new1, old2, new2] = /** @type {[Agent, Agent, Agent, Agent]} */ (agents);
    await old2.end("SIGKILL");
    await expect("a crash of an old agent is seen", [old1, new1, new2], sees([old2], "dead"));
    await new2.ask("/v1/leave", undefined, "POST");
    await expect("a leave of a new agent is seen", [old1, new1], sees([new2], "left"));
    await old1.ask("/v1/leave", undefined, "POST");
    await expect("a leave of an old agent is seen", [new1], sees([old1], "left"));
  } finally {
    await Promise.all(agents.map((agent) => agent.end("SIGKILL")));
  }
}

/**
 * @param {readonly Agent[]} agents
 * @param {Expect} expect
 */
async function shareTopic(agents, expect) {
  const heard = new Map(
    await Promise.all(
      agents.map(async (agent) => /** @type {const} */ ([agent, await listen(agent)])),
    ),
  );
  for (const { name, ask } of agents) await ask("/v1/topics/news", `news of ${name}`);
  const payloads = agents.map(({ name }) => btoa(JSON.stringify(`news of ${name}`)));
  await expect("each gets what each publishes on a topic", agents, async (agent) => {
    const text = heard.get(agent)?.() ?? "";
    return payloads.every((payload) => text.includes(payload));
  });
}

/**
 * @param {readonly Agent[]} agents
 * @param {Expect} expect
 */
async function shareState(agents, expect) {
  const names = agents.map(({ name }) => name).toSorted();
  for (const { name, ask } of agents) {
    await ask("/v1/tags", { tags: { owner: name } }, "PUT");
    await ask(`/v1/maps/flags/keys/${name}`, { by: name }, "PUT");
    await ask(`/v1/maps/carts/keys/${name}?conflict=observed-remove`, [name], "PUT");
    await ask(`/v1/sets/tags/elements/${name}`, undefined, "PUT");
    await ask("/v1/counters/hits", { amount: 10 });
    await ask("/v1/state/keys/zone", `zone of ${name}`, "PUT");
  }
  await expect("each has the tags of each", agents, async ({ ask }) => {
    const { members } = await ask("/v1/members");
    return members.every((/** @type {any} */ { name, tags }) => tags.owner === name);
  });
  await expect("each has what each set in a map", agents, hasKeys("flags", names));
  await expect("each has what each set in a map with conflicts", agents, hasKeys("carts", names));
  await expect("each has what each added to a set", agents, async ({ ask }) => {
    const { elements } = await ask("/v1/sets/tags");
    return isDeepStrictEqual(elements.toSorted(), names);
  });
  await expect("each has the sum of what each counted", agents, counts(10 * agents.length));
  await expect("each has the state of each", agents, async ({ ask }) => {
    const zones = names.map((name) => ask(`/v1/state/members/${name}/zone`));
    return (await Promise.all(zones)).every(({ member, value }) => value === `zone of ${member}`);
  });

  const [old1, new1, old2, new2] = /** @type {[Agent, Agent, Agent, Agent]} */ (agents);
  for (const map of ["flags", "carts"]) {
    await old1.ask(`/v1/maps/${map}/keys/new1`, undefined, "DELETE");
    await new2.ask(`/v1/maps/${map}/keys/old2`, undefined, "DELETE");
    const left = [new2.name, old1.name];
    await expect(
      `each sees what others delete in ${map}`,
      [old1, new1, old2, new2],
      hasKeys(map, left),
    );
  }
}

/**
 * Replaces the old agents one by one, and then rolls back. Each agent takes over the name and the
 * files of the agent that it replaces.
 * @param {Comparison} comparison
 * @param {Expect} expect
 */
async function upgrade({ old, today, work }, expect) {
  /** @type {Agent[]} */
  let agents = [];
  /** @type {(project: import("./baseline.mjs").Project, name: string) => Promise<void>} */
  const start = async (project, name) => {
    const seeds = agents.flatMap(({ address }) => ["--join", address]);
    const options = ["--snapshots", join(work, name), ...seeds];
    agents = [...agents, await startAgent(project, name, options)];
    await expect(`${name} is a member`, agents, sees(agents, "alive"));
  };
  const keys = Array.from({ length: 100 }, (_, index) => `key-${index}`).toSorted();
  try {
    for (const name of sized(["a", "b"], ["a", "b", "c"])) await start(old, name);
    for (const { ask } of agents.slice(0, 1)) {
      for (const key of [...keys, "gone"]) await ask(`/v1/maps/flags/keys/${key}`, key, "PUT");
      await ask("/v1/maps/flags/keys/gone", undefined, "DELETE");
      await ask("/v1/counters/hits", { amount: 7 });
    }
    for (const project of [today, old]) {
      for (const leaving of agents) {
        await expect("all have the map", agents, hasKeys("flags", keys));
        await expect("all have the counter", agents, counts(7));
        await leaving.end("SIGTERM");
        agents = agents.filter((agent) => agent !== leaving);
        await start(project, leaving.name);
      }
    }
    await expect("the map has survived", agents, hasKeys("flags", keys));
    await expect("the counter has survived", agents, counts(7));
  } finally {
    await Promise.all(agents.map((agent) => agent.end("SIGKILL")));
  }
}

/**
 * @param {readonly Agent[]} others
 * @param {string} state
 * @returns {Condition}
 */
function sees(others, state) {
  return async ({ ask }) => {
    const { members } = await ask("/v1/members");
    const states = new Map(members.map((/** @type {any} */ member) => [member.name, member.state]));
    return others.every(({ name }) => states.get(name) === state);
  };
}

/**
 * @param {string} map
 * @param {readonly string[]} keys The expected keys, sorted.
 * @returns {Condition}
 */
function hasKeys(map, keys) {
  return async ({ ask }) => {
    const { entries } = await ask(`/v1/maps/${map}`);
    const found = entries.map((/** @type {{ key: string }} */ { key }) => key);
    return isDeepStrictEqual(found.toSorted(), keys);
  };
}

/**
 * @param {number} sum
 * @returns {Condition}
 */
function counts(sum) {
  return async ({ ask }) => (await ask("/v1/counters/hits")).value === sum;
}

/**
 * Subscribes to the topic "news" until the agent exits.
 * @param {Agent} agent
 * @returns {Promise<() => string>} A function that returns all the text received so far.
 */
async function listen({ http }) {
  const answer = await fetch(`http://${http}/v1/topics/news/messages`);
  let text = "";
  const read = async () => {
    const decoder = new TextDecoder();
    for await (const chunk of answer.body ?? []) text += decoder.decode(chunk, { stream: true });
  };
  // The stream fails when the agent exits, which is expected.
  void read().catch(() => {});
  return () => text;
}
