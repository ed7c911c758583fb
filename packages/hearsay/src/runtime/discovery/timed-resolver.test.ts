/** Nodes whose list has a name that resolves slowly or never. */
import { expect, test } from "vitest";
import type { Address } from "../../core/kernel/index.ts";
import { fakeHosts, pass } from "../../node/test/fake-hosts.ts";

test.each(["seeds", "discovery"])(
  "in %s, hanging names hide no address, and are looked up once",
  async (option) => {
    const asked: string[] = [];
    const { launch } = fakeHosts((name) => (asked.push(name), new Promise(() => {})));
    await launch(["10.0.0.1"]);
    const names = ["a.test", "b.test", "c.test"];
    const { node } = await launch(["10.0.0.2"], { [option]: [...names, "10.0.0.1"] });
    await pass(2500);
    expect(node.members()).toHaveLength(2);
    await pass(20_000);
    expect(asked).toEqual(names);
  },
);

test.each(["seeds", "discovery"])(
  "in %s, an answer that comes after its timeout is used",
  async (option) => {
    const { launch } = fakeHosts(
      // Real time: none passes, because the timers are fake.
      () => new Promise((resolve) => setTimeout(resolve, 7000, ["10.0.0.1:7946" as Address])),
    );
    await launch(["10.0.0.1"]);
    const { node, troubles } = await launch(["10.0.0.2"], { [option]: ["slow.test"] });
    await pass(6000);
    expect(node.readyBy).toBeUndefined();
    expect(troubles).toEqual([expect.stringContaining("did not resolve within 2000 ms")]);
    await pass(20_000);
    expect(node.readyBy).toBe("joined");
  },
);
