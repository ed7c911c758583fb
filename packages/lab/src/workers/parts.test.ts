import { afterEach, expect, it } from "vitest";
import { Crowd } from "hearsay/sim";
import { receiveParts, withSimulationProgress } from "./parts.ts";
import type { Simulated } from "./parts.ts";

afterEach(() => receiveParts(undefined));

it("tells the rounds of a simulation that knows nothing of it", () => {
  const reported: Simulated[] = [];
  receiveParts((_, simulated) => void (simulated !== undefined && reported.push(simulated)));
  const rounds = withSimulationProgress(() => {
    const crowd = new Crowd({ seed: 1, size: 2, tenants: () => [] });
    let count = 0;
    for (; reported.length < 2; count++) crowd.round(1);
    return count;
  });
  expect(reported.reduce((sum, one) => sum + one.rounds, 0)).toBe(rounds);
});
