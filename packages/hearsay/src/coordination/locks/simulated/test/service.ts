/**
 * A small service whose instances run one job, and ask for one tick each second. A run fails if the
 * job has two runners, or if a tick runs twice.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { VirtualCluster } from "../../../../../../simulator/src/programs/virtual-cluster.ts";
import type { Discovery, HearsayError } from "../../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../../node/node.ts";

export type Finding = "seeds" | "list" | "DNS";

type Platform = Parameters<NonNullable<Parameters<VirtualCluster["launch"]>[1]>>[1];

interface SetUp {
  readonly finding: Finding;
  readonly size: number;
  readonly keepsNames?: boolean;
  readonly policy?: "majority";
  readonly cluster?: string;
}

const SECRET = "a secret of more than thirty-two letters";
/** DNS drops an instance this long after it has exited or lost its network, and lags as long. */
const DROP_MS = 5000;

export const addressOf = (host: number): string => `10.0.0.${host + 1}:7946`;

export class Service {
  readonly cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.3, 2] } });
  /** The latest name on each host. */
  readonly names: string[] = [];
  readonly runners = new Set<string>();
  readonly ticks = new Set<number>();
  /** The instances whose lookups do not work as usual. */
  readonly lookups = new Map<string, "fail" | "lag" | "hang once">();
  aborts = 0;
  readonly #setUp: SetUp;
  readonly #troubles: HearsayError[] = [];
  readonly #droppedAt = new Map<string, number>();
  readonly #blocked = new Set<string>();
  readonly #violations = new Set<string>();
  readonly #platforms = new Map<HearsayNode, Platform>();
  #starts = 0;

  constructor(setUp: SetUp) {
    this.#setUp = setUp;
  }

  /** Starts the instances, so that the one on host 0 is the oldest and runs the job. */
  static async run(setUp: SetUp, play: (service: Service) => Promise<void>): Promise<void> {
    const service = new Service(setUp);
    const { cluster, runners } = service;
    await cluster.run(async () => {
      await service.start(0);
      const others: HearsayNode[] = [];
      for (let host = 1; host < setUp.size; host++) {
        await cluster.sleep("1s");
        others.push(await service.start(host, { isIdle: true }));
      }
      await cluster.until(() => runners.size === 1 && service.ticks.size > 0);
      for (const node of others) await cluster.sleep(100).then(() => service.work(node));
      await cluster.sleep(12_370);
      await play(service);
    });
    assert.deepEqual([...service.#violations], []);
    cluster.calm();
    for (const node of cluster.nodes) await cluster.kill(node);
    await cluster.close();
  }

  start(
    host: number,
    { isIdle = false, cluster = this.#setUp.cluster } = {},
  ): Promise<HearsayNode> {
    const { finding, size, keepsNames } = this.#setUp;
    const name = (this.names[host] = `host${host}-${keepsNames ? 0 : ++this.#starts}`);
    const list = Array.from({ length: size }, (_, i) => addressOf(i));
    const options = {
      seeds: { seeds: list },
      list: { discovery: list },
      DNS: { discovery: this.#dnsOf(name) },
    }[finding];
    this.#droppedAt.set(addressOf(host), Infinity);
    return this.cluster.launch(
      { name, bind: addressOf(host), secret: SECRET, ...options, ...(cluster && { cluster }) },
      (node, platform) => {
        this.#platforms.set(node, platform);
        node.on("trouble", ({ error }) => this.#troubles.push(error as HearsayError));
        if (!isIdle) this.work(node);
      },
    );
  }

  work(node: HearsayNode): void {
    const { runners, ticks } = this;
    const options = this.#setUp.policy && { policy: this.#setUp.policy };
    const run = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
      runners.add(node.name);
      await once(signal, "abort");
      this.aborts += Number(runners.delete(node.name));
    };
    node.single("job", run, options);
    const ring = node.ring("cron", options);
    const platform = this.#platforms.get(node)!;
    void (async () => {
      for (let second = Math.ceil(platform.wallMs() / 1000); ; second++) {
        await platform.sleep(Math.max(0, second * 1000 - platform.wallMs()));
        const tick = second;
        const count = (isMine: boolean): void => {
          if (isMine && ticks.has(tick)) this.#violations.add(`tick ${tick} ran twice`);
          if (isMine) ticks.add(tick);
        };
        ring.once(`${tick}`).then(count, () => {});
      }
    })().catch(() => {});
  }

  kill(host: number): Promise<void> {
    return this.#end(host, (name) => this.cluster.kill(name));
  }

  vanish(host: number): Promise<void> {
    return this.#end(host, (name) => this.cluster.vanish(name));
  }

  /** The process announces its exit, as after an uncaught exception. */
  exit(host: number): Promise<void> {
    return this.#end(host, (name) => this.cluster.node(name).stop());
  }

  loseHost(host: number): Promise<void> {
    this.cluster.links.isolate([this.names[host]!]);
    return this.kill(host);
  }

  drop(host: number, afterMs: number = DROP_MS): void {
    this.#droppedAt.set(addressOf(host), this.cluster.now() + afterMs);
  }

  /** A process that wakes gets a moment for its timers before its job counts as running. */
  block(host: number, ms: number): void {
    const name = this.names[host]!;
    this.#blocked.add(name);
    this.cluster.pause(name, ms);
    this.cluster.setTimeout(() => this.#blocked.delete(name), ms + 20);
  }

  /** Lets time pass, and measures for how long the job has no runner. */
  async watch(seconds: number): Promise<{ idleS: number }> {
    let idle = 0;
    for (let i = 0; i < seconds * 20; i++) {
      await this.cluster.sleep(50);
      const active = [...this.runners.difference(this.#blocked)];
      if (active.length === 0) idle++;
      if (active.length > 1) this.#violations.add(`${active.join(" and ")} ran the job`);
    }
    return { idleS: idle / 20 };
  }

  messagesOf(code: string): string[] {
    return this.#troubles.filter((one) => one.code === code).map(({ message }) => message);
  }

  #end(host: number, end: (name: string) => Promise<void>): Promise<void> {
    const name = this.names[host]!;
    this.drop(host);
    this.runners.delete(name);
    return end(name);
  }

  #dnsOf(name: string): Discovery {
    const find = async (): Promise<string[]> => {
      const how = this.lookups.get(name);
      if (how === "fail") throw new Error("no answer");
      if (how === "hang once" && this.lookups.delete(name)) await new Promise(() => {});
      const asOf = this.cluster.now() - (how === "lag" ? DROP_MS : 0);
      return [...this.#droppedAt].flatMap(([address, at]) => (asOf < at ? address : []));
    };
    return { name: "DNS", listsAll: true, find };
  }
}
