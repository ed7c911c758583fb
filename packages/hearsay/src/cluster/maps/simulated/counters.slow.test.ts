/**
 * A counter during deployments: nodes add, leave, crash and return, while packets are lost. Every value that a node reports is
 * checked, not only the last one.
 * @module
 */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = ["a", "b", "c", "d"];
const SEEDS = seeds(1, 20);

class Deployments {
  /** Values that cannot be true. */
  readonly wrong: string[] = [];
  readonly #cluster: VirtualCluster;
  #added = 0;

  constructor(cluster: VirtualCluster) {
    this.#cluster = cluster;
  }

  readonly watch = (node: HearsayNode): void => {
    let last = 0;
    node.counter("hits").watch(({ value }) => {
      if (value < last || value > this.#added) {
        this.wrong.push(`${node.name} counts ${value} after ${last}, of ${this.#added}`);
      }
      last = value;
    });
  };

  /** One random step. The first node stays. */
  async step(): Promise<void> {
    const cluster = this.#cluster;
    const name = this.#pick(NAMES);
    const node = cluster.nodes.find((one) => one.name === name);
    const act = this.#pick(["add", "add", "add", "add", "add", "leave", "leave", "kill", "net"]);
    if (node === undefined) await cluster.restart(name);
    else if (act === "add") this.#add(node);
    else if (act === "net") this.#changeNetwork(name);
    else if (name !== NAMES[0]) {
      if (act === "leave") await node.leave().then(() => node.stop());
      else await cluster.kill(name);
    }
    await cluster.sleep(this.#pick([0, 0, 1, 20, 300, 1000]));
  }

  #add(node: HearsayNode): void {
    this.#added++;
    const copies = this.#pick([0, 0, 1, 2]);
    // Copies may not come in time.
    node
      .counter("hits")
      .add(1, { copies })
      .catch(() => {});
  }

  #changeNetwork(name: string): void {
    const cluster = this.#cluster;
    const side = [name, this.#pick(NAMES)];
    const rest = NAMES.filter((other) => !side.includes(other));
    cluster.repair();
    cluster.links.setLoss(this.#pick([0, 0.1, 0.3]));
    if (cluster.random() < 0.3) cluster.partition([...new Set(side)], rest);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[Math.floor(this.#cluster.random() * choices.length)] as T;
  }
}

test.each(SEEDS)("no node ever counts an addition twice, or forgets one: seed %i", async (seed) => {
  const cluster = new VirtualCluster({ seed });
  const deployments = new Deployments(cluster);
  await cluster.run(async () => {
    await cluster.form(NAMES, { preset: "local", seeds: ["a"] }, deployments.watch);
    for (let i = 0; i < 120; i++) await deployments.step();
    cluster.calm();
    const values = (): number[] => cluster.nodes.map((node) => node.counter("hits").value);
    await cluster.until(() => new Set(values()).size === 1, { within: "3m" });
    expect(values()[0]).toBeGreaterThan(0);
  });
  expect(deployments.wrong).toEqual([]);
});
