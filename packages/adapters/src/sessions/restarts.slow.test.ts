/** All instances of a session store with snapshots shut down or crash, and start again on their disks. */
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { seeds } from "../../../../scripts/gate.mjs";
import { virtualProgram } from "../test/cluster.ts";
import { SESSION_OPTIONS, Sessions } from "./sessions.ts";

const SIZES = [1, 2, 3, 5];
/** The longest pause between two shutdowns, or between two starts. */
const SPACINGS_MS = [0, 5, 50, 500, 8000];
/** More sessions than a replicated state holds, so that some are only in the snapshots. */
const MANY = 300;

/** Instances by the number of their disk, and what their users were told. */
class Site {
  readonly cluster: VirtualCluster;
  readonly wrong: string[] = [];
  readonly troubles: string[] = [];
  /** The instances that are ready and have not begun to shut down. */
  readonly serving = new Map<number, Sessions>();
  readonly #names = new Map<number, string>();
  /** By id: whether it is logged in. A session whose last call is unanswered or has failed is left out. */
  readonly #users = new Map<string, boolean>();
  #count = 0;

  constructor(seed: number) {
    this.cluster = new VirtualCluster({ seed, network: { latencyMs: [0.2, 2] } });
  }

  pick<T>(items: Iterable<T>): T {
    const all = [...items];
    return all[Math.floor(this.cluster.random() * all.length)]!;
  }

  nameOf(disk: number): string {
    return this.#names.get(disk)!;
  }

  /** Resolves when the instance is ready, and has been asked for some sessions at once. */
  async start(disk: number, isRenamed = false, diskMs = 1): Promise<void> {
    const { cluster } = this;
    const before = this.#names.get(disk);
    const name = before === undefined || isRenamed ? `n${disk}-${++this.#count}` : before;
    this.#names.set(disk, name);
    const files = before === undefined ? undefined : cluster.disk(before).copy();
    const opened = new Promise<Sessions>((resolve) => {
      const options = { name, discovery: "auto", maps: { snapshots: "data" } } as const;
      void cluster.launch(options, (node, platform) => {
        node.on("trouble", ({ error }) => {
          this.troubles.push(`${(error as { code?: string }).code} at ${name}: ${error.message}`);
        });
        resolve(new Sessions(virtualProgram(node, platform), SESSION_OPTIONS.resolve({})));
      });
    });
    cluster.disk(name).replace(files);
    cluster.disk(name).delayMs = diskMs;
    const store = await opened;
    await store.ready();
    await this.check(store, 12);
    this.serving.set(disk, store);
  }

  async end(disk: number, how: "close" | "kill"): Promise<void> {
    this.serving.delete(disk);
    const name = this.nameOf(disk);
    await (how === "kill" ? this.cluster.kill(name) : this.cluster.node(name).close());
  }

  /** Calls `act` for each disk, in a random order and with random pauses. */
  async each(disks: readonly number[], act: (disk: number) => Promise<void>): Promise<void> {
    const spacingMs = this.pick(SPACINGS_MS);
    const waiting = new Set(disks);
    const acts = [];
    while (waiting.size > 0) {
      const disk = this.pick(waiting);
      waiting.delete(disk);
      acts.push(act(disk));
      if (spacingMs > 0) await this.cluster.sleep(spacingMs * this.cluster.random());
    }
    await Promise.all(acts);
  }

  async login(store = this.pick(this.serving.values())): Promise<string> {
    const id = `user ${++this.#count}`;
    await store.set(id, { id });
    this.#users.set(id, true);
    return id;
  }

  async logout(id: string, store = this.pick(this.serving.values())): Promise<void> {
    this.#users.delete(id);
    await store.destroy(id);
    this.#users.set(id, false);
  }

