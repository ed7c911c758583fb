/**
 * One instance of the campaign's application, with default options (except for the plan's policy) and the global timers, as a user would write it.
 * With a database, its map is durable and it draws numbers. It records what it does and sees in the history.
 *
 * Virtual timers: the application runs on a simulated machine.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { promisify } from "node:util";
import type { SessionData } from "express-session";
import type { HearsayNode, Presence, ReplicatedMap, RingPolicy, SingleRun, Topic } from "hearsay";
import cron from "node-cron";
import { createExpressSessionStore } from "../../entry/express-session.ts";
import type { ExpressSessionStore } from "../../entry/express-session.ts";
import { createCoordinator } from "../../entry/node-cron.ts";
import { DELETED } from "./history.ts";
import type {
  Addition,
  Call,
  FinalState,
  History,
  Life,
  SessionCall,
  Tick,
  Write,
} from "./history.ts";

/** The first instance loads so many keys, so that a copy is more than the latest writes. */
const LOADED_KEYS = 30;
const REQUEST_EVERY_MS = 1500;
/** After this time, an instance serves without its session store, so that the other checkers still get a history. */
const STORE_WAIT_MS = 15_000;
const CATCH_UP_MS = 120_000;
const COPIES = [0, 0, 1, "all"] as const;

const ignore = (): void => {};
const SILENT = { info: ignore, warn: ignore, error: ignore, debug: ignore };
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const pick = <T>(items: readonly T[]) => items[Math.floor(Math.random() * items.length)];

export class Application {
  readonly life: Life;
  readonly #node: HearsayNode;
  readonly #history: History;
  readonly #now: () => number;
  readonly #map: ReplicatedMap<number>;
  readonly #numbers: ReplicatedMap<number> | undefined;
  readonly #topic: Topic<number>;
  readonly #room: Presence;
  readonly #store: ExpressSessionStore;
  /** Calls from the test run on this machine, with its clock. */
  readonly #onMachine = AsyncLocalStorage.snapshot();
  #task: ReturnType<typeof cron.schedule> | undefined;
  #guest: { untrack(): void } | undefined;
  #traffic: NodeJS.Timeout | undefined;
  #count = 0;

  constructor(node: HearsayNode, life: Life, history: History, now: () => number) {
    this.life = life;
    this.#node = node;
    this.#history = history;
    this.#now = now;
    node.on("trouble", ({ error: { code, message } }) => {
      life.troubles.push({ code, message, at: now() });
    });
    const durable = history.hasDatabase;
    this.#map = node.map("data", { durable });
    this.#numbers = durable ? node.map("numbers", { durable }) : undefined;
    this.#topic = node.topic("news");
    this.#room = node.presence("lobby");
    this.#store = createExpressSessionStore(node);
  }

