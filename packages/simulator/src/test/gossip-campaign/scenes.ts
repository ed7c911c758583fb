/**
 * The scenes of wide and full plans, in which a node has to decide whether it is the first or the last, which
 * clock is right, or whether its cluster is split.
 * Faults of earlier steps continue during a scene.
 * @module
 */
import type { VirtualCluster } from "../../programs/index.ts";
import { isSeed } from "./faults.ts";
import type { GossipInstance } from "./instance.ts";
import { CLOCK_SCENES, FULL_SCENES, SCENES } from "./plan.ts";
import type { GossipPlan, StepKind } from "./plan.ts";

export type Scene = (typeof SCENES | typeof CLOCK_SCENES | typeof FULL_SCENES)[number];

const CLOCK_ERRORS_MS = [4000, 8000, 35_000, 55_000, 600_000, 3_600_000, 3_600_000, 3_600_000];
/** A closing node outlasts the first two outages, and must report the last one. */
const OUTAGES_MS = [0, 1000, 4000, 12_000];
const LASTING_SPLIT_MS = 200_000;

interface Stage {
  readonly cluster: VirtualCluster;
  readonly plan: GossipPlan;
  /** The long-lived nodes that no other step is using. */
  readonly nodes: readonly GossipInstance[];
  join(name?: string): Promise<GossipInstance | undefined>;
  /** Starts a node in the zone of a host whose clock has this error. */
  joinFromHost(errorMs: number): Promise<GossipInstance>;
  setClock(node: GossipInstance, errorMs: number): void;
  close(node: GossipInstance): Promise<void>;
  kill(node: GossipInstance): Promise<void>;
  pause(node: GossipInstance, forMs: number): Promise<void>;
  /** Separates two machines, and gives the others a random side. Does nothing during a partition. */
  partition(far: string, near: string, forMs: number): Promise<void>;
  /** Gives up silently after a minute. */
  until(condition: () => boolean, options: { everyMs: number }): Promise<void>;
}

type Play = (stage: Stage, seed: GossipInstance, other: GossipInstance) => Promise<void>;

