/**
 * The program of one process: it publishes and subscribes through either kind of node, and records
 * what it sees.
 * @module
 */
import { bytesEncoding } from "../../../../hearsay/src/entry/gossip.ts";
import type { Topic } from "../../../../hearsay/src/gossip/topic/api/topic.ts";
import type { VirtualCluster } from "../../programs/index.ts";
import type { Traffic } from "../line-transfer.ts";
import type { GossipHistory, Run, SeenCall, SeenError } from "./history.ts";
import type { GossipPlan } from "./plan.ts";
import { SharedState } from "./shared-state.ts";
import type { Surroundings } from "./surroundings.ts";

const ID_BYTES = 4;

/** What both kinds of node have in common. */
interface TopicNode {
  readonly name: string;
  start(): Promise<unknown>;
  close(): Promise<unknown>;
  stats(): Traffic;
  on(type: "trouble", listener: (event: { readonly error: Error }) => void): unknown;
  topic(
    name: string,
    options: { encoding: typeof bytesEncoding; history: boolean },
  ): Topic<Uint8Array>;
}

function nodeOf(
  { cluster, seeds }: Surroundings,
  { options }: GossipPlan,
  name: string,
): TopicNode {
  const { secret, repair = {} } = options;
  return cluster.createNode({
    name,
    seeds,
    topics: { repair },
    ...(secret && { secret }),
  });
}

export class GossipInstance {
  readonly run: Run;
  readonly state: SharedState | undefined;
  readonly #cluster: VirtualCluster;
  readonly #surroundings: Surroundings;
  readonly #history: GossipHistory;
  readonly #node: TopicNode;
  readonly #news: Topic<Uint8Array>;
  readonly #gossip: ReturnType<Surroundings["createGossip"]> | undefined;

  constructor(
    surroundings: Surroundings,
    history: GossipHistory,
    name: string,
    wantsHistory: boolean,
    ownZone?: string,
  ) {
    const { cluster } = surroundings;
    this.#surroundings = surroundings;
    this.#cluster = cluster;
    this.#history = history;
    this.run = {
      name,
      wantsHistory,
      // A gossip node must also report each loss on a topic without messages.
      topics: history.plan.api === "createGossip" ? ["news", "idle"] : ["news"],
      startMs: cluster.now(),
      listedMs: surroundings.enter(name),
      calls: [],
      receipts: [],
      reports: [],
      troubles: [],
      silentSeeds: [],
      readyMs: Infinity,
      closeMs: Infinity,
      exitMs: Infinity,
      silentMs: Infinity,
      wasKilled: false,
    };
    history.runs.push(this.run);
    const { api, zones } = history.plan;
    const zone = zones && (ownZone ?? zones[history.runs.length % zones.length]);
    const gossip = api === "createGossip" ? surroundings.createGossip(name, zone) : undefined;
    this.#gossip = gossip;
    this.#node = gossip ?? nodeOf(surroundings, history.plan, name);
    this.state = gossip && new SharedState(gossip, history, this);
    this.#node.on("trouble", ({ error }) => this.run.troubles.push(this.#seen("trouble", error)));
    this.#news = this.run.topics.map((topic) => this.#subscribe(topic))[0] as Topic<Uint8Array>;
  }

  get isRunning(): boolean {
    return Math.min(this.run.closeMs, this.run.exitMs) === Infinity;
  }

  stats(): Traffic {
    return this.#node.stats();
  }

  async start(): Promise<void> {
    this.log(`starts ${this.run.wantsHistory ? "with" : "without"} history`);
    await this.settle(this.call("start"), this.#node.start());
    this.#surroundings.machines.set(this.#node.name, this.run.name);
    void this.settle(this.call("ready"), this.#news.ready()).then((isReady) => {
      if (!isReady) return;
      this.run.readyMs = this.#cluster.now();
      this.log("is ready");
    });
  }

  /** Publishes messages, writes to maps, or does both. */
  publish(count: number, bytes = 16): Promise<void> {
    return this.state?.accompany(count, bytes)
      ? Promise.resolve()
      : this.publishMessages(count, bytes);
  }

