/**
 * Runs nodes of any build in separate processes on loopback, and records the assertions that a
 * check makes about them. Each child process runs `programs/member.mjs`.
 * @module
 */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect, isDeepStrictEqual } from "node:util";
import { TestProcess } from "../../packages/terminal/src/test/test-process.ts";
import { copyPrograms } from "./baseline.mjs";
import { PATIENT, until } from "./programs/shared.mjs";

/**
 * @typedef {import("./baseline.mjs").Project} Project
 * @typedef {Pick<import("./baseline.mjs").Assertions, "that">} Assertions
 * @typedef {object} Member
 * @property {string} name
 * @property {string} address
 * @property {(action: string, ...args: unknown[]) => Promise<any>} call
 *   Runs an action of `programs/member.mjs` in the member's process.
 * @property {() => Promise<void>} kill Kills the process and waits until it has exited.
 */

/**
 * The timeout for a condition or an action. It is longer than the timeout of the library's calls,
 * because their errors are more informative.
 */
const BOUND_MS = PATIENT.timeoutMs + 15_000;

const TIMING = {
  // No member crashes here, so none may be declared dead, however busy the machine is.
  suspicionMult: 64,
  // Exchange state often, so that an update that gossip has missed arrives soon.
  pushPullIntervalMs: 3000,
};

/**
 * A test scenario that runs on one cluster, from the start of its first member to the exit of its
 * last.
 */
export class Story {
  /**
   * The members that are running.
   * @type {Member[]}
   */
  members = [];
  #title;
  #assertions;
  #options;
  /** @type {(() => Promise<void>)[]} */
  #kills = [];
  #log = "";
  #isStuck = false;

  /**
   * @param {string} title
   * @param {Assertions} assertions
   * @param {object} [options] The options for every node.
   */
  constructor(title, assertions, options = {}) {
    this.#title = title;
    this.#assertions = assertions;
    this.#options = {
      bind: "127.0.0.1:0",
      // The upgrade step for nodes on loopback that have neither a secret nor keys.
      secret: false,
      // The label keeps out other clusters, which may reuse a port of this cluster.
      label: randomUUID(),
      membership: TIMING,
      // On a busy machine, a member would declare itself degraded, and its keys and its leadership
      // would move in the middle of an assertion. `drains.slow.test.ts` checks degraded members of
      // both versions in virtual time.
      degradation: false,
      ...options,
    };
  }

  /**
   * Runs the steps, and then kills all processes.
   * @param {(story: Story) => Promise<void>} steps
   */
  async tell(steps) {
    try {
      await this.claim("runs to its end", () => steps(this));
    } finally {
      await Promise.all(this.#kills.map((kill) => kill()));
    }
  }

  /**
   * Records an assertion that passes unless `prove` throws. The scenario continues either way.
   * After a failure that took a full timeout, further assertions are skipped, because each could
   * take just as long.
   * @param {string} claim
   * @param {() => Promise<unknown>} prove
   */
  async claim(claim, prove) {
    if (this.#isStuck) return;
    const started = performance.now();
    try {
      await prove();
      this.#assertions.that(true, `${this.#title}: ${claim}`);
    } catch (error) {
      this.#assertions.that(false, `${this.#title}: ${claim}`, `${error}\n${this.#log}`);
      this.#log = "";
      this.#isStuck ||= performance.now() - started >= PATIENT.timeoutMs;
    }
  }

  /**
   * Starts a member, which joins through the most recently started member, and waits until all
   * members see each other.
   * @param {Project} project
   * @param {string} name
   * @param {object} [options]
   * @returns {Promise<Member>}
   */
  async start(project, name, options = {}) {
    const file = join(project.folder, "programs", "member.mjs");
    if (!existsSync(file)) copyPrograms(project.folder);
    const seeds = this.members.slice(-1).map(({ address }) => address);
    const { call, kill } = spawnMember(
      file,
      { ...this.#options, name, seeds, ...options },
      (text) => (this.#log = `${this.#log}${name}: ${text}`.slice(-4000)),
    );
    this.#kills.push(kill);
    const member = { name, address: await call("start"), call, kill };
    this.members = [...this.members, member];
    await this.#meet();
    return member;
  }

  /** Waits until every member sees all members as alive. */
  async #meet() {
    const names = this.members.map(({ name }) => name);
    await this.everywhere(names, async ({ call }) => {
      const states = await call("states");
      return names.filter((name) => states[name] === "alive");
    });
  }

  /**
   * Makes a member leave gracefully, and waits until the other members know that it has left.
   * @param {Member} member
   */
  async leave(member) {
    this.members = this.members.filter((other) => other !== member);
    await member.call("leave");
    await member.kill();
    await this.everywhere(
      "left",
      async ({ call }) => (await call("states"))[member.name] ?? "left",
    );
  }

  /**
   * Calls `act` for all members concurrently.
   * @template Result
   * @param {(member: Member) => Promise<Result>} act
   */
  all(act) {
    return Promise.all(this.members.map(act));
  }

  /**
   * Waits until `read` returns the expected value for every member.
   * @param {unknown} expected
   * @param {(member: Member) => Promise<unknown>} read
   */
  async everywhere(expected, read) {
    await this.all((member) => eventually(expected, () => read(member), `at ${member.name}`));
  }
}

/**
 * Throws unless two values are deeply equal.
 * @param {unknown} seen
 * @param {unknown} expected
 * @param {string} [what]
 */
export function same(seen, expected, what = "the result") {
  if (isDeepStrictEqual(seen, expected)) return;
  const brief = { maxStringLength: 40, maxArrayLength: 12, breakLength: Infinity };
  const [wanted, got] = [expected, seen].map((value) => inspect(value, brief).slice(0, 600));
  throw new Error(`${what}:\nexpected ${wanted}\ngot      ${got}`);
}

/**
 * Waits until `read` returns the expected value, and throws after `BOUND_MS`.
 * @param {unknown} expected
 * @param {() => Promise<unknown>} read
 * @param {string} what
 */
export async function eventually(expected, read, what) {
  const end = performance.now() + BOUND_MS;
  /** @type {unknown} */
  let seen;
  const isOver = async () => {
    seen = await read();
    return isDeepStrictEqual(seen, expected) || performance.now() > end;
  };
  await until(what, isOver, Infinity);
  same(seen, expected, `${what}, after ${BOUND_MS} ms`);
}

/**
 * @param {string} file
 * @param {{ name: string, seeds: string[] }} options The options of the node.
 * @param {(text: string) => void} log
 * @returns {Pick<Member, "call" | "kill">}
 */
function spawnMember(file, options, log) {
  const line = [process.execPath, file, JSON.stringify(options)];
  const member = new TestProcess(line, { hasIpc: true, serialization: "advanced" });
  member.child.stderr?.on("data", log);
  const ended = member.ended.then(() => ({ error: { message: "the process has ended" } }));
  return {
    async call(action, ...args) {
      // Real time: a timeout for calls that hang.
      const late = sleep(
        BOUND_MS,
        { error: { message: `no result within ${BOUND_MS} ms` } },
        { ref: false },
      );
      /** @type {{ value?: unknown, error?: { code?: string, message: string } }} */
      const { value, error } = await Promise.race([member.ask({ action, args }), ended, late]);
      if (error === undefined) return value;
      const message = `${action} at ${options.name}: ${error.code ?? ""} ${error.message}`;
      throw Object.assign(new Error(message), error, { message });
    },
    kill: async () => void (await member.stop()),
  };
}
