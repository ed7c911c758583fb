/**
 * The scenes of wide plans, in which a node has to decide whether it is the first or the last.
 * Faults of earlier steps continue during a scene.
 * @module
 */
import type { VirtualCluster } from "../../programs/index.ts";
import { isSeed } from "./faults.ts";
import type { GossipInstance } from "./instance.ts";
import { SCENES } from "./plan.ts";
import type { GossipPlan, StepKind } from "./plan.ts";

export type Scene = (typeof SCENES)[number];

interface Stage {
  readonly cluster: VirtualCluster;
  readonly plan: GossipPlan;
  /** The long-lived nodes that no other step is using. */
  readonly nodes: readonly GossipInstance[];
  join(name?: string): Promise<GossipInstance | undefined>;
  close(node: GossipInstance): Promise<void>;
  kill(node: GossipInstance): Promise<void>;
  pause(node: GossipInstance, forMs: number): Promise<void>;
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

  /** A node publishes and closes just after its only peer has restarted. */
  async "seed returns"({ cluster, nodes, join, close, kill }, seed, other) {
    await Promise.all(nodes.filter((node) => node !== seed && node !== other).map(close));
    await cluster.sleep("5s");
    await kill(seed);
    await cluster.sleep(300);
    await join(seed.run.name);
    await cluster.sleep(200);
    await other.publish(1);
    await close(other);
  },

  async "crash after copies"({ kill }, _, writer) {
    await writer.state?.keep(1);
    await kill(writer);
  },
};

export function isScene(kind: StepKind): kind is Scene {
  return SCENES.some((scene) => scene === kind);
}

/** Returns false if the scene is not possible now. */
export async function playScene(scene: Scene, stage: Stage): Promise<boolean> {
  const seed = stage.nodes.find(({ run }) => isSeed(run));
  const other = stage.nodes.findLast((node) => node !== seed);
  if (seed === undefined || other === undefined) return false;
  await PLAYS[scene](stage, seed, other);
  return true;
}