  /** Awaits each message, and gives up after a rejection. */
  async publishMessages(count: number, bytes = 16): Promise<void> {
    const { publications } = this.#history;
    this.log(`publishes ${count} × ${bytes} bytes, first #${publications.length}`);
    for (let i = 0; i < count && this.isRunning; i++) {
      const [id, call] = [publications.length, this.call("publish")];
      publications.push({ id, publisher: this.run, bytes, call });
      if (!(await this.settle(call, this.#news.publish(payloadOf(id, bytes))))) return;
    }
  }

  /** Reads the metric of the alert for splits, as a monitoring system does. */
  scrape(): void {
    if (this.#gossip === undefined || !this.isRunning) return;
    const [{ silentSeeds }, count] = [this.run, this.#gossip.stats().silentSeeds];
    if (count !== (silentSeeds.at(-1)?.count ?? 0)) this.log(`counts ${count} silent seeds`);
    silentSeeds.push({ atMs: this.#cluster.now(), count });
  }

  async close(): Promise<void> {
    this.log("closes");
    this.state?.readAtClose();
    this.run.closeMs = this.#cluster.now();
    await this.settle(this.call("close"), this.#node.close());
    this.run.exitMs = this.#cluster.now();
    this.#surroundings.leave(this.run);
    this.log("has closed");
  }

  kill(): Promise<void> {
    this.log("is killed");
    this.run.wasKilled = true;
    this.run.exitMs = this.#cluster.now();
    this.#surroundings.leave(this.run);
    return this.#cluster.kill(this.run.name);
  }

  #subscribe(name: string): Topic<Uint8Array> {
    const { receipts, reports, wantsHistory } = this.run;
    const topic = this.#node.topic(name, { encoding: bytesEncoding, history: wantsHistory });
    const machineOf = (origin = ""): string => this.#surroundings.machines.get(origin) ?? origin;
    topic.subscribe(
      ({ origin, value }) =>
        receipts.push({
          atMs: this.#cluster.now(),
          origin: machineOf(origin),
          ...readPayload(value),
        }),
      {
        onMissed: (missed) => {
          const [origin, count] = [machineOf(missed.origin), missed.count];
          const uncertain = (missed as { uncertain?: boolean }).uncertain === true;
          reports.push({ atMs: this.#cluster.now(), topic: name, origin, count, uncertain });
          if (name === "news")
            this.log(`${uncertain ? "may miss" : "misses"} ${count} of ${origin}`);
        },
      },
    );
    return topic;
  }

  now(): number {
    return this.#cluster.now();
  }

  call(method: SeenCall["method"]): SeenCall {
    const call = { method, calledMs: this.#cluster.now(), settledMs: Infinity };
    this.run.calls.push(call);
    return call;
  }

  /** Returns whether the call resolved. A killed process sees no result. */
  async settle(call: SeenCall, result: Promise<unknown>): Promise<boolean> {
    const failure = await result.then(
      () => undefined,
      (error: Error) => ({ error }),
    );
    if (this.run.wasKilled) return false;
    call.settledMs = this.#cluster.now();
    if (failure !== undefined) call.error = this.#seen(`${call.method}()`, failure.error);
    return failure === undefined;
  }

  #seen(source: string, { code, message }: Error & { code?: string }): SeenError {
    this.log(`${source}: ${code} ${message}`);
    return { atMs: this.#cluster.now(), code, message };
  }

  log(text: string): void {
    this.#history.log.push(`${Math.round(this.#cluster.now())} ${this.run.name} ${text}`);
  }
}

function payloadOf(id: number, bytes: number): Buffer {
  const pattern = Buffer.alloc(ID_BYTES);
  pattern.writeUInt32BE(id);
  return Buffer.alloc(bytes, pattern);
}

function readPayload(value: Uint8Array): { id: number; bytes: number } {
  if (value.length < ID_BYTES) return { id: -1, bytes: -1 };
  const id = new DataView(value.buffer, value.byteOffset).getUint32(0);
  return { id, bytes: payloadOf(id, value.length).equals(value) ? value.length : -1 };
}