const PLAYS: Record<Scene, Play> = {
  /** Replaces a quarter of the nodes at a time. With discovery, the new nodes have new addresses. */
  async rollout({ cluster, plan, nodes, join, close, until }, seed) {
    await seed.state?.keep();
    await cluster.sleep("3s");
    const replace = async (old: GossipInstance): Promise<void> => {
      if (!plan.discovery) await close(old);
      const node = await join(plan.discovery ? `${old.run.name}r` : old.run.name);
      node?.state?.load();
      await until(() => !node?.run.calls.some(({ settledMs }) => settledMs === Infinity), {
        everyMs: 250,
      });
      if (plan.discovery) await close(old);
    };
    const batch = Math.ceil(nodes.length / 4);
    for (let i = 0; i < nodes.length; i += batch)
      await Promise.all(nodes.slice(i, i + batch).map(replace));
  },

  /** The last node publishes more than it may without a peer, or closes too. */
  async "scale down"({ cluster, plan, nodes, close }, last) {
    const others = nodes.filter((node) => node !== last);
    if (cluster.random() < 0.5) await Promise.all(others.map(close));
    else for (const node of others) await close(node);
    await cluster.sleep(cluster.random() < 0.5 ? "5s" : "70s");
    if (plan.options.protocol !== "plumtree" && cluster.random() < 0.5)
      return last.publishMessages(70);
    await last.publish(1);
    await close(last);
  },

  /** The writer crashes, and the last replica closes while its successor is blocked. */
  async "last copy"({ cluster, nodes, join, close, kill, pause, until }, last, writer) {
    last.state?.load();
    await Promise.all(nodes.filter((node) => node !== last && node !== writer).map(close));
    await writer.state?.keep();
    await cluster.sleep("5s");
    await kill(writer);
    await cluster.sleep("20s");
    const successor = (await join()) as GossipInstance;
    await until(() => successor.run.readyMs < Infinity, { everyMs: 5 });
    await Promise.all([pause(successor, 2000), close(last)]);
  },

  /** A node publishes and closes just after its only peer has restarted, often behind a short outage. */
  async "seed returns"({ cluster, nodes, join, close, kill, partition }, seed, other) {
    await Promise.all(nodes.filter((node) => node !== seed && node !== other).map(close));
    await cluster.sleep("5s");
    await (cluster.random() < 1 / 3 ? kill(seed) : close(seed));
    await cluster.sleep(cluster.random() < 0.5 ? 300 : 3000);
    const outageMs = OUTAGES_MS[Math.floor(cluster.random() * OUTAGES_MS.length)];
    const outage = outageMs && partition(seed.run.name, other.run.name, outageMs);
    await join(seed.run.name);
    await cluster.sleep(200);
    await other.publish(1);
    await Promise.all([close(other), outage]);
  },

  /** Two nodes write so often that their writes follow the tree, while all nodes watch. */
  async "busy map"({ cluster, nodes }, seed, other) {
    for (const node of nodes) node.state?.load();
    await cluster.sleep("6s");
    for (let i = 0; i < 24; i++) {
      await (i % 2 === 0 ? seed : other).state?.keep();
      await cluster.sleep(40);
    }
    await cluster.sleep("2s");
  },

  /** With discovery, a deployment replaces all nodes, so no node has ever met the other side. */
  async "lasting split"(stage, seed, other) {
    const split = stage.partition(seed.run.name, other.run.name, LASTING_SPLIT_MS);
    if (stage.plan.discovery) await PLAYS.rollout(stage, seed, other);
    await split;
  },

  /** The other nodes must stay connected without a seed, which would heal a split. */
  async "seeds close"({ cluster, nodes, join, close }) {
    await Promise.all(["late0", "late1"].map((name) => join(name)));
    await cluster.sleep(cluster.random() < 0.5 ? "1s" : "20s");
    await Promise.all(nodes.filter(({ run }) => isSeed(run)).map(close));
  },

  async "crash after copies"({ kill }, _, writer) {
    await writer.state?.keep(1);
    await kill(writer);
  },

  /** Up to four nodes join together with the same wrong clock. They are fewer than the running nodes. */
  async "wrong host"({ cluster, nodes, joinFromHost, setClock }, seed) {
    for (const lifeMs of [20_000, 1_800_000]) await seed.state?.keep(0, lifeMs);
    await cluster.sleep("3s");
    const errorMs = drawClockError(cluster);
    const length = Math.min(4, nodes.length - 1);
    const joined = await Promise.all(Array.from({ length }, () => joinFromHost(errorMs)));
    for (const node of joined) node.state?.load();
    await cluster.sleep("10s");
    for (const node of joined)
      await node.state?.keep(0, cluster.random() < 0.5 ? 20_000 : 1_800_000);
    if (cluster.random() < 0.5) for (const node of joined) setClock(node, 0);
  },

  /** The clock of a running node is wrong for long enough to be reported. */
  async "wrong clock"({ cluster, setClock }, seed, other) {
    setClock(other, drawClockError(cluster));
    for (const lifeMs of [cluster.random() < 0.5 ? 2000 : 30_000, 90_000, 1_800_000])
      for (const node of [seed, other]) await node.state?.keep(0, lifeMs);
    await cluster.sleep("45s");
    if (cluster.random() < 0.5) setClock(other, 0);
  },
};

function drawClockError(cluster: VirtualCluster): number {
  const ms = CLOCK_ERRORS_MS[Math.floor(cluster.random() * CLOCK_ERRORS_MS.length)] as number;
  return cluster.random() < 2 / 3 ? ms : -ms;
}

export function isScene(kind: StepKind): kind is Scene {
  return [...SCENES, ...CLOCK_SCENES, ...FULL_SCENES].some((scene) => scene === kind);
}

/** Returns false if the scene is not possible now. */
export async function playScene(scene: Scene, stage: Stage): Promise<boolean> {
  const seed = stage.nodes.find(({ run }) => isSeed(run));
  const other = stage.nodes.findLast((node) => node !== seed);
  if (seed === undefined || other === undefined) return false;
  await PLAYS[scene](stage, seed, other);
  return true;
}
