import { HearsayError } from "hearsay";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { LeaseEventJson } from "../../../answers/rings.ts";
import { ClientLeases } from "./client-leases.ts";
import { Feed } from "../../server/feed.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] }));
afterEach(() => void vi.useRealTimers());

async function granted(ttlMs?: number) {
  const leases = new ClientLeases();
  const feed = new Feed<LeaseEventJson>();
  const ring = { leaseMs: 3000 };
  const grant = new AbortController();
  const freed = vi.fn<(isReturned: boolean) => void>();
  void leases.hold({ feed, ring, ttlMs }, { signal: grant.signal, token: 7 }).then(freed);
  const [, id = ""] = /"lease":"([^"]+)"/u.exec((await feed.next()).value ?? "") ?? [];
  return { leases, feed, ring, grant, freed, id };
}

it("promises no more than the node's own lease, and no more than an ending node waits", async () => {
  const { leases, ring, id } = await granted();
  expect(leases.renew(id)).toBe(3000);
  ring.leaseMs = Infinity;
  expect(leases.renew(id)).toBe(4000);
  ring.leaseMs = 0;
  expect(() => leases.renew(id)).toThrow(expect.objectContaining({ code: "ERR_LEASE_OVER" }));
});

it("frees the grant of a client that goes at once, if it has no promise", async () => {
  const { feed, freed } = await granted();
  await feed.return();
  await vi.advanceTimersByTimeAsync(1);
  expect(freed).toHaveBeenCalledWith(false);
});

it.each(["the connection breaks", "the grant ends"])("keeps its promise when %s", async (how) => {
  const { leases, feed, grant, freed, id } = await granted();
  leases.renew(id);
  if (how === "the grant ends") {
    grant.abort(new HearsayError("ERR_LEASE_LOST", "it moves"));
    expect((await feed.next()).value).toContain('"type":"lost","code":"ERR_LEASE_LOST"');
  } else await feed.return();
  expect(() => leases.renew(id)).toThrow("this lease has expired");
  await vi.advanceTimersByTimeAsync(3599);
  expect(freed).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(freed).toHaveBeenCalledWith(false);
});

it("frees a grant that is given back, whatever was promised", async () => {
  const { leases, freed, id } = await granted();
  leases.renew(id);
  expect([leases.release(id), leases.release(id)]).toEqual([true, false]);
  await vi.advanceTimersByTimeAsync(0);
  expect(freed).toHaveBeenCalledWith(true);
});

it("takes the grant from a client that stays connected and does not renew it", async () => {
  const { leases, feed, freed, id } = await granted(10_000);
  await vi.advanceTimersByTimeAsync(9000);
  leases.renew(id);
  await vi.advanceTimersByTimeAsync(9999);
  expect(feed.isClosed).toBe(false);
  await vi.advanceTimersByTimeAsync(2);
  expect((await feed.next()).value).toContain("not renewed within 10000 ms");
  expect(feed.isClosed).toBe(true);
  expect(freed).toHaveBeenCalledWith(false);
});
