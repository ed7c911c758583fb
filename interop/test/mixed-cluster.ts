/** hearsay nodes in this process and Serf agents in their own, which all end together. */
import { createNode } from "hearsay";
import type { HearsayNode, NodeOptions } from "hearsay";
import { LOOPBACK, sized } from "../../scripts/gate.mjs";
import { SerfAgent } from "./serf.ts";
import { until } from "./until.ts";

export class MixedCluster {
  readonly #nodes: HearsayNode[] = [];
  readonly #agents: SerfAgent[] = [];

  /** A started node of the `local` preset. */
  async node(name: string, options: Partial<NodeOptions> = {}): Promise<HearsayNode> {
    const node = createNode({ name, ...LOOPBACK, ...options });
    this.#nodes.push(node);
    await node.start();
    return node;
  }

  /**
   * A running agent of the `local` profile, unless the flags say otherwise. That profile gives a stream one second, which a busy
   * machine can miss, so the gate takes `lan`.
   */
  async agent(
    name: string,
    tags: Record<string, string> = {},
    ...flags: string[]
  ): Promise<SerfAgent> {
    const agent = await SerfAgent.start(name, tags, `-profile=${sized("lan", "local")}`, ...flags);
    this.#agents.push(agent);
    return agent;
  }

  async end(): Promise<void> {
    await Promise.all(this.#nodes.splice(0).map((node) => node.stop()));
    for (const agent of this.#agents.splice(0)) agent.kill();
  }
}

/** Waits until an agent lists exactly these rows. On a busy machine a member can seem dead for a moment. */
export async function lists(agent: SerfAgent, rows: readonly string[]): Promise<void> {
  let seen: string[] = [];
  const what = (): string => `${agent.name} lists ${rows.join()}, not ${seen.join()}`;
  await until(what, 0, async () => (seen = await listed(agent)).join() === rows.join());
}

/** `name status` of all members that an agent or a node knows, including those that are gone. */
export async function listed(member: SerfAgent | HearsayNode): Promise<string[]> {
  if (member instanceof SerfAgent) {
    return (await member.members()).map(({ name, status }) => `${name} ${status}`).toSorted();
  }
  return member
    .members({ gone: true })
    .map(({ name, state }) => `${name} ${state}`)
    .toSorted();
}
