/** A settled cluster of whole nodes, which records every `fail` event. */
import { VirtualCluster } from "../../../../../../simulator/src/programs/virtual-cluster.ts";
import type { HearsayNode } from "../../../../node/node.ts";
import type { Reason } from "../../reasons.ts";

export const SECRET = "a secret of more than thirty-two letters";

type ClusterOptions = NonNullable<ConstructorParameters<typeof VirtualCluster>[0]>;

export interface CrashScene {
  readonly cluster: VirtualCluster;
  readonly names: readonly string[];
  readonly deaths: { by: string; of: string; at: number; reason: Reason }[];
  /** Causes a failure, and returns the time until all other members have declared `victim` dead. */
  readonly msUntilKnown: (victim: string, fail: () => unknown) => Promise<number>;
}

interface SetUp extends ClusterOptions {
  readonly size: number;
  readonly options?: Parameters<VirtualCluster["form"]>[1];
  readonly program?: (node: HearsayNode) => unknown;
}

export function crashScene<T>(
  { size, options = {}, program, ...rest }: SetUp,
  play: (scene: CrashScene) => Promise<T>,
): Promise<T> {
  const cluster = new VirtualCluster({ seed: size, network: { latencyMs: [0.3, 3] }, ...rest });
  const names = Array.from({ length: size }, (_, i) => `n${i}`);
  const deaths: CrashScene["deaths"] = [];
  const msUntilKnown = async (victim: string, fail: () => unknown): Promise<number> => {
    const began = cluster.now();
    const others = cluster.nodes.filter(({ name }) => name !== victim).length;
    const known = () => deaths.filter(({ of, at }) => of === victim && at >= began);
    await fail();
    await cluster.until(() => known().length === others);
    return known().at(-1)!.at - began;
  };
  return cluster.run(async () => {
    await cluster.form(names, options, (node) => {
      node.on("trouble", () => {});
      node.on("fail", ({ member, reason }) => {
        deaths.push({ by: node.name, of: member.name, at: cluster.now(), reason });
      });
      program?.(node);
    });
    await cluster.sleep("5s");
    return play({ cluster, names, deaths, msUntilKnown });
  });
}
