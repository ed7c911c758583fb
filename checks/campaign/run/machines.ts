/**
 * The machines of a service: it starts a process with the service's options and release, and ends
 * it as a platform would.
 * @module
 */
import { HearsayNode } from "hearsay";
import type { NodeOptions, RingPolicy } from "hearsay";
import { GossipNode } from "hearsay/gossip";
import type { GossipOptions } from "hearsay/gossip";
import { resolveNodeOptions } from "hearsay/internal";
import { VirtualArbiter, VirtualCluster, VirtualDatabase } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { previousGossip, previousNodes } from "../../promises/simulated.mjs";
import { hasDatabase, hasNoSeeds, isStatic, seedMachines } from "../plan/plan.ts";
import type { Service } from "../plan/plan.ts";
import { App } from "./app.ts";
import { History, Instance } from "./history.ts";
import { isJob, providerFor } from "./providers.ts";

const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";

type Ports = Parameters<MakeNode>[1];

interface Release {
  readonly node: MakeNode;
  readonly Gossip: typeof GossipNode;
}

const CURRENT: Release = {
  node: (options, ports) => new HearsayNode(resolveNodeOptions(options), ports),
  Gossip: GossipNode,
};

/** Changes each node before its program uses it, to show that a checker can fail. */
export type Plant = (node: HearsayNode, machines: Machines, instance: Instance) => unknown;

export class Machines {
  readonly cluster: VirtualCluster;
  readonly history: History;
  readonly database: VirtualDatabase;
  readonly arbiter: VirtualArbiter;
  /** The latest process of each machine that has ever run one. */
  readonly instances = new Map<string, Instance>();
  readonly apps = new Map<Instance, App>();
  /** The release of the processes that start from now on. */
  release: Service["release"];
  /** The configured addresses of machines that no longer exist. */
  retired: readonly string[];
  readonly #service: Service;
  readonly #plant: Plant | undefined;
  #previous: Release | undefined;

  constructor(service: Service, plant: Plant | undefined) {
    const { seed, latencyMs } = service;
    const network = { latencyMs: [latencyMs / 4, latencyMs] as const };
    const makeNode: MakeNode = ({ name }, ports) => this.#makeNode(name as string, ports);
    this.cluster = new VirtualCluster({ seed, network, makeNode });
    this.history = new History(service, () => this.cluster.now());
    this.database = new VirtualDatabase(this.cluster);
    this.database.delayMs = service.databaseMs || 1;
    this.arbiter = new VirtualArbiter(this.cluster);
    this.release = service.release;
    this.retired = Array.from({ length: service.retired }, (_, i) => `10.0.0.${100 + i}:7946`);
    this.#service = service;
    this.#plant = plant;
  }

  /** Loads the real code of the previous release, which virtual time cannot wait for. */
  async loadPrevious(): Promise<void> {
    this.#previous = { node: await previousNodes(), Gossip: (await previousGossip()).GossipNode };
  }

  /** The process of a machine, unless it has exited. */
  running(machine: string): Instance | undefined {
    const instance = this.instances.get(machine);
    return instance?.exitMs === Infinity ? instance : undefined;
  }

  /** The programs that have not begun to shut down, oldest first. */
  get staying(): App[] {
    return [...this.apps.values()].filter(({ instance }) => instance.survives);
  }

