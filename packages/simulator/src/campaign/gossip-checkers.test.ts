/**
 * Each checker of the gossip campaign fails on a hand-made history, and accepts what the contract allows.
 * @see docs/campaigns.md
 */
import { expect, test } from "vitest";
import { checkGossip } from "../test/gossip-campaign/checkers.ts";
import type { GossipChecker } from "../test/gossip-campaign/checkers.ts";
import { needsSeed } from "../test/gossip-campaign/faults.ts";
import { GossipHistory } from "../test/gossip-campaign/history.ts";
import type { Fault, LossReport, Run, SeenCall, SeenMap } from "../test/gossip-campaign/history.ts";
import { planGossip } from "../test/gossip-campaign/plan.ts";
import type { GossipPlan } from "../test/gossip-campaign/plan.ts";
import type { LineTransfer } from "../test/line-transfer.ts";

/** A job publishes three messages after 100 s, and closes. `a`, `b` and the newcomer `c` receive them. `a` and `b` are the seeds. */
class Scene extends GossipHistory {
  readonly a = this.start("a", 0);
  readonly b = this.start("b", 0);
  readonly job = Object.assign(this.start("job", 99_000), { closeMs: 104_000, exitMs: 105_000 });
  readonly c = this.start("c", 200_000);

  constructor(setup: Partial<GossipPlan>) {
    super({ ...planGossip(1), options: {}, latencyMs: [1, 10], usesMaps: false, ...setup });
    for (const id of [0, 1, 2]) {
      const atMs = 100_000 + 2000 * id;
      const call: SeenCall = { method: "publish", calledMs: atMs, settledMs: atMs };
      this.job.calls.push(call);
      this.publications.push({ id, publisher: this.job, bytes: 16, call });
      for (const run of this.runs) run.receipts.push({ id, atMs, origin: "job", bytes: 16 });
    }
  }

  start(name: string, startMs: number): Run {
    const listedMs = name === "a" || name === "b" ? startMs : Infinity;
    const times = {
      startMs,
      listedMs,
      silentMs: Infinity,
      readyMs: startMs + 10,
      closeMs: Infinity,
      exitMs: Infinity,
    };
    const seen = {
      calls: [],
      receipts: [],
      reports: [],
      troubles: [],
      silentSeeds: [],
      wasKilled: false,
    };
    const run = { name, wantsHistory: true, topics: ["news"], ...times, ...seen };
    this.runs.push(run);
    return run;
  }

  /** Makes the runs lack the last two messages. */
  lose(...runs: Run[]): this {
    for (const run of runs) run.receipts.length = 1;
    return this;
  }

  /** The job publishes its messages at once. */
  burst(): this {
    for (const { call } of this.publications)
      Object.assign(call, { calledMs: 104_000, settledMs: 104_000 });
    return this;
  }

  vanish(): this {
    return this.lose(this.a, this.b, this.c);
  }

  report(run: Run, count: number, more: Partial<LossReport> = {}): this {
    run.reports.push({
      atMs: 300_000,
      topic: "news",
      origin: "job",
      count,
      uncertain: false,
      ...more,
    });
    return this;
  }

  fault(kind: Fault["kind"], fromMs: number, toMs: number, ...side: Run[]): this {
    this.faults.push({ kind, fromMs, toMs, side: new Set(side) });
    return this;
  }

  pause(run: Run, fromMs: number, toMs: number): this {
    this.faults.push({ kind: "pause", fromMs, toMs, side: new Set([run]) });
    return this;
  }

  exit(run: Run, exitMs: number): this {
    Object.assign(run, { closeMs: exitMs, exitMs });
    return this;
  }

  kill(run: Run, exitMs: number): this {
    Object.assign(run, { exitMs, wasKilled: true });
    return this.fault("kill", exitMs, exitMs);
  }

  trouble(run: Run, code: string | undefined, atMs = 105_000, message = ""): this {
    run.troubles.push({ atMs, code, message });
    return this;
  }

  reject(code: string): this {
    const error = { atMs: 103_000, code, message: "" };
    const call: SeenCall = { method: "publish", calledMs: 0, settledMs: error.atMs, error };
    this.job.calls.push(call);
    this.publications.push({ id: 3, publisher: this.job, bytes: 16, call });
    return this;
  }

