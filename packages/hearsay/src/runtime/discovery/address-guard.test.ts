/** Nodes on hosts that get their address late, or lose it. */
import { expect, test } from "vitest";
import type { Address } from "../../core/kernel/index.ts";
import { MemoryNetwork } from "../host/memory-network.ts";
import { DEAF_LISTENER } from "../host/transport.ts";
import { noop } from "../noop.ts";
import { fakeHosts, pass } from "../../node/test/fake-hosts.ts";
import { SteppedClock } from "../../node/test/stepped-clock.ts";
import { AddressGuard } from "./address-guard.ts";

test.each([
  { seeds: ["10.0.0.1"] },
  { discovery: ["10.0.0.1"] },
  { seeds: ["127.0.0.1", "a.test"] },
])("with %j, start() waits for the host's first address", async (options) => {
  const { launch } = fakeHosts();
  await launch(["10.0.0.1"]);
  const hosts: string[] = [];
  const { node, troubles } = await launch(hosts, options);
  await pass(10_000);
  expect(troubles).toEqual([expect.stringContaining("start() waits up to 30000 ms")]);
  hosts.push("10.0.0.2");
  await pass(600);
  expect(node.address).toBe("10.0.0.2:7946");
});

test.each([{}, { seeds: ["127.0.0.1"] }, { discovery: () => [] }])(
  "a cluster on an offline machine starts at once (%#)",
  async (options) => {
    const { node, troubles } = await fakeHosts().launch([], options);
    expect([node.address, node.addressError, troubles]).toEqual(["127.0.0.1:7946", undefined, []]);
  },
);

test.each([
  ["join", [], ["10.0.0.1"]],
  ["admit", ["10.0.0.2"], []],
])("a node that fell back to loopback does not %s another host", async (_, ofOther, seeds) => {
  const { launch } = fakeHosts();
  const other = await launch(["10.0.0.1"], { seeds: ofOther });
  const { node, troubles } = await launch([], { seeds });
  await pass(35_000);
  expect(other.node.members({ gone: true })).toHaveLength(1);
  expect(node.addressError?.code).toBe("ERR_ADDRESS_UNAVAILABLE");
  expect(troubles).toContainEqual(expect.stringContaining("with the host 10.0.0.1"));
});

test.each(["127.0.0.1:9000", "10.8.0.1:9000"])(
  "the explicit address %s need not be the host's",
  async (advertise) => {
    const { launch } = fakeHosts();
    const other = await launch(["10.0.0.1"]);
    const { node } = await launch(["10.0.0.2"], { advertise, seeds: ["10.0.0.1"] });
    await pass(100);
    expect(other.node.members().map(({ address }) => address)).toContain(advertise);
    await pass(15_000);
    expect(node.addressError).toBeUndefined();
  },
);

test("a node is unhealthy while its address is gone, but not after a brief gap", async () => {
  const hosts = ["10.0.0.1"];
  const { node, troubles } = await fakeHosts().launch(hosts);
  const codeAfter = async (host: string, ms: number): Promise<unknown> => {
    hosts[0] = host;
    await pass(ms);
    return node.addressError?.code;
  };
  expect(await codeAfter("10.0.0.9", 5000)).toBeUndefined();
  expect(await codeAfter("10.0.0.1", 5000)).toBeUndefined();
  expect(await codeAfter("10.0.0.9", 10_000)).toBe("ERR_ADDRESS_UNAVAILABLE");
  expect(await codeAfter("10.0.0.1", 5000)).toBeUndefined();
  expect(troubles).toEqual([expect.stringContaining("no longer has the address 10.0.0.1")]);
});

test("a program without a listener gets one warning while start() waits for an address", async () => {
  const hosts: string[] = [];
  const warnings: string[] = [];
  await fakeHosts().launch(hosts, { seeds: ["10.0.0.9"] }, ({ message }) => warnings.push(message));
  await pass(10_000);
  expect(warnings).toEqual([expect.stringContaining("has only a loopback address")]);
  hosts.push("10.0.0.1");
  await pass(600);
});

test("a program without a listener gets one warning when its address is gone", async () => {
  const hosts = ["10.0.0.1"];
  const warnings: string[] = [];
  await fakeHosts().launch(hosts, {}, ({ message }) => warnings.push(message));
  hosts.pop();
  await pass(20_000);
  expect(warnings).toEqual([expect.stringContaining("no longer has the address 10.0.0.1")]);
});

test("a guarded transport still reports its errors", async () => {
  const clock = new SteppedClock();
  const guard = new AddressGuard(
    { clock, ownHosts: () => ["10.0.0.1"] },
    { reportThrottled: noop, warnIfUnheard: noop },
  );
  const network = new MemoryNetwork({ defer: (task) => queueMicrotask(task) });
  const transport = guard.protect(network.transport("10.0.0.1:7946"));
  const errors: Error[] = [];
  await transport.bind({
    datagram: noop,
    accept: () => DEAF_LISTENER,
    trouble: (error) => errors.push(error),
  });
  transport.send("10.0.0.2:7946" as Address, new Uint8Array(70_000));
  await clock.advance();
  await transport.close();
  expect(errors).toMatchObject([{ message: expect.stringContaining("70000") }]);
});

test("a node that has lost its address stops the job that it ran by its tie-break", async () => {
  const { launch } = fakeHosts();
  const hosts = ["10.0.0.1"];
  const { node } = await launch(hosts);
  const job = node.single("job", () => {});
  await pass(7000);
  const other = await launch(["10.0.0.2"], { seeds: ["10.0.0.1"] });
  other.node.single("job", () => {});
  await pass(3000);
  other.silence();
  await pass(20_000);
  expect(job.isHere).toBe(true);
  hosts[0] = "10.0.0.9";
  await pass(7100);
  expect(job.isHere).toBe(false);
  expect(node.jobs()[0]?.halt?.words).toContain("has lost the node's address");
});
