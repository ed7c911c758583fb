/** Many short-lived nodes write and stop, without a leave, beside one node that stays. Most members have then ended unnoticed. */
import { expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const JOBS = sized(40, 100);

const CASES = [
  { atOnce: 1, copies: 0, lifeMs: 0 },
  { atOnce: 1, copies: 1, lifeMs: 0 },
  { atOnce: 10, copies: 0, lifeMs: 0 },
  { atOnce: 10, copies: 1, lifeMs: 0 },
  { atOnce: 10, copies: 1, lifeMs: 300 },
  { atOnce: 5, copies: 0, lifeMs: 6000 },
];

test.each(CASES)(
  "no write is lost: $atOnce at once, $copies copies, a life of up to $lifeMs ms",
  { timeout: 300_000 },
  async ({ atOnce, copies, lifeMs }) => {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.2, 2] } });
    const scenario = async (): Promise<void> => {
      const keeper = await cluster.launch({ name: "keeper" });
      const [results, runs] = [keeper.map("results"), keeper.counter("runs")];
      let started = 0;
      const work = async (): Promise<void> => {
        while (started < JOBS) {
          const job = await cluster.launch({ name: `job-${started++}`, seeds: ["keeper"] });
          await job.map("results").set(job.name, true, { copies });
          await job.counter("runs").add(1, { copies });
          await cluster.sleep(lifeMs * cluster.random());
          await job.stop();
          await cluster.kill(job);
        }
      };
      await Promise.all(Array.from({ length: atOnce }, work));
      expect([results.size, runs.value]).toEqual([JOBS, JOBS]);
    };
    await cluster.run(scenario, { within: "1h" });
  },
);