  /** Writes the key "k", a second after the previous write. A life of 0 is a deletion. */
  write(writer: Run, lifeMs = Infinity): this {
    const id = this.writes.length;
    const atMs = 100_000 + 1000 * id;
    const call: SeenCall = {
      method: lifeMs > 0 ? "set" : "delete",
      calledMs: atMs,
      settledMs: atMs,
    };
    this.writes.push({ id, writer, map: "m", key: "k", lifeMs, call });
    return this;
  }

  /** The run reads the value of a write in the end. */
  read(run: Run, id: number | undefined, more: Partial<SeenMap> = {}): this {
    const ready: SeenCall = { method: "map.ready", calledMs: run.startMs, settledMs: run.readyMs };
    const atEnd = new Map([["k", id]]);
    const seenMs = this.writes[id ?? 0]?.call.calledMs ?? 0;
    this.maps.push({ run, name: "m", ready, changes: [["k", id, seenMs]], atEnd, ...more });
    this.readMs = 300_000;
    return this;
  }

  /** The last write has waited for copies. */
  copies(count: number, code?: string): this {
    const write = this.writes.at(-1)!;
    const call: SeenCall = { ...write.call, method: "copies" };
    if (code !== undefined) call.error = { atMs: call.settledMs, code, message: "" };
    write.writer.calls.push(call);
    Object.assign(write, { copies: { count, call } });
    return this;
  }

  step(atMs: number, byMs = -600_000, machine = "a"): this {
    this.clockSteps.push({ machine, atMs, byMs });
    return this;
  }

  /** `c` is ready without a write of `a`, during a partition that has these runs on one side. */
  emptyInPartition(...side: Run[]): this {
    return this.write(this.a)
      .read(this.c, 0, { atReady: new Map() })
      .fault("partition", 150_000, 250_000, ...side);
  }

  newSeed(): Run {
    return Object.assign(this.start("seed", 190_000), { listedMs: 190_000, wantsHistory: false });
  }

  /** `a` is the last node, the address of `b` is silent, and `publish()` reports a timeout. */
  stall(): this {
    this.b.silentMs = this.b.exitMs;
    return this.exit(this.c, 300_000).trouble(this.a, "ERR_TIMEOUT", 500_000);
  }

  /** `a` publishes at 150 s, when no node starts or exits. `b` receives the message after this time. */
  deliver(tookMs: number, bytes = 16): this {
    const call: SeenCall = { method: "publish", calledMs: 150_000, settledMs: 150_000 };
    this.publications.push({ id: 3, publisher: this.a, bytes, call });
    for (const run of [this.a, this.b, this.c])
      run.receipts.push({ id: 3, atMs: 150_000 + tookMs, origin: "a", bytes });
    return this;
  }

  /** The same for a write. */
  replicate(tookMs: number): this {
    Object.assign(this.write(this.a).writes[0]!.call, { calledMs: 150_000, settledMs: 150_000 });
    return this.read(this.b, 0, { changes: [["k", 0, 150_000 + tookMs]] });
  }

  /** `a` has this count of silent seeds. */
  scrape(count: number, atMs = 500_000): this {
    this.a.silentSeeds.push({ atMs, count });
    return this;
  }

  /** The address of `b` is silent from its exit. */
  silence(): this {
    this.b.silentMs = this.b.exitMs;
    return this;
  }

  /** `a` closes as the last node, 100 s after `b`, and reports a timeout. */
  lastTimesOut(): this {
    this.exit(this.b, 300_000).exit(this.c, 300_000);
    Object.assign(this.a, { closeMs: 400_000, exitMs: 408_000 });
    return this.trouble(this.a, "ERR_TIMEOUT", 408_000);
  }

  /** The last two messages reached only `b`, which crashes after the job's exit. */
  crashWithCopy(atMs: number): this {
    return this.lose(this.a, this.c).kill(this.b, atMs);
  }

  /** `c` is ready without a write of `a`, and reports this map as partial. */
  reportPartial(map: string, atMs: number, ...side: Run[]): this {
    return this.emptyInPartition(...side).trouble(this.c, "ERR_SEPARATED", atMs, `"${map}" may be`);
  }

  aggregate(wrong: object): void {
    for (const [i, run] of this.survivors.entries())
      run.aggregate = { value: i + 1, count: 3, mean: 2, max: 3, ...wrong };
  }

  /** A node that starts after the first message, and receives none. */
  latecomer(): Run {
    return this.start("d", 101_000);
  }

  /** Discovery lists the seeds only from `listedMs`, and the job is ready after 5 s. */
  listLate(listedMs: number): this {
    for (const seed of [this.a, this.b]) Object.assign(seed, { listedMs });
    this.job.readyMs = 104_000;
    return this;
  }
}