  /** Logs users in and out, also the oldest ones, until `work` is done or no instance serves. */
  async during(work: Promise<void>): Promise<void> {
    const state = { isOver: false };
    const done = work.finally(() => (state.isOver = true));
    const calls = [];
    for (let pauseMs = 2; !state.isOver && this.serving.size > 0; pauseMs *= 1.4) {
      const [id] = [...this.#users].find(([, isIn]) => isIn) ?? [];
      const isLogout = id !== undefined && this.cluster.random() < 0.5;
      calls.push((isLogout ? this.logout(id) : this.login()).catch(() => {}));
      await this.cluster.sleep(Math.min(pauseMs, 1000));
    }
    await Promise.all([done, ...calls]);
  }

  /** Reads the sessions that have changed last. */
  async check(store: Sessions, count = Infinity): Promise<void> {
    const read = async ([id, isIn]: [string, boolean]): Promise<void> => {
      const isKnown = (await store.get(id)) !== null;
      if (isKnown !== isIn && this.#users.get(id) === isIn) this.wrong.push(`${id}: ${isKnown}`);
    };
    await Promise.all([...this.#users].slice(-count).map(read));
  }

  async checkAll(): Promise<void> {
    await Promise.all(Array.from(this.serving.values(), (store) => this.check(store)));
  }

  /** Fails the test if the work needs an operator. */
  async soon(work: Promise<unknown>): Promise<void> {
    let isDone = false;
    const done = work.finally(() => (isDone = true));
    await Promise.all([done, this.cluster.until(() => isDone, { within: "90s" })]);
  }
}

function withSite(size: number, seed: number, story: (site: Site) => Promise<void>) {
  const site = new Site(seed);
  return site.cluster.run(async () => {
    await Promise.all(Array.from({ length: size }, (_, disk) => site.start(disk)));
    await story(site);
    expect(site.wrong).toEqual([]);
    expect(site.troubles.filter((one) => one.startsWith("ERR_MEMORY_LOST"))).toEqual([]);
  });
}

test.each(seeds(4, 40, [830_007, 840_067]))(
  "logins and logouts hold when all instances restart, seed %i",
  (seed) => {
    const size = SIZES[seed % SIZES.length]!;
    return withSite(size, seed, async (site) => {
      const { cluster } = site;
      const disks = Array.from({ length: size }, (_, disk) => disk);
      const logins = site.pick([5, 5, MANY]);
      await Promise.all(Array.from({ length: logins }, () => site.login()));
      for (let round = 0; round < 3; round++) {
        await cluster.sleep(site.pick([0, 1000, 7000]));
        if (disks.length > 1 && cluster.random() < 0.25) {
          const [gone] = disks.splice(disks.indexOf(site.pick(disks)), 1);
          await site.during(site.end(gone!, "close"));
        }
        const ways = site.pick([["close"], ["close"], ["kill"], ["close", "kill"]] as const);
        site.troubles.length = 0;
        await site.during(site.each(disks, (disk) => site.end(disk, site.pick(ways))));
        if (ways.join() === "close") expect(site.troubles).toEqual([]);
        await cluster.sleep(site.pick([100, 5000]));
        const [isRenamed, diskMs] = [site.pick([false, true]), site.pick([1, 1, 10])];
        await site.soon(site.each(disks, (disk) => site.start(disk, isRenamed, diskMs)));
        await site.checkAll();
        expect(site.troubles.filter((one) => one.startsWith("ERR_MEMORY_LOST"))).toEqual([]);
      }
    });
  },
);

test("an instance that others have outlived waits for them, and names them", () =>
  withSite(3, 1, async (site) => {
    const { cluster } = site;
    const id = await site.login();
    await site.end(0, "close");
    await site.logout(id);
    await Promise.all([site.end(1, "close"), site.end(2, "close")]);
    const first = site.start(0);
    await cluster.sleep("1m");
    expect(site.serving.size).toBe(0);
    expect(site.troubles.join()).toMatch(new RegExp(`ERR_HALTED.*${site.nameOf(1)}`, "u"));
    await site.soon(Promise.all([first, site.start(2), site.start(1)]));
  }));

test.each([
  ["has a slow disk", 300, 0],
  ["is paused for 3 s", 1, 3000],
  ["is paused until the voter has exited", 1, 9000],
])("the only voter closes while a restarted replica %s", (_, diskMs, pauseMs) =>
  withSite(2, 1, async (site) => {
    const { cluster } = site;
    await Promise.all(Array.from({ length: MANY }, () => site.login()));
    await cluster.sleep("7s");
    await site.end(1, "close");
    await site.soon(site.start(1, false, diskMs));
    if (pauseMs > 0) cluster.pause(site.nameOf(1), pauseMs);
    await site.end(0, "close");
    await cluster.sleep("10s");
    const [id] = await Promise.allSettled([site.login()]);
    // Without the voter's disk, the replica may serve only if it has become the successor.
    expect(id.status).toBe(pauseMs > 8000 ? "rejected" : "fulfilled");
    await site.end(1, "kill");

    const first = site.start(0);
    await cluster.sleep("10s");
    await site.soon(Promise.all([first, site.start(1)]));
    await site.checkAll();
  }),
);

test("the older of two instances closes while the other is paused during a login", () =>
  withSite(1, 1, async (site) => {
    await site.start(1);
    await site.cluster.sleep("1s");
    site.cluster.pause(site.nameOf(1), "5s");
    await site.login(site.serving.get(0));
    await site.end(0, "close");
    await site.cluster.sleep("10s");
    await site.login();
    await site.checkAll();
  }));

test.each([0, 50, 100])("the only instance closes %i ms after a distant one has restarted", (ms) =>
  withSite(2, 1, async (site) => {
    site.cluster.links.setLatency([5, 60]);
    await site.end(1, "close");
    await site.logout(await site.login());
    await site.login();
    await site.cluster.sleep("5s");
    const started = site.start(1);
    await site.cluster.sleep(ms);
    await site.end(0, "close");
    await site.soon(started);
    expect(site.troubles).toEqual([]);
  }),
);

test("an operator can release an outdated instance, and the loss is reported", async () => {
  const site = new Site(1);
  await site.cluster.run(async () => {
    await Promise.all([site.start(0), site.start(1)]);
    await site.login();
    for (const disk of [0, 1]) await site.end(disk, "close");
    const started = site.start(0);
    await site.cluster.sleep("20s");
    await site.cluster.node(site.nameOf(0)).forceLeave(site.nameOf(1));
    await site.soon(started);
  });
  expect(site.wrong).toEqual([]);
  expect(site.troubles.join()).toContain("ERR_MEMORY_LOST");
});

test.each([0, 1])("two instances close together soon after a crash of number %i", (crashed) =>
  withSite(2, 1, async (site) => {
    await site.login();
    await site.end(crashed, "kill");
    await site.start(crashed);
    await site.login();
    site.troubles.length = 0;
    await Promise.all([site.end(0, "close"), site.end(1, "close")]);
    expect(site.troubles).toEqual([]);
    await site.soon(Promise.all([site.start(0), site.start(1)]));
  }),
);

test.each([0, 1, 2])("all instances serve while disk %i of three is full", (full) =>
  withSite(3, 1, async (site) => {
    const { cluster } = site;
    cluster.disk(site.nameOf(full)).isFull = true;
    for (let i = 0; i < 3; i++) {
      for (const store of site.serving.values()) await site.logout(await site.login(store), store);
      await site.login();
      await cluster.sleep("10s");
    }
    expect(site.troubles.join()).toContain("cannot be written (ENOSPC");
    for (const disk of [0, 1, 2]) await site.end(disk, "kill");
    await site.soon(Promise.all([0, 1, 2].map((disk) => site.start(disk))));
    await site.checkAll();
  }),
);

test.each([1, 3])("with %i disks that are all full, a logout fails until there is room", (size) =>
  withSite(size, 1, async (site) => {
    const disks = [...site.serving.keys()];
    const id = await site.login();
    for (const disk of disks) site.cluster.disk(site.nameOf(disk)).isFull = true;
    await expect(site.logout(id)).rejects.toThrow("cannot confirm the session");
    await site.cluster.sleep("1m");
    await expect(site.logout(id)).rejects.toThrow("cannot confirm the session");
    expect(site.troubles.join()).toContain("waits for its disk");
    expect(site.troubles.join()).toContain("cannot be written (ENOSPC");
    site.cluster.calm();
    await site.cluster.sleep("3s");
    await site.logout(id);
    for (const disk of disks) await site.end(disk, "kill");
    await site.soon(Promise.all(disks.map((disk) => site.start(disk))));
  }),
);

test.each([1, 3])("votes that %i instances cannot read at their start are not replaced", (size) =>
  withSite(size, 1, async (site) => {
    const { cluster } = site;
    const disks = [...site.serving.keys()];
    const id = await site.login();
    await cluster.sleep("1s");
    await site.logout(id);
    for (const disk of disks) await site.end(disk, "kill");
    for (const disk of disks) cluster.disk(site.nameOf(disk)).isDenied = true;
    const started = Promise.all(disks.map((disk) => site.start(disk)));
    await cluster.sleep("30s");
    expect(site.serving.size).toBe(0);
    cluster.calm();
    await site.soon(started);
  }),
);

test.each([0, 1, 2])("all instances start again while disk %i of three is full", (full) =>
  withSite(3, 1, async (site) => {
    const disks = [0, 1, 2];
    await site.logout(await site.login());
    await site.login();
    for (const disk of disks) await site.end(disk, "kill");
    site.cluster.disk(site.nameOf(full)).isFull = true;
    await site.soon(Promise.all(disks.map((disk) => site.start(disk))));
    await site.login(site.serving.get(full));
    await site.checkAll();
  }),
);
