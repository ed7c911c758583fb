import { expect, test, vi } from "vitest";
import type { Address, Discovery, Instant } from "../../../core/kernel/index.ts";
import type { Ports } from "../../../runtime/host/clock.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import { resolveNodeOptions } from "../../../node/options/resolve-options.ts";
import { chooseOwnAddress } from "./own-address.ts";

const [GATEWAY, OVERLAY, IPV6] = ["172.18.0.2:0", "10.0.1.2:0", "[fd00::2]:0"] as const;

/** A host whose overlay has a small MTU. Its clock jumps to each timer once no promise is pending. */
function choose(options: Partial<NodeOptions>, isAmbiguous = true) {
  let now = 0;
  const wake = (at: number, callback: () => void): (() => void) => {
    const timer = setImmediate(() => ((now = at), callback()));
    return () => clearImmediate(timer);
  };
  const networks: Ports["networks"] = () => ({
    addresses: [GATEWAY as Address, OVERLAY as Address, IPV6 as Address],
    isAmbiguous,
    sourceFor: async (peer) =>
      (peer.startsWith("[") ? IPV6 : peer.startsWith("10.0.1.") ? OVERLAY : GATEWAY) as Address,
    maxPacketBytes: (address) => (address === OVERLAY ? 1252 : 1472),
  });
  const resolver = { resolve: async (host: string) => [`${host}:7946`] };
  const ports = { clock: { now: () => now as Instant, wake }, resolver, networks };
  const troubles: string[] = [];
  const reportThrottled = (_: string, describe: () => Error) => troubles.push(describe().message);
  const stop = new AbortController();
  const checked = resolveNodeOptions({ name: "a", ...options });
  const own = chooseOwnAddress(
    checked,
    ports as never,
    { reportThrottled, warnIfUnheard: () => {} },
    stop.signal,
  );
  return { own, troubles, stop, elapsed: () => now };
}

const listingAll = (find: Discovery["find"]): Discovery => ({ name: "DNS", listsAll: true, find });

test.each([
  ["its listed address, even against the routes", ["10.0.1.2", "10.9.0.1", "10.9.0.2"], OVERLAY],
  ["the route to most entries", ["10.9.0.1", "10.0.1.3", "10.0.1.4"], OVERLAY],
  ["the listed address with most routes", ["172.18.0.2", "10.0.1.2", "10.0.1.3"], OVERLAY],
  ["the only listed family", ["[fd00::3]"], IPV6],
  ["the likelier of two families", ["[fd00::3]", "[fd00::4]", "10.0.1.3"], OVERLAY],
])("a node advertises %s", async (_, entries, address) => {
  expect((await choose({ discovery: entries }).own)?.advertise).toBe(address);
  expect((await choose({ seeds: entries }).own)?.advertise).toBe(address);
});

test("packets fit the chosen interface, unless the program has raised their size", async () => {
  const discovery = ["10.0.1.3"];
  expect((await choose({ discovery }).own)?.composition.packetBytes).toBe(1252);
  const raised = await choose({ discovery, composition: { packetBytes: 8000 } }).own;
  expect(raised?.composition.packetBytes).toBe(8000);
});

test("a registry is read without registering the guess", async () => {
  const find = vi.fn<Discovery["find"]>();
  const registry = { ...listingAll(find), isRegistry: true };
  const peeking = choose({ discovery: { ...registry, peek: () => ["10.0.1.3"] } });
  expect((await peeking.own)?.advertise).toBe(OVERLAY);
  const blind = choose({ discovery: registry });
  expect([(await blind.own)?.advertise, blind.elapsed()]).toEqual([GATEWAY, 0]);
  expect(find).not.toHaveBeenCalled();
});

test.each([
  ["lists nothing", () => [], "start() waits up to 30000 ms"],
  ["fails", () => Promise.reject(new Error("status 403")), "status 403"],
  ["hangs", () => new Promise<never>(() => {}), "expected an answer within 5000 ms"],
])("if the provider %s, the node says so, and guesses after 30 s", async (_, find, content) => {
  const { own, troubles, elapsed } = choose({ discovery: listingAll(find) });
  expect((await own)?.advertise).toBe(GATEWAY);
  expect(elapsed()).toBeGreaterThanOrEqual(30_000);
  expect(elapsed()).toBeLessThanOrEqual(35_500);
  expect(troubles).toContainEqual(expect.stringContaining(content));
});

test("a node waits neither on a single network nor for a list that may stay empty", async () => {
  const waits = [choose({ discovery: listingAll(() => []) }, false), choose({ discovery: [] })];
  for (const { own, elapsed } of waits) {
    expect([(await own)?.advertise, elapsed()]).toEqual([GATEWAY, 0]);
  }
});

test("stopping the node ends the wait, and aborts the lookup", async () => {
  const find = vi.fn<Discovery["find"]>(() => new Promise(() => {}));
  const { own, stop } = choose({ discovery: listingAll(find) });
  stop.abort(new Error("stopped"));
  await expect(own).rejects.toThrow("stopped");
  expect(find.mock.calls[0]?.[0].signal.aborted).toBe(true);
});

test("a node reports a later list that names another of its addresses", async () => {
  const { own, troubles } = choose({ discovery: listingAll(() => ["10.9.0.1"]) });
  const check = async (...hosts: string[]) =>
    (await own)?.checkList?.(hosts.map((host) => `${host}:7946` as Address));
  await check("10.9.0.1");
  await check("10.0.1.2", "172.18.0.2");
  expect(troubles).toEqual([]);
  await check("10.9.0.1", "10.0.1.2");
  expect(troubles).toEqual([
    expect.stringContaining("172.18.0.2, but discovery by DNS now lists this host as 10.0.1.2"),
  ]);
});