const TINY_QUEUE = { options: { plumtree: { maxMissing: 1 } } };
const SMALL_LOG = { options: { repair: { maxCount: 2 } } };
const FEW_ORIGINS = { options: { repair: { maxOrigins: 0 } } };
const NODE = { api: "createNode" } as const;
const MAPS = { usesMaps: true };
const TREE = { options: { protocol: "plumtree" } } as const;
const LISTED = { discovery: { pageSize: 50, lagMs: 30_000 } };
const UNCERTAIN = { origin: "", uncertain: true };

type Case = [GossipChecker | "nothing", string, (scene: Scene) => unknown, Partial<GossipPlan>?];

test.each<Case>([
  ["nothing", "a complete delivery", () => {}],
  ["nothing", "a job whose list stays empty", (s) => s.listLate(106_000).vanish(), LISTED],
  ["vanished", "a job whose list gains a node", (s) => s.listLate(103_000).vanish(), LISTED],
  ["repeated", "a duplicate", ({ a }) => a.receipts.push(...a.receipts)],
  [
    "altered",
    "another origin",
    ({ a }) => (a.receipts[0] = { id: 0, atMs: 100_000, origin: "b", bytes: 16 }),
  ],
  [
    "altered",
    "other contents",
    ({ a }) => (a.receipts[0] = { id: 0, atMs: 100_000, origin: "job", bytes: -1 }),
  ],
  [
    "reordered",
    "a reversal at createNode",
    ({ a }) => a.receipts.unshift(...a.receipts.splice(1)),
    NODE,
  ],
  ["lost", "a silent loss", (s) => s.lose(s.a)],
  ["lost", "a silent loss at createNode", (s) => s.lose(s.a), NODE],
  ["lost", "a low count", (s) => s.lose(s.a).report(s.a, 1), SMALL_LOG],
  ["nothing", "an exact count", (s) => s.lose(s.a).report(s.a, 2), SMALL_LOG],
  [
    "lost",
    "a report on only one topic",
    (s) => s.lose(Object.assign(s.a, { topics: ["news", "idle"] })).report(s.a, 2),
    SMALL_LOG,
  ],
  [
    "nothing",
    "a low count of a gap across the start",
    (s) => s.report(s.latecomer(), 1),
    SMALL_LOG,
  ],
  ["lost", "no count of a gap across the start", (s) => s.latecomer(), SMALL_LOG],
  [
    "lost",
    "a low count of a gap after the start",
    (s) => {
      const run = s.latecomer();
      run.receipts.push({ id: 0, atMs: 100_000, origin: "job", bytes: 16 });
      s.report(run, 1);
    },
    SMALL_LOG,
  ],
  [
    "nothing",
    "a possible loss after a long partition",
    (s) => s.lose(s.a).report(s.a, 1, UNCERTAIN).fault("partition", 90_000, 120_000),
    FEW_ORIGINS,
  ],
  [
    "lost",
    "a loss after the report of a possible loss",
    (s) =>
      s
        .lose(s.a)
        .report(s.a, 1, { ...UNCERTAIN, atMs: 40_000 })
        .fault("pause", 0, 30_000),
    FEW_ORIGINS,
  ],
  ["vanished", "a loss after a clean close", (s) => s.vanish()],
  ["vanished", "a loss long before a kill", (s) => s.vanish().kill(s.b, 150_000)],
  ["vanished", "a loss with a paused peer", (s) => s.vanish().pause(s.a, 90_000, 190_000)],
  [
    "vanished",
    "a loss with a peer that was paused only after the messages",
    (s) => s.vanish().pause(s.a, 104_500, 190_000).exit(s.b, 170_000),
  ],
  [
    "nothing",
    "a loss if all peers that were not paused have exited",
    (s) => s.vanish().pause(s.a, 90_000, 190_000).exit(s.b, 170_000),
  ],
  [
    "vanished",
    "a loss if the only peer starts before close()",
    (s) => s.vanish().exit(s.a, 99_500).exit(s.b, 99_500).start("d", 103_900),
    SMALL_LOG,
  ],
  [
    "nothing",
    "a loss if the only peer starts during close()",
    (s) =>
      s.write(s.job).exit(s.a, 99_500).exit(s.b, 99_500).read(s.start("d", 104_100), undefined),
    SMALL_LOG,
  ],
  [
    "nothing",
    "a loss if the last peer exits during close(), before its successor is ready",
    (s) =>
      s.write(s.job).exit(s.a, 99_500).exit(s.b, 104_500).read(s.start("d", 104_600), undefined),
    SMALL_LOG,
  ],
  [
    "vanished",
    "a loss if the successor is ready earlier",
    (s) => s.vanish().exit(s.a, 99_500).exit(s.b, 104_500).start("d", 103_900),
    SMALL_LOG,
  ],
  ["nothing", "a loss with a killed peer that had the copy", (s) => s.crashWithCopy(106_000)],
  ["vanished", "a loss with a killed peer that had no copy", (s) => s.vanish().kill(s.b, 106_000)],
  ["vanished", "a loss with a peer that had time to spread it", (s) => s.crashWithCopy(110_000)],
  ["nothing", "the same after an overflow", (s) => s.burst().crashWithCopy(110_000), TINY_QUEUE],
  ["vanished", "the same after repair", (s) => s.burst().crashWithCopy(130_000), TINY_QUEUE],
  [
    "nothing",
    "a loss with a closing peer that was killed",
    (s) => {
      s.vanish().kill(s.b, 106_000).b.closeMs = 101_000;
    },
  ],
  [
    "vanished",
    "a loss with a crash behind a partition",
    (s) => s.vanish().kill(s.latecomer(), 106_000).fault("partition", 0, 110_000, s.a, s.job),
    SMALL_LOG,
  ],
  [
    "writeVanished",
    "a lost write that a killed peer never saw",
    (s) => s.write(s.job).read(s.a, undefined).read(s.b, undefined).kill(s.b, 106_000),
  ],
  [
    "nothing",
    "a lost write that a killed peer may have relayed",
    (s) => s.write(s.job).read(s.a, undefined).kill(s.b, 106_000),
  ],
  [
    "vanished",
    "a loss beside a restarted seed that has not joined yet",
    (s) => {
      const seed = Object.assign(s.start("a", 100_000), { listedMs: 100_000, readyMs: 110_000 });
      s.vanish().exit(s.a, 99_500).exit(s.b, 99_500).fault("partition", 100_000, 106_000, seed);
    },
    SMALL_LOG,
  ],
  [
    "nothing",
    "a loss that close() reported during a fault",
    (s) => s.vanish().trouble(s.job, "ERR_TIMEOUT").fault("loss", 90_000, 110_000),
  ],
  ["falseAlarm", "a report within the limits", (s) => s.lose(s.a).report(s.a, 2)],
  ["errors", "ERR_MISSED within the limits", (s) => s.trouble(s.a, "ERR_MISSED")],
  ["falseAlarm", "a high count", (s) => s.lose(s.a).report(s.a, 3), SMALL_LOG],
  ["falseAlarm", "a report about the history", (s) => s.lose(s.c).report(s.c, 2), SMALL_LOG],
  [
    "falseAlarm",
    "a report about the history after a step of a clock",
    (s) => s.lose(s.c).report(s.c, 2).step(0),
    SMALL_LOG,
  ],
  [
    "nothing",
    "the same from a node that started in a partition",
    (s) => s.lose(s.c).report(s.c, 2).fault("partition", 0, Infinity).step(0),
    SMALL_LOG,
  ],
  [
    "falseAlarm",
    "a possible loss after a short partition",
    (s) => s.report(s.a, 1, UNCERTAIN).fault("partition", 90_000, 110_000),
    FEW_ORIGINS,
  ],
  ["history", "an incomplete history", (s) => s.lose(s.c)],
  ["history", "an unwanted history", ({ c }) => Object.assign(c, { wantsHistory: false })],
  [
    "errors",
    "a pending call",
    ({ a }) => a.calls.push({ method: "ready", calledMs: 0, settledMs: Infinity }),
  ],
  ["errors", "an internal error", (s) => s.trouble(s.a, "ERR_INTERNAL")],
  ["errors", "an error without a code", (s) => s.trouble(s.a, undefined)],
  ["errors", "a timeout of close() without a fault", (s) => s.trouble(s.job, "ERR_TIMEOUT")],
  ["errors", "a full queue without a fault", (s) => s.reject("ERR_QUEUE_FULL")],
  [
    "nothing",
    "a full queue in a partition",
    (s) => s.reject("ERR_QUEUE_FULL").fault("partition", 0, 110_000),
  ],
  [
    "errors",
    "the delivery of a rejected message",
    (s) => {
      s.reject("ERR_QUEUE_FULL").fault("partition", 0, 110_000);
      s.a.receipts.push({ id: 3, atMs: 103_000, origin: "job", bytes: 16 });
    },
  ],
  ["nothing", "a later write that wins", (s) => s.write(s.a).write(s.b).read(s.a, 1).read(s.b, 1)],
  [
    "diverged",
    "a deletion on one node",
    (s) => s.write(s.a).write(s.job, 0).kill(s.job, 105_000).read(s.a, 0).read(s.b, undefined),
  ],
  [
    "nothing",
    "an expiry within the difference of two clocks",
    (s) => s.write(s.a, 190_000).read(s.a, 0).read(s.b, undefined).step(0, -20_000),
  ],
  ["invented", "a value without a write", (s) => s.read(s.a, 7)],
  ["stale", "an earlier write that wins", (s) => s.write(s.a).write(s.b).read(s.a, 0)],
  ["stale", "a deleted key that returns", (s) => s.write(s.a).write(s.b, 0).read(s.a, 0)],
  ["stale", "an old value after an expiry", (s) => s.write(s.a).write(s.b, 2000).read(s.a, 0)],
  ["stale", "an early expiry", (s) => s.write(s.a, 900_000).read(s.a, undefined)],
  ["expired", "a key that outlives its time", (s) => s.write(s.a, 2000).read(s.a, 0)],
  ["nothing", "an expiry", (s) => s.write(s.a, 2000).read(s.a, undefined)],
  ["watched", "a silent change", (s) => s.write(s.a).read(s.a, 0, { changes: [] })],
  ["writeVanished", "a write that close() loses", (s) => s.write(s.job).read(s.a, undefined)],
  ["readyEarly", "an empty first copy", (s) => s.write(s.a).read(s.c, 0, { atReady: new Map() })],
  [
    "errors",
    "a map that is never ready",
    ({ a }) => a.calls.push({ method: "map.ready", calledMs: 0, settledMs: Infinity }),
  ],
  ["errors", "a partial copy without a fault", (s) => s.trouble(s.a, "ERR_SEPARATED"), MAPS],
  ["errors", "a wrong clock without a step", (s) => s.trouble(s.a, "ERR_CLOCK"), MAPS],
  ["errors", "a full map", (s) => s.trouble(s.a, "ERR_QUEUE_FULL"), MAPS],
  ...["ERR_JOIN", "ERR_TIMEOUT", "ERR_INVALID", "ERR_STRANGER"].map((code): Case => [
    "errors",
    `${code} without a fault`,
    (s) => s.trouble(s.a, code),
  ]),
  [
    "errors",
    "a code that a partition does not explain",
    (s) => s.trouble(s.a, "ERR_INVALID").fault("partition", 0, 110_000),
  ],
  [
    "nothing",
    "ERR_JOIN in a partition",
    (s) => s.trouble(s.a, "ERR_JOIN").fault("partition", 0, 110_000, s.a),
  ],
  [
    "errors",
    "ERR_JOIN long after a partition",
    (s) => s.trouble(s.a, "ERR_JOIN").fault("partition", 0, 5000),
  ],
  [
    "errors",
    "a timeout of close() after a crash",
    (s) => s.kill(s.b, 103_000).trouble(s.job, "ERR_TIMEOUT"),
  ],
  [
    "vanished",
    "a loss with another report during close()",
    (s) => s.vanish().trouble(s.job, "ERR_JOIN").fault("loss", 90_000, 110_000),
  ],
  ["errors", "a wait for a silent peer that has closed", (s) => s.exit(s.b, 300_000).stall()],
  ["nothing", "a wait for a silent peer that has crashed", (s) => s.kill(s.b, 300_000).stall()],
  ["nothing", "a group that searches for a minute", (s) => (s.a.readyMs = s.b.readyMs = 60_000)],
  ["silentWait", "a group that searches for longer", (s) => (s.a.readyMs = s.b.readyMs = 130_000)],
  ["silentWait", "a long start without a report", ({ c }) => (c.readyMs = 240_000)],
  [
    "falseAlarm",
    "a report about the history if the clock stepped after the start",
    (s) => s.lose(s.c).report(s.c, 2).fault("partition", 0, Infinity).step(250_000),
    SMALL_LOG,
  ],
  [
    "expired",
    "a key that expired before a clock step",
    (s) => s.write(s.a, 2000).read(s.a, 0).step(110_000, -5000),
  ],
  [
    "expired",
    "a key that outlives a step which nodes ignore",
    (s) => s.write(s.a, 2000).read(s.a, 0).step(50_000).trouble(s.a, "ERR_CLOCK"),
  ],
  [
    "stale",
    "a wrong order after a step which nodes ignore",
    (s) => s.write(s.b).write(s.a).read(s.a, 0).step(50_000),
  ],
  [
    "nothing",
    "a wrong order after a small step",
    (s) => s.write(s.b).write(s.a).read(s.a, 0).step(50_000, -5000),
  ],
  [
    "expired",
    "a key that outlives its time by more than a small step",
    (s) => s.write(s.a, 2000).read(s.a, 0).step(50_000, -5000),
  ],
  [
    "expired",
    "a key that outlives a wrong clock and its correction",
    (s) => s.write(s.a, 2000).read(s.a, 0).step(50_000).step(60_000, 600_000),
  ],
  [
    "nothing",
    "a key that outlives its time because most clocks are behind",
    (s) => s.write(s.a, 2000).read(s.a, 0).step(50_000).step(50_000, -600_000, "b"),
  ],
  [
    "stale",
    "a key that one fast clock expires",
    (s) =>
      s
        .write(s.b, 500_000)
        .read(s.b, undefined)
        .step(150_000, 600_000)
        .trouble(s.a, "ERR_CLOCK", 150_000),
  ],
  [
    "diverged",
    "a key that stays expired after its clock is corrected",
    (s) =>
      s
        .write(s.a, 220_000)
        .read(s.a, undefined)
        .read(s.b, 0)
        .step(270_000, 55_000)
        .step(280_000, -55_000),
  ],
  [
    "silentClock",
    "a clock that is off by more than half a life",
    (s) => s.write(s.a, 30_000).step(0, 16_000),
  ],
  ["nothing", "a clock that is off by less", (s) => s.write(s.a, 30_000).step(0, 14_000)],
  [
    "nothing",
    "a reported clock",
    (s) => s.write(s.a, 30_000).step(0, 16_000).trouble(s.b, "ERR_CLOCK"),
  ],
  [
    "errors",
    "a report of a clock that is off by 4 s",
    (s) => s.step(0, 4000).trouble(s.a, "ERR_CLOCK"),
  ],
  ["readyEarly", "an empty copy on the side of a seed", (s) => s.emptyInPartition(s.b)],
  ["readyEarly", "an empty copy without any peer", (s) => s.emptyInPartition(s.c)],
  [
    "readyEarly",
    "an empty copy with a new seed out of reach",
    (s) => s.emptyInPartition(s.newSeed()),
  ],
  ["nothing", "an empty copy beside only a new seed", (s) => s.emptyInPartition(s.c, s.newSeed())],
  [
    "writeVanished",
    "a copy that close() loses after its writer has crashed",
    (s) =>
      s
        .write(s.job)
        .kill(s.job, 105_000)
        .exit(s.b, 150_000)
        .read(s.b, 0, { atClose: new Map([["k", 0]]) })
        .read(s.a, undefined),
  ],
  [
    "copies",
    "a confirmed write that a crash loses",
    (s) => s.write(s.job).copies(1).kill(s.job, 105_000).read(s.a, undefined),
  ],
  ["copies", "more copies than peers", (s) => s.write(s.a).copies(3)],
  [
    "errors",
    "a timeout with enough peers for the copies",
    (s) => s.write(s.a).copies(1, "ERR_TIMEOUT"),
  ],
  [
    "nothing",
    "a timeout with too few peers for the copies",
    (s) => s.write(s.a).copies(3, "ERR_TIMEOUT"),
  ],
  ...(["partition", "pause", "slow link"] as const).flatMap((kind): Case[] => [
    [
      "errors",
      `a timeout beside a seed that no ${kind} hides`,
      (s) => s.trouble(s.job, "ERR_TIMEOUT").fault(kind, 90_000, 110_000, s.b),
    ],
    [
      "nothing",
      `a timeout if a ${kind} hides all seeds`,
      (s) => s.trouble(s.job, "ERR_TIMEOUT").fault(kind, 90_000, 110_000, s.a, s.b),
    ],
  ]),
  [
    "errors",
    "a timeout half a minute after a partition",
    (s) => s.trouble(s.job, "ERR_TIMEOUT").fault("partition", 0, 74_000, s.a, s.b),
  ],
  [
    "nothing",
    "a last close() beside the silent address of a closed seed",
    (s) => s.lastTimesOut().silence(),
  ],
  ["errors", "the same if the address refuses connections", (s) => s.lastTimesOut()],
  [
    "errors",
    "the same if the address is no longer listed",
    (s) => s.lastTimesOut().silence(),
    LISTED,
  ],
  [
    "errors",
    "the same if another node runs",
    (s) => s.lastTimesOut().silence().start("d", 350_000),
    SMALL_LOG,
  ],
  [
    "readyEarly",
    "an empty copy long after newcomers have merged",
    (s) => {
      const ready: SeenCall = { method: "map.ready", calledMs: 330_000, settledMs: 330_000 };
      Object.assign(s.emptyInPartition(s.c, s.newSeed()).maps[0]!, { ready });
    },
  ],
  [
    "readyEarly",
    "an empty copy beside an old seed and a seed that is not ready",
    (s) => {
      const seed = Object.assign(s.newSeed(), {
        startMs: 199_000,
        listedMs: 199_000,
        readyMs: 210_000,
      });
      s.write(s.a).read(s.c, 0, { atReady: new Map() }).pause(seed, 199_000, 209_000);
    },
  ],
  ["nothing", "a partial copy that is reported", (s) => s.reportPartial("m", 200_010, s.c)],
  ["readyEarly", "the report of another map", (s) => s.reportPartial("other", 200_010, s.c)],
  [
    "readyEarly",
    "a report after ready()",
    (s) => {
      // The report needs a cause, which a second map gives.
      const { writes } = s.reportPartial("m", 210_000, s.c).write(s.a);
      Object.assign(writes[1]!, { map: "other" });
    },
  ],
  [
    "errors",
    "a partial copy after a crash beside a seed",
    (s) => s.write(s.a).kill(s.b, 200_000).trouble(s.c, "ERR_SEPARATED", 201_000),
  ],
  [
    "nothing",
    "a partial copy of a new map after a crash",
    (s) => s.write(s.b).kill(s.b, 100_000).trouble(s.job, "ERR_SEPARATED", 101_000),
  ],
  ["nothing", "a message within a few latencies", (s) => s.deliver(200), TREE],
  ["late", "a message that only repair brings", (s) => s.deliver(500), TREE],
  ["nothing", "a large message in slow start", (s) => s.deliver(500, 300_000), TREE],
  ["late", "a slower large message", (s) => s.deliver(1500, 300_000), TREE],
  ["nothing", "a rumor that takes some cycles", (s) => s.deliver(2000)],
  ["late", "a slower rumor", (s) => s.deliver(4000)],
  [
    "nothing",
    "a slow message while a node joins",
    (s) =>
      s
        .deliver(9000)
        .start("d", 149_000)
        .receipts.push(...s.a.receipts),
    TREE,
  ],
  ["nothing", "a message soon after a pause", (s) => s.deliver(20_000).pause(s.b, 0, 160_000)],
  ["late", "a message long after a pause", (s) => s.deliver(30_000).pause(s.b, 0, 160_000)],
  [
    "late",
    "a message that misses a node until its exit",
    (s) => (s.lose(s.b).exit(s.b, 300_000).job.exitMs = s.job.closeMs = 200_000),
  ],
  ["nothing", "a write within a few latencies", (s) => s.replicate(200), TREE],
  ["writeLate", "a write that only repair brings", (s) => s.replicate(500), TREE],
  [
    "nothing",
    "an alarm in a partition",
    (s) => s.scrape(1).fault("partition", 300_000, 600_000, s.b),
  ],
  [
    "silentSplit",
    "no alarm in a partition",
    (s) => s.scrape(0).fault("partition", 300_000, 600_000, s.b),
  ],
  ["nothing", "no alarm yet", (s) => s.scrape(0).fault("partition", 400_000, 600_000, s.b)],
  [
    "nothing",
    "no alarm for a static seed that never answered",
    (s) => s.scrape(0).fault("partition", 0, 600_000, s.b),
  ],
  [
    "silentSplit",
    "the same with discovery",
    (s) => s.scrape(0).fault("partition", 0, 600_000, s.b),
    LISTED,
  ],
  [
    "falseSplit",
    "an alarm long after a partition",
    (s) => s.scrape(1).fault("partition", 0, 300_000, s.b),
  ],
  [
    "falseSplit",
    "an alarm for a seed that has closed",
    (s) => s.scrape(1).exit(s.b, 300_000).silence(),
  ],
  [
    "nothing",
    "an alarm for a seed that has crashed",
    (s) => s.scrape(1).kill(s.b, 300_000).silence(),
  ],
  [
    "nothing",
    "an alarm while the list lags",
    (s) => s.scrape(1, 400_000).exit(s.b, 300_000).silence(),
    LISTED,
  ],
  [
    "falseSplit",
    "an alarm after the list has caught up",
    (s) => s.scrape(1).kill(s.b, 300_000).silence(),
    LISTED,
  ],
  ["nothing", "an alarm just after a seed has closed", (s) => s.scrape(1).exit(s.b, 480_000)],
  ["falseSplit", "the same a minute later", (s) => s.scrape(1).exit(s.b, 440_000)],
  ["nothing", "the same at a silent address", (s) => s.scrape(1).exit(s.b, 440_000).silence()],
  [
    "writeVanished",
    "a loss in a rollout whose nodes all close gracefully",
    (s) =>
      s.write(s.job).exit(s.a, 108_000).exit(s.b, 110_000).read(s.start("d", 106_000), undefined),
    SMALL_LOG,
  ],
  [
    "nothing",
    "the same without a successor",
    (s) => s.write(s.job).exit(s.a, 108_000).exit(s.b, 110_000).read(s.c, undefined),
    SMALL_LOG,
  ],
  [
    "readyEarly",
    "an empty copy beside a new seed that has joined an old seed",
    (s) => s.emptyInPartition(s.a, s.c, s.newSeed()).exit(s.a, 195_000).read(s.b, 0),
  ],
  [
    "errors",
    "a partial copy of a map that is ready",
    (s) => s.reportPartial("m", 210_000, s.c).maps[0]!.atReady!.set("k", 0),
  ],
  ["nothing", "a correct aggregate", (s) => s.aggregate({})],
  ["aggregate", "a wrong count", (s) => s.aggregate({ count: 4 })],
  ["aggregate", "a wrong mean", (s) => s.aggregate({ mean: 2.1 })],
  ["aggregate", "a wrong maximum", (s) => s.aggregate({ max: 4 })],
  ["aggregate", "no result", (s) => s.aggregate({ count: NaN })],
])("%s fails for %s", (checker, _, tamper, setup = {}) => {
  const scene = new Scene(setup);
  tamper(scene);
  expect(Object.keys(checkGossip(scene))).toEqual(checker === "nothing" ? [] : [checker]);
});