  /** Resolves when the instance serves. */
  async start(): Promise<void> {
    this.#subscribe();
    this.#runJob();
    this.#scheduleTask();
    this.#node.onClose("server", () => {
      // The last request before the shutdown.
      if (this.#traffic !== undefined) this.#serve();
      this.stop();
    });
    await Promise.all([this.#openMap(), this.#enterRoom(), this.#numbers?.ready()]);
    await Promise.race([this.#store.ready(), sleep(STORE_WAIT_MS)]);
    if (!this.life.survives) return;
    if (this.#history.lives[0] === this.life) {
      for (let i = 0; i < LOADED_KEYS; i++) this.#write(this.#newName(), 1, 0);
    }
    this.#startTraffic();
  }

  /** Bugs hide where members come and go, and every request costs time, so most requests are sent at those moments. */
  #startTraffic(): void {
    const maybeServe = (): void => {
      const serving = this.#history.lives.filter((life) => life.serves(this.#now())).length;
      if (this.#traffic !== undefined && Math.random() * serving < 1) this.#serve();
    };
    this.#traffic = setInterval(maybeServe, REQUEST_EVERY_MS * (0.5 + Math.random()));
    for (const type of ["join", "leave", "fail"] as const) {
      this.#node.on(type, () => void setTimeout(maybeServe, 200 * Math.random() ** 3));
    }
    this.#serve();
  }

  /** Ends the traffic and the scheduled task. */
  stop(): void {
    clearInterval(this.#traffic);
    this.#traffic = undefined;
    void this.#task?.destroy();
    this.#task = undefined;
  }

  /** Reads the sessions with these ids, and then everything else. */
  async finalState(ids: readonly string[]): Promise<FinalState> {
    const reads = this.#onMachine(() => ids.map((id) => this.#callStore("read", id)));
    const calls = await Promise.all(reads);
    const addition = await this.#onMachine(() => this.#drawNumber());
    return {
      life: this.life,
      at: this.#now(),
      additionError: addition?.error,
      map: new Map(this.#map),
      present: this.#present,
      sessionError: calls.find(({ error }) => error !== undefined)?.error,
    };
  }

  get #policy(): { policy?: RingPolicy } {
    const { policy } = this.#history.plan;
    return policy === undefined ? {} : { policy };
  }

  get #present(): string[] {
    return this.#room.list().map(({ key }) => key);
  }

  /** The simulator settles the promises of a killed process, which a real process would never see. */
  get #isAlive(): boolean {
    return this.life.process.exitedAt === Infinity;
  }

  async #openMap(): Promise<void> {
    this.#map.watch(({ key }) => this.#saw(key));
    await this.#map.ready();
    for (const key of this.#map.keys()) this.#saw(key);
    this.life.mapReadyAt = this.#now();
  }

  #saw(key: string): void {
    const version = this.#map.get(key) ?? DELETED;
    const seen = this.life.versions.get(key) ?? [];
    if (seen.at(-1)?.version !== version) seen.push({ version, at: this.#now() });
    this.life.versions.set(key, seen);
  }

  async #enterRoom(): Promise<void> {
    this.#room.track(this.life.name, {});
    this.life.tracked = [this.life.name];
    await this.#room.ready();
    this.life.firstPresent = this.#present;
    this.life.presenceReadyAt = this.#now();
  }

  #subscribe(): void {
    const { received, missed } = this.life;
    this.#topic.subscribe(
      ({ origin, value }) =>
        void (received.get(origin)?.push(value) ?? received.set(origin, [value])),
      {
        onMissed: ({ origin, count }) => void missed.set(origin, (missed.get(origin) ?? 0) + count),
      },
    );
    this.#watch(this.#topic.ready().then(() => (this.life.topicReadyAt = this.#now())));
  }

  #runJob(): void {
    const work = async ({ signal, token }: SingleRun): Promise<void> => {
      const run = { by: this.life, token, from: this.#now(), to: Infinity };
      this.#history.jobRuns.push(run);
      if (!signal.aborted) await new Promise((end) => signal.addEventListener("abort", end));
      await sleep(50);
      run.to = this.#now();
    };
    this.#node.single("worker", work, this.#policy);
  }

