/** examples/chat on PostgreSQL behind PgBouncer, through crashes of all instances and a failover to a synchronous standby. */
import { deepStrictEqual, match } from "node:assert";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { sized } from "../scripts/gate.mjs";
import { ask, DEPLOYMENT, Instance, START_MS, ticksIn } from "./test/chat.ts";
import { lacksPgBouncer, PgBouncer } from "./test/pgbouncer.mjs";
import { PostgresServer } from "./test/postgres-server.mjs";
import { removeFolder } from "./test/remove-folder.ts";
import { until } from "./test/until.ts";

const INSTANCES = sized(2, 3);

/** The instances, and what they have acknowledged. A key whose last write has no answer may have either value, and is left out. */
class Site {
  readonly all: Instance[] = [];
  serving: Instance[] = [];
  readonly numbers: number[] = [];
  /** By number: the text, or `undefined` after the deletion. */
  readonly pins = new Map<number, string | undefined>();
  /** By cookie: the user, or `undefined` after the logout. */
  readonly users = new Map<string, string | undefined>();
  readonly wrong: string[] = [];
  /** Instances that have completed a visit, once for each visit. */
  visited: Instance[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), "hearsay-failover-"));
  #count = 0;

  get output(): string {
    return this.all.map(({ output }) => output).join("\n");
  }

  async start(DATABASE_URL: string): Promise<void> {
    const env = { DATABASE_URL, HEARSAY_BIND: "127.0.0.1:0" };
    const platform = { at: (_: number, line: never) => ({ line, env }), says: /./u };
    const instances = Array.from({ length: INSTANCES }, (_, i) => {
      return new Instance(platform, 0, join(this.#folder, `${this.all.length + i}`));
    });
    this.all.push(...instances);
    await Promise.all(instances.map((instance) => instance.listens()));
    for (const { output } of instances) match(output, /listening/u);
    this.serving = instances;
  }

  async killAll(): Promise<void> {
    for (const { child } of this.all) child.kill("SIGKILL");
    await Promise.all(this.all.map(({ ended }) => ended));
  }

  async remove(): Promise<void> {
    await this.killAll();
    removeFolder(this.#folder);
  }

  /** Injects a fault while each instance has requests in flight. */
  async underLoad(fault: () => Promise<void>): Promise<void> {
    let isFinished = false;
    const browse = async (instance: Instance): Promise<void> => {
      const { child } = instance;
      const isRunning = (): boolean => !isFinished && (child.exitCode ?? child.signalCode) === null;
      // A fault makes requests fail. `progress` checks that they succeed again.
      while (isRunning()) await this.#visit(instance).catch(() => {});
    };
    const browsers = this.serving.flatMap((instance) => [browse(instance), browse(instance)]);
    try {
      await this.progress();
      await fault();
    } finally {
      isFinished = true;
      await Promise.all(browsers);
    }
  }

  /** Waits until each instance has served further visits, and the cron task has run again. */
  async progress(): Promise<void> {
    this.visited = [];
    const ticks = ticksIn(this.output).length;
    const what = (): string => `visits and ticks continue: ${this.output.slice(-4000)}`;
    await until(what, START_MS, () => {
      const isServing = (at: Instance) => this.visited.filter((one) => one === at).length > 2;
      return this.serving.every(isServing) && ticksIn(this.output).length > ticks;
    });
  }

  /** Compares each instance with the acknowledged writes. New instances have loaded them before they listen, so this does not wait. */
  async check(): Promise<void> {
    for (const instance of this.serving) {
      const pins = JSON.parse((await ask(instance, "GET /pins")).body) as Record<number, string>;
      deepStrictEqual(new Map([...this.pins.keys()].map((pin) => [pin, pins[pin]])), this.pins);
      for (const [cookie, user] of this.users) {
        await until("the session is read", START_MS, () =>
          this.#isAnswered(instance, cookie, user),
        );
      }
    }
    deepStrictEqual(this.wrong, []);
  }

  /** Logs in and pins a message. Every second user then deletes the pin and logs out, at another instance. */
  async #visit(here: Instance): Promise<void> {
    const count = ++this.#count;
    const name = `user${count}`;
    const there = this.serving.find((instance) => instance !== here) as Instance;
    const login = await ask(here, "POST /login", "", { name });
    if (login.status !== 204) return;
    const { cookie } = login;
    this.users.set(cookie, name);
    if (!(await this.#isAnswered(there, cookie, name))) return;
    const pinned = await ask(here, "POST /pins", "", { text: name });
    if (pinned.status !== 201) return;
    const pin = Number(pinned.body);
    this.numbers.push(pin);
    this.pins.set(pin, name);
    if (count % 2 === 0) {
      this.pins.delete(pin);
      if ((await ask(there, `DELETE /pins/${pin}`)).status !== 204) return;
      this.pins.set(pin, undefined);
      this.users.delete(cookie);
      if ((await ask(there, "POST /logout", cookie)).status !== 204) return;
      this.users.set(cookie, undefined);
      if (!(await this.#isAnswered(here, cookie, undefined))) return;
    }
    this.visited.push(here);
  }

  /** An instance may fail to confirm a session, but must never name the wrong user. */
  async #isAnswered(instance: Instance, cookie: string, user?: string): Promise<boolean> {
    const { status, body } = await ask(instance, "GET /me", cookie);
    if (status === 500) return false;
    const answer = status === 200 ? (JSON.parse(body) as string) : undefined;
    if (answer !== user) this.wrong.push(`expected the user ${user}, but got ${status} ${body}`);
    return true;
  }
}

test.skipIf(lacksPgBouncer())(
  "nothing acknowledged is lost, no deletion is undone, and no number or tick repeats",
  DEPLOYMENT,
  async () => {
    const primary = await PostgresServer.create();
    onTestFinished(() => primary.remove());
    const standby = await primary.synchronousStandby();
    onTestFinished(() => standby.remove());
    const bouncer = await PgBouncer.create(primary);
    onTestFinished(() => bouncer.remove());
    const site = new Site();
    onTestFinished(() => site.remove());

    await site.start(bouncer.url);
    await site.underLoad(() => site.killAll());
    await site.start(bouncer.url);
    await site.check();

    await site.underLoad(async () => {
      await primary.process.kill();
      await standby.promote();
      await bouncer.pointAt(standby);
      await site.progress();
      await site.killAll();
    });
    // These instances know only what the former standby has.
    await site.start(bouncer.url);
    await site.check();
    await site.underLoad(async () => {});

    const unmailed = (): number[] => {
      const mailed = new Set(site.output.match(/(?<=^mailed pin )\d+$/gmu));
      return site.numbers.filter((pin) => !mailed.has(`${pin}`));
    };
    const what = (): string => `the jobs of the pins ${unmailed().join()} have run`;
    await until(what, START_MS, () => unmailed().length === 0);
    expect(site.wrong).toEqual([]);
    expect(site.numbers).toEqual([...new Set(site.numbers)]);
    expect(ticksIn(site.output)).toEqual([...new Set(ticksIn(site.output))]);
    for (const written of [site.pins, site.users]) {
      const kinds = new Set([...written.values()].map((value) => typeof value));
      expect(kinds).toEqual(new Set(["string", "undefined"]));
    }
    for (const { child } of site.serving) child.kill("SIGTERM");
    for (const { ended, output } of site.serving)
      expect(await ended, output).toEqual({ status: 0, signal: null });
  },
);