test("a checker counts only the obligations that no fault excuses", () => {
  const examinedIn = (history: GossipHistory) => {
    const examined = new Map<string, number>();
    checkGossip(history, examined);
    return Object.fromEntries(examined);
  };
  expect(new Set(Object.values(examinedIn(new GossipHistory(planGossip(1)))))).toEqual(
    new Set([0]),
  );
  const scene = new Scene({});
  expect(examinedIn(scene)).toMatchObject({ lost: 6, vanished: 6, history: 3 });
  expect(examinedIn(scene.kill(scene.b, 106_000))).toMatchObject({ lost: 3, vanished: 0 });
});

test("the campaign starts a last seed only if the survivors have no other way to meet", () => {
  const withoutSeeds = (...newcomers: "c"[]) => {
    const s = new Scene({});
    s.exit(s.a, 300_000).exit(s.b, 300_000);
    return s.fault("no seed", 300_000, Infinity, ...newcomers.map((name) => s[name]));
  };
  expect(needsSeed(withoutSeeds())).toBe(false);
  expect(needsSeed(withoutSeeds("c"))).toBe(true);
  expect(needsSeed(withoutSeeds().fault("partition", 310_000, 320_000))).toBe(true);
});

test.each<[string, Partial<LineTransfer>, RegExp]>([
  ["accepts twice the payload for each receiver", {}, /^$/u],
  ["finds data that arrives three times", { receivedBytes: 960_000 }, /received 960000 bytes/u],
  ["finds data that is sent three times", { sentBytes: 1_920_000 }, /sent 1920000 bytes/u],
  ["finds a transfer that stalls", { isComplete: false }, /incomplete/u],
])("lineBytes %s", (_, change, expected) => {
  const scene = new Scene({});
  scene.transfers.push({
    what: "the topic",
    payloadBytes: 320_000,
    receivers: 2,
    isComplete: true,
    ms: 20_000,
    receivedBytes: 640_000,
    sentBytes: 1_280_000,
    ...change,
  });
  expect(checkGossip(scene).lineBytes ?? "").toMatch(expected);
});
