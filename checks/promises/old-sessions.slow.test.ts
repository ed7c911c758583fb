/** Nodes of 0.4.1 keep a copy of all durable sessions, and later nodes keep none. */
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, test } from "vitest";
import { nodesOf } from "./simulated.mjs";

const makeOld = await nodesOf("0.4.1");
const OPTIONS = { durable: true, policy: "listed-majority", forwardUpdates: true } as const;

// The member with the lowest name polls the database for both.
test.each(["a", "z"])("durable sessions are shared with a node of 0.4.1 named %s", async (name) => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) => (options.name === name ? makeOld(options, ports) : undefined),
  });
  await cluster.run(async () => {
    await cluster.form([name, "new"], { database: new VirtualDatabase(cluster) });
    const open = (member: string) =>
      cluster.node(member).map<string>("hearsay.sessions sessions", OPTIONS);
    const [old, current] = [open(name), open("new")];
    await Promise.all([old.ready(), current.ready()]);
    await old.update("ann", () => "login");
    await old.update("bob", () => "login");
    await current.update("ann", (value) => `${value}, logout`);
    await cluster.sleep(100);
    expect(old.get("ann")).toBe("login, logout");
    await cluster.sleep("12s");
    expect([old.size, current.size]).toEqual([2, 0]);
    await cluster.node(name).close();
    expect(await current.latest("bob")).toBe("login");
  });
});
