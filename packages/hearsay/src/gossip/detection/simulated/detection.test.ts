/** A second opinion on members, as an application uses it. */
import { expect, test } from "vitest";
import type { DetectionOptions, JudgementEvent } from "../../../entry/index.ts";
import { holds } from "../../../../../simulator/src/test/holds.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test.each<DetectionOptions>([
  { detector: "heartbeat", intervalMs: 40, failMs: 800 },
  { detector: "phi", intervalMs: 40, phi: { threshold: 4 } },
  { detector: "gems", intervalMs: 40, failMs: 600 },
])(
  "a node that is killed fails by $detector at all others, beside SWIM's verdict",
  async (detection) => {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.1, 1] } });
    const [a, b, c] = await cluster.form(["n0", "n1", "n2"], { preset: "local", detection });
    const reported: JudgementEvent[] = [];
    const keep = (event: JudgementEvent): void => {
      if (event.name === "n2") reported.push(event);
    };
    for (const node of [a, b]) {
      node.on("judgement", (event) => event.state === "failed" && keep(event));
    }
    await holds(
      cluster,
      () => {
        const judgements = [a, b, c].flatMap((node) => node.judgements());
        expect(judgements).toHaveLength(6);
        for (const { heartbeat } of judgements) expect(heartbeat).toBeGreaterThan(0);
      },
      8000,
    );
    expect(a.judgement("n2")?.state).toBe("alive");
    await cluster.kill(c);
    await holds(cluster, () => expect(reported).toHaveLength(2), 15_000);
    for (const event of reported) expect(event).toMatchObject({ detector: detection.detector });
    expect([a, b].map((node) => node.judgement("n2")?.state)).toEqual(["failed", "failed"]);
  },
);

test("without the option there is no second opinion, and a wrong one is refused at once", async () => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  expect(() => node.judgements()).toThrow(expect.objectContaining({ code: "ERR_STATE" }));
  const option = expect.objectContaining({ code: "ERR_OPTION" });
  for (const detection of [{ detector: "swim" }, { failMs: 0 }, "phi", true]) {
    expect(() => cluster.createNode({ name: "b", detection: detection as never })).toThrow(option);
  }
});
