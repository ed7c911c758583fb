import { expect, it } from "vitest";
import { CONFIGURATIONS } from "../configurations.ts";
import { CRASH } from "./crash.ts";

it.each(["swim", "hearsay"] as const)(
  "crashes members just before a round if all probe in step (%s)",
  (name) => {
    const { membership } = CONFIGURATIONS[name];
    const small = { n: 8, crashes: 4, until: "suspected", inStep: true } as const;
    const { firstPingMs = [] } = CRASH.run({ ...CRASH.defaults, ...small, membership }, 1);
    expect(firstPingMs).toHaveLength(4);
    // Whole rounds of a second. A ping that left before the crash would give 990 or more.
    for (const ms of firstPingMs) expect(ms % 1000).toBeLessThanOrEqual(1);
  },
);