  /** The configured addresses of an instance. */
  seedsOf({ machine }: Instance): readonly string[] {
    if (hasNoSeeds(this.#service, machine)) return [];
    return [...seedMachines(this.#service).map(addressOf), ...this.retired];
  }

  /** The machine exists as soon as this method returns. The promise resolves when `main` has begun. */
  async start(machine: string, main: (app: App) => unknown): Promise<void> {
    const { cluster, history } = this;
    const count = history.instances.filter((it) => it.machine === machine).length;
    const instance = new Instance(`${machine}.${count + 1}`, machine, this.release, cluster.now());
    history.instances.push(instance);
    this.instances.set(machine, instance);
    for (const silence of history.silences.filter(({ machines }) => machines[0] === machine)) {
      silence.toMs = Math.min(silence.toMs, cluster.now());
    }
    const launched = cluster.launch({ name: machine }, (node, platform) => {
      instance.name = node.name;
      history.note(instance, `starts as ${node.name}, with the ${instance.release} release`);
      const app = new App(
        { node, instance, platform, ...this.#policy(machine, platform) },
        history,
      );
      this.apps.set(instance, app);
      return main(app);
    });
    cluster.disk(machine).delayMs = this.#service.diskMs;
    await launched;
  }

  /** The process calls `node.close()` when it gets the signal, and then exits. */
  close(app: App, how: "close" | "leave" | "stop"): void {
    const { node, instance } = app;
    app.soon(async () => {
      if (!instance.survives) return;
      // The last request before the shutdown.
      if (this.#service.requestMs > 0) app.serve();
      instance.closeMs = this.cluster.now();
      await app.call(`node.${how}()`, async () => node[how](), { timeoutMs: 8000 });
      if (how === "leave") await node.stop();
      app.soon(() => this.exit(instance, how));
    });
  }

  /**
   * @param how `close` and `leave` are graceful, and `vanish` and `lose` leave a silent address
   * @param prepare called when the history has the exit, and the process still exists
   */
  exit(instance: Instance, how: string, prepare?: () => void): void {
    const { cluster, history } = this;
    const [machines, now] = [[instance.machine], cluster.now()];
    instance.exitMs = now;
    instance.isCrash = how !== "close" && how !== "leave";
    history.note(instance, `exits (${how})`);
    this.apps.delete(instance);
    if (instance.isCrash) {
      const fromMs = instance.endMs;
      history.faults.push({ kind: "crash", machines, details: [how], fromMs, toMs: now });
    }
    if (how === "vanish" || how === "lose") this.silence(instance.machine);
    prepare?.();
    void (how === "vanish" ? cluster.vanish(instance.machine) : cluster.kill(instance.machine));
  }

  /** Notes that the address of a machine answers nothing until its next process starts. */
  silence(machine: string): void {
    const times = { fromMs: this.cluster.now(), toMs: Infinity };
    this.history.silences.push({ kind: "silent", machines: [machine], details: [], ...times });
  }

  #makeNode(machine: string, ports: Ports): HearsayNode {
    const instance = this.instances.get(machine) as Instance;
    const release = instance.release === "current" ? CURRENT : (this.#previous as Release);
    const node =
      this.#service.kind === "node"
        ? (release.node(this.#nodeOptions(instance), ports) as HearsayNode)
        : (new release.Gossip(this.#gossipOptions(instance), ports) as unknown as HearsayNode);
    this.#plant?.(node, this, instance);
    if (this.#service.kind === "node") {
      node.on("join", ({ member }) => instance.metMs.getOrInsert(member.name, this.cluster.now()));
    }
    node.on("trouble", ({ error }) => {
      instance.reports.push(this.history.errorOf(error));
      this.history.note(instance, `reports ${error.code}: ${error.message}`);
    });
    return node;
  }

  #nodeOptions(instance: Instance): NodeOptions {
    const { names, find, diskMs, maxCount, zones, workloads } = this.#service;
    const { machine } = instance;
    const random = Math.floor(0x1000 + 0xefff * this.cluster.random()).toString(16);
    const { seeds, discovery } = this.#source(instance);
    // `createNode` treats the seeds of an unnamed node as a list.
    const isList = find === "list" || (find === "seeds" && names === "generated");
    const tags = {
      ...(zones > 0 && { zone: this.#zoneOf(instance) }),
      ...(workloads.includes("locks") && { role: "worker" }),
    };
    return {
      ...this.#common(instance),
      name: names === "fixed" ? machine : `${random}-${machine}`,
      tags,
      ...(isList ? { discovery: seeds } : { seeds, discovery }),
      ...(diskMs > 0 && { maps: { snapshots: "data" } }),
      ...(maxCount > 0 && { topics: { repair: { maxCount } } }),
      ...(hasDatabase(this.#service) && { database: this.database.client(machine) }),
    } as NodeOptions;
  }

  #gossipOptions(instance: Instance): GossipOptions<[]> {
    const { names, protocol, maxCount, maxOrigins, tiny, zones } = this.#service;
    const { seeds, discovery } = this.#source(instance);
    const origins = maxOrigins > 0 ? { maxOrigins } : {};
    const tinyOptions =
      protocol === "plumtree"
        ? { hyparview: { activeSize: 5, passiveSize: 3 }, plumtree: { maxMissing: 4, ...origins } }
        : {
            sampling: { viewSize: 4, exchangeSize: 3, healing: 2, swapping: 0 },
            rumor: { maxHot: 4, ...origins },
          };
    return {
      ...this.#common(instance),
      ...(names !== "generated" && { name: names === "fixed" ? instance.machine : instance.label }),
      ...(discovery ? { discovery } : { seeds }),
      ...(zones > 0 && { zone: this.#zoneOf(instance) }),
      protocol,
      repair: { ...(maxCount > 0 && { maxCount }), ...origins },
      ...(tiny > 0 && tinyOptions),
    };
  }

  #common({ machine }: Instance): { bind: string; secret: string | false } {
    return { bind: addressOf(machine), secret: this.#service.plain > 0 ? false : SECRET };
  }

  #source(instance: Instance): { seeds: string[]; discovery?: ReturnType<typeof providerFor> } {
    const service = this.#service;
    if (service.find === "postgres") return { seeds: [] };
    if (!isStatic(service)) {
      const addresses = { of: addressOf, retired: this.retired };
      return { seeds: [], discovery: providerFor(instance, this.history, addresses) };
    }
    return { seeds: [...this.seedsOf(instance)] };
  }

  /** A restart can change the zone. */
  #zoneOf(instance: Instance): string {
    return `zone-${this.history.instances.indexOf(instance) % this.#service.zones}`;
  }

  #policy(name: string, platform: App["platform"]): { policy: { policy?: RingPolicy } } {
    const { policy, quorum } = this.#service;
    if (policy === "default") return { policy: {} };
    if (policy === "quorum") return { policy: { policy: { quorum } } };
    if (policy !== "arbiter") return { policy: { policy } };
    return { policy: { policy: { arbiter: this.arbiter.client({ name }, platform) } } };
  }
}

export function addressOf(machine: string): string {
  return `10.0.${isJob(machine) ? 2 : 1}.${machine.slice(1)}:7946`;
}
