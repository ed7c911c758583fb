import { expect, test, vi } from "vitest";
import { failureOf, simulate } from "./test/durable-cluster.ts";

test("an update whose function hangs times out, and so does one that waits behind it", () =>
  simulate(async ({ replica }) => {
    const map = await replica("a");
    const second = vi.fn<() => number>(() => 2);
    const failures = await Promise.all([
      failureOf(map.update("k", () => new Promise<number>(() => {}), { timeoutMs: 2000 })),
      failureOf(map.update("k", second, { timeoutMs: 500 })),
    ]);
    expect(failures).toMatchObject([
      { code: "ERR_TIMEOUT", mayHaveRun: false, message: expect.stringContaining("not returned") },
      { code: "ERR_DATABASE", mayHaveRun: false, message: expect.stringContaining("earlier") },
    ]);
    expect(second).not.toHaveBeenCalled();
    await map.update("k", (value = 0) => value + 1);
    expect(map.get("k")).toBe(1);
  }));
