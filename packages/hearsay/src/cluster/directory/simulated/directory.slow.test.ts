/** The directory, as a tenant sees it, in virtual time. */
import { expect, test } from "vitest";
import { NEVER } from "../../../core/kernel/index.ts";
import type { DirectoryInput, Peers, Tenant } from "../../../core/kernel/index.ts";
import { MAX_DIRECT } from "../../../core/multicast/index.ts";
import type { TenantContext } from "../../../runtime/options/tenant-context.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Declares what it is told, and keeps what it hears as "member name". */
class Witness implements Tenant {
  readonly name = "witness";
  readonly playsBuiltIn = true;
  readonly wire = { messages: [] };
  readonly deadline = NEVER;
  readonly known = new Set<string>();
  settled = 0;
  readonly #peers: Peers;
  readonly #sampler: TenantContext["sampler"];

  get #isLarge(): boolean {
    return this.#sampler.size > MAX_DIRECT;
  }

  constructor({ peers, sampler }: TenantContext) {
    this.#sampler = sampler;
    this.#peers = peers;
  }

  handle: Tenant["handle"] = (input, _now, _rng, effects) => {
    if (input.type !== "command") return;
    const { signalDirectory } = effects as unknown as { signalDirectory(input: unknown): void };
    signalDirectory.call(effects, input.command);
  };

  handleDirectory(input: DirectoryInput): void {
    // A survey alone settles no name.
    if (input.type === "settled" && !(input.isFirst && this.#isLarge)) this.settled++;
    if (input.type !== "changed") return;
    for (const name of input.names) {
      const fact = `${this.#peers.nameOf(input.peer)} ${name}`;
      if (input.isOpen) this.known.add(fact);
      else this.known.delete(fact);
    }
  }
}

function stage(seed: number) {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.5, 2] } });
  const witnesses = new Map<string, Witness>();
  const facts = new Set<string>();
  const witness = (name: string) => witnesses.get(name)!;
  const options = (name: string) => ({
    tenants: (context: TenantContext) => [witnesses.set(name, new Witness(context)).get(name)!],
  });
  const declare = (member: string, name: string, isOpen = true) => {
    if (isOpen) facts.add(`${member} ${name}`);
    else facts.delete(`${member} ${name}`);
    const command = { type: "declare", kind: "topic", name, isOpen };
    cluster.node(member).command("witness", command);
  };
  return {
    cluster,
    witness,
    options,
    declare,
    form: (count: number) => {
      const names = Array.from({ length: count }, (_, i) => `n${i}`);
      return cluster.form(names, options, (node) => void node.on("trouble", () => {}));
    },
    settle: async (member: string, name: string) => {
      const [before, since] = [witness(member).settled, cluster.now()];
      declare(member, name);
      await cluster.until(() => witness(member).settled > before);
      return cluster.now() - since;
    },
    forget: (member: string) => {
      for (const fact of facts) if (fact.startsWith(`${member} `)) facts.delete(fact);
    },
    /** Members whose table is not what the others have declared. */
    wrong: () => {
      const isRight = (name: string) => {
        const wanted = [...facts].filter((fact) => !fact.startsWith(`${name} `));
        const { known } = witness(name);
        return known.size === wanted.length && wanted.every((fact) => known.has(fact));
      };
      return cluster.nodes.map(({ name }) => name).filter((name) => !isRight(name));
    },
  };
}

test.each([2, 30])("among %i, all know of a name when it is settled", async (count) => {
  const { cluster, form, settle, wrong, declare } = stage(count);
  await cluster.run(async () => {
    const nodes = await form(count);
    expect(nodes.map((node) => node.stats().links)).toEqual(nodes.map(() => 0));
    expect(await settle("n1", "a")).toBeLessThan(100);
    expect(wrong()).toEqual([]);
    declare("n1", "a", false);
    await settle("n1", "b");
    expect(wrong()).toEqual([]);
    for (const { name } of nodes) declare(name, "all");
    await cluster.sleep(500);
    expect(wrong()).toEqual([]);
    expect(Math.max(...nodes.map((node) => node.stats().links))).toBeLessThan(20);
  });
});

test("a newcomer knows all names, and all know its own, when that is settled", async () => {
  const { cluster, form, settle, wrong, declare, options } = stage(3);
  await cluster.run(async () => {
    for (const { name } of await form(20)) declare(name, `of ${name}`);
    await cluster.sleep("1s");
    const node = await cluster.launch({ name: "new", ...options("new") });
    await node.join("n0");
    await settle("new", "late");
    expect(wrong()).toEqual([]);
    expect(node.stats().links).toBeLessThan(14);
  });
});

test.each([3, 20])(
  "newcomers that join %i members at once know each other when ready",
  async (count) => {
    const { cluster, form } = stage(count);
    await cluster.run(async () => {
      for (const node of await form(count)) await node.map("flags").ready();
      await cluster.sleep("3s");
      const starts = ["n0", "n1", "n2"].map(async (seed) => {
        const node = await cluster.launch({ name: `via-${seed}`, seeds: [seed] });
        const map = node.map("flags");
        await map.ready();
        return map;
      });
      const maps = await Promise.all(starts);
      await Promise.all(maps.map((map, i) => map.set(`key ${i}`, true, { copies: "all" })));
      expect(maps.map(({ size }) => size)).toEqual([3, 3, 3]);
    });
  },
);

test("members that stand still are passed over, and learn of the name when they go on", async () => {
  const { cluster, form, settle, wrong } = stage(4);
  await cluster.run(async () => {
    await form(20);
    await settle("n0", "first");
    for (let i = 1; i < 20; i += 3) {
      cluster.pause(`n${i}`);
      expect(await settle("n0", `name ${i}`)).toBeLessThan(1000);
      expect(await settle("n0", `next ${i}`)).toBeLessThan(100);
      expect(wrong()).toEqual([`n${i}`]);
      cluster.resume(`n${i}`);
      await cluster.sleep("1s");
      expect(wrong()).toEqual([]);
    }
  });
});

test.for([4, 5])(
  "what both sides of a partition have declared is known soon after its repair, seed %i",
  async (seed) => {
    const { cluster, form, wrong, declare } = stage(seed);
    await cluster.run(async () => {
      const nodes = await form(20);
      for (const { name } of nodes) declare(name, "before");
      await cluster.sleep("1s");
      cluster.partition(nodes.slice(0, 7), nodes.slice(7));
      await cluster.sleep("40s");
      for (const { name } of nodes) declare(name, "before", false);
      for (const { name } of nodes) declare(name, `meanwhile ${name}`);
      await cluster.sleep("2s");
      cluster.repair();
      const isWhole = (node: (typeof nodes)[number]) => node.stats().members.alive === 20;
      await cluster.until(() => nodes.every(isWhole), { within: "3m" });
      await cluster.sleep("3s");
      expect(wrong()).toEqual([]);
    });
  },
);

test.each([1, 2, 3, 4])("a restart within a second replaces the row, seed %i", async (seed) => {
  const { cluster, form, settle, wrong, forget } = stage(seed);
  await cluster.run(async () => {
    await form(4);
    await settle("n3", "old");
    await (await cluster.restart("n3")).ready();
    forget("n3");
    // A process that opens nothing learns from a check what the others believe.
    if (seed === 4) await cluster.sleep("16s");
    else await settle("n3", "new");
    await cluster.sleep(50);
    expect(wrong()).toEqual([]);
  });
});