  #scheduleTask(): void {
    const coordinator = createCoordinator(this.#node, this.#policy);
    const ticks = new Map<string, Tick>();
    const shouldRun = async (slot: string, ttlMs: number): Promise<boolean> => {
      const tick: Tick = { by: this.life, slot, askedAt: this.#now() };
      ticks.set(slot, tick);
      this.#history.ticks.push(tick);
      try {
        return (await coordinator.shouldRun(slot, ttlMs)) && this.#isAlive;
      } finally {
        if (this.#isAlive) tick.answeredAt = this.#now();
      }
    };
    const run = ({ date }: { date: Date }): void => {
      ticks.get(`report:${date.toISOString()}`)!.ranAt = this.#now();
    };
    const options = { name: "report", distributed: true, logger: SILENT };
    this.#task = cron.schedule("*/3 * * * * *", run, { ...options, runCoordinator: { shouldRun } });
    if (!this.#history.hasDatabase) return;
    // Each instance asks for the current period's tick when it starts, so old and new instances ask for the same tick.
    const slot = `catch-up ${Math.floor(Date.now() / CATCH_UP_MS)}`;
    const catchUp = (isChosen: boolean): void => {
      if (isChosen) ticks.get(slot)!.ranAt = this.#now();
    };
    this.#watch(shouldRun(slot, CATCH_UP_MS).then(catchUp));
  }

  /** One request, which uses every feature. */
  #serve(): void {
    this.#changeMap();
    this.#watch(this.#topic.publish(this.life.published.push(this.#now()) - 1));
    this.#changeGuest();
    this.#useSession();
    void this.#drawNumber();
  }

  #changeMap(): void {
    const { writes, latest } = this.#history;
    const copies = this.#history.hasDatabase ? 0 : pick(COPIES)!;
    const key = pick(writes)?.key;
    const version = key === undefined ? undefined : this.#map.get(key);
    // Only a replica with the latest version changes a key, so that no two writes conflict.
    if (key === undefined || version !== latest.get(key)!.version || Math.random() < 0.3) {
      this.#write(this.#newName(), 1, copies);
    } else this.#write(key, Math.random() < 0.5 ? DELETED : version + 1, copies);
  }

  #write(key: string, version: number, copies: Write["copies"]): void {
    const write: Write = { by: this.life, key, version, copies, calledAt: this.#now() };
    this.#history.writes.push(write);
    this.#history.latest.set(key, write);
    const options = this.#history.hasDatabase ? {} : { copies };
    const written =
      version === DELETED ? this.#map.delete(key, options) : this.#map.set(key, version, options);
    const confirm = (): void => {
      if (this.#isAlive) write.confirmedAt = this.#now();
    };
    if (this.#history.hasDatabase) void this.#record(write, written.then(confirm));
    // An instance that is alone cannot get a copy, and says so.
    else this.#watch(written.then(confirm), copies === 1 ? "ERR_TIMEOUT" : undefined);
  }

  async #drawNumber(): Promise<Addition | undefined> {
    if (this.#numbers === undefined) return undefined;
    const addition: Addition = { by: this.life, calledAt: this.#now() };
    this.#history.additions.push(addition);
    await this.#record(
      addition,
      this.#numbers.add("invoice").then((number) => (addition.number = number)),
    );
    return addition;
  }

  async #record(call: Call, result: Promise<unknown>): Promise<void> {
    await result.catch((error: { mayHaveRun?: boolean }) => {
      call.error = String(error);
      if (this.#isAlive) call.mayHaveRun = error.mayHaveRun;
    });
    if (this.#isAlive) call.returnedAt = this.#now();
  }

  #changeGuest(): void {
    const key = this.#newName();
    this.#guest?.untrack();
    this.#guest = this.#room.track(key, {});
    this.life.tracked = [this.life.name, key];
  }

  #useSession(): void {
    const known = pick(this.#history.sessionCalls);
    const action = pick(["login", "logout", "read", "read"] as const)!;
    if (action === "login" || known?.returnedAt === undefined) {
      void this.#callStore("login", this.#newName());
    } else void this.#callStore(action, known.id);
  }

  async #callStore(action: SessionCall["action"], id: string): Promise<SessionCall> {
    const store = this.#store;
    const call: SessionCall = { by: this.life, action, id, calledAt: this.#now() };
    this.#history.sessionCalls.push(call);
    try {
      if (action === "read") call.isFound = Boolean(await promisify(store.get.bind(store))(id));
      else if (action === "logout") await promisify(store.destroy.bind(store))(id);
      else await promisify(store.set.bind(store))(id, { cookie: {} } as SessionData);
    } catch (error) {
      call.error = String(error);
    }
    if (this.#isAlive) call.returnedAt = this.#now();
    call.callsBeforeReturn = this.#history.sessionCalls.length;
    return call;
  }

  #watch(call: Promise<unknown>, expectedCode?: string): void {
    call.catch((error: Error & { code?: string }) => {
      if (expectedCode !== undefined && error.code === expectedCode) return;
      this.#history.errors.push({ by: this.life, message: String(error), at: this.#now() });
    });
  }

  #newName(): string {
    return `${this.life.name}/${this.#count++}`;
  }
}
