/** With one half-broken member, the calls of the healthy members still succeed, and stay fast. */
import { describe, expect, test } from "vitest";
import { hasTurn, isNightly, sized } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { afflict, AILMENTS } from "../../../../../simulator/src/test/half-broken.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const POLICIES = ["all", "majority"] as const;
const ROUNDS = 101;
/** Not a divisor of any failure's period. */
const ROUND_MS = 230;
const CALL_TIMEOUT_MS = 10_000;

type Calls = Record<string, (key: string) => Promise<unknown>>;

/** A publication completes when every healthy member has it. */
function callsOf(node: HearsayNode, arrivals: Map<string, () => void>, healthy: number): Calls {
  node.on("trouble", () => {});
  for (const policy of POLICIES) {
    node.ring(policy, { policy });
    node.handle(policy, () => 1);
  }
  const map = node.map<number>("map", { policy: "majority" });
  const topic = node.topic<string>("topic");
  topic.subscribe(({ value }) => node.name === "sick" || arrivals.get(value)?.());
  return {
    request: (key) => node.request("all", key),
    agreedRequest: (key) => node.request("majority", key),
    set: (key) => map.set(`set ${key}`, 1, { copies: 1 }),
    update: (key) => map.update(key, () => 1),
    latest: (key) => map.latest(`latest ${key}`),
    lock: (key) => node.lock(key, () => 1, { policy: "majority" }),
    publish: (key) =>
      new Promise<void>((resolve, reject) => {
        let missing = healthy;
        arrivals.set(key, () => --missing === 0 && resolve());
        topic.publish(key).catch(reject);
      }),
  };
}

/** The share of failed calls and the 99th percentile of the latency, for each kind of call. */
async function measure(cluster: VirtualCluster, callers: readonly Calls[], rounds = ROUNDS) {
  const times: Record<string, number[]> = {};
  for (let round = 0; round < rounds; round++) {
    const began = cluster.now();
    for (const [kind, call] of Object.entries(callers[round % callers.length]!)) {
      const ofKind = (times[kind] ??= []);
      ofKind[round] = Infinity;
      call(`key ${began}`).then(
        () => (ofKind[round] = cluster.now() - began),
        () => {},
      );
    }
    await cluster.sleep(ROUND_MS);
  }
  const end = cluster.now() + CALL_TIMEOUT_MS;
  while (cluster.now() < end && Object.values(times).flat().includes(Infinity))
    await cluster.sleep(500);
  return Object.entries(times).map(([kind, all]) => ({
    kind,
    failed: all.filter((ms) => ms > CALL_TIMEOUT_MS).length / rounds,
    p99: all.toSorted((a, b) => a - b)[Math.ceil(0.99 * rounds) - 1]!,
  }));
}

/** Records each owner of one of the sick member's keys, as a healthy member sees it. */
function followKey(cluster: VirtualCluster, policy: (typeof POLICIES)[number]): string[] {
  const ring = cluster.node("n1").ring(policy, { policy });
  const keys = Array.from({ length: 2000 }, (_, i) => `${i}`);
  const key = keys.find((one) => ring.owner(one) === "sick")!;
  const owners = ["sick"];
  const ownerOf = (): string => {
    try {
      return ring.owner(key);
    } catch (error) {
      // This node is taking the key over.
      expect(error).toMatchObject({ code: "ERR_NO_OWNER", received: "handover" });
      return "n1";
    }
  };
  const look = (): void => {
    cluster.setTimeout(look, 100);
    if (ring.view?.halt !== undefined) return;
    const owner = ownerOf();
    if (owner !== owners.at(-1)) owners.push(owner);
  };
  look();
  return owners;
}

const CASES = [
  [5, AILMENTS.slice(0, sized(1, AILMENTS.length))],
  [100, AILMENTS.filter((_, i) => hasTurn(i))],
] as const;

describe.each(CASES.filter(([, { length }]) => length > 0))(
  "among %i members",
  (size, ailments) => {
    test.each(ailments)("%s", async (ailment) => {
      const cluster = new VirtualCluster({
        seed: 1,
        network: { latencyMs: [0.5, 2] },
      });
      const others = Array.from({ length: size - 1 }, (_, i) => `n${i}`);
      const arrivals = new Map<string, () => void>();
      // The sick member opens everything first, so that it is the leader.
      const [sick, ...nodes] = await cluster.form(["sick", ...others]);
      await measure(cluster, [callsOf(sick!, arrivals, others.length)], 1);
      const callers = nodes.map((node) => callsOf(node, arrivals, others.length));
      await measure(cluster, callers, size);
      const healthy = await measure(cluster, callers);
      const histories = POLICIES.map((policy) => followKey(cluster, policy));

      const heal = afflict(cluster, ailment, "sick", others);
      const began = cluster.now();
      await cluster.sleep("2m");
      const results = await measure(cluster, callers);
      // Ten minutes of 100 members take too long even for the nightly run.
      if (isNightly && size === 5) await cluster.sleep(began + 600_000 - cluster.now());
      heal();
      await cluster.sleep("200s");

      expect([...healthy, ...results].filter(({ failed }) => failed >= 0.01)).toEqual([]);
      expect(results.filter(({ p99 }, i) => p99 > 2 * healthy[i]!.p99)).toEqual([]);
      for (const owners of histories) {
        expect(owners.length - 1, owners.join()).toBeLessThanOrEqual(4);
        expect(owners.at(-1)).toBe("sick");
      }
    });
  },
);
