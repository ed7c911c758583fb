import { expect, test } from "vitest";
import { HAS_DATABASE } from "../../../../core/kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers } from "../../../../core/kernel/index.ts";
import { UNKNOWN_LEADER } from "./arbiter-calls.ts";
import { ClusterState } from "../cluster-state.ts";
import type { LeaderRecord } from "../ring-state.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { noteExistingRing } from "../grants/tick-memory.ts";
import { isRowRecorded, recordSharing, tickRouteOf } from "./tick-rows.ts";
import type { TickRoute } from "./tick-rows.ts";

const CALL = { askedAt: 10_000 as Instant, ttlMs: 1000 };
const recordOf = (more: Partial<LeaderRecord>) => JSON.stringify({ ...UNKNOWN_LEADER, ...more });

test.for<[Partial<LeaderRecord> | undefined, TickRoute]>([
  [{ sharedAt: 7000 }, "row"],
  [{ sharedAt: 7001 }, "ringThenRow"],
  [{}, "ringThenRow"],
  [{ sharedAt: 0, seats: [] }, "unknown"],
  [undefined, "unknown"],
])(
  "a row is enough three times ttlMs after an active ring was shared: %j gives %s",
  ([record, route]) => {
    const { ring, cluster } = new LedRing("arbiter").following("b");
    const value = record && recordOf(record);
    expect([
      tickRouteOf(ring, cluster, value, CALL),
      isRowRecorded(cluster, value, 10_000, 1000),
    ]).toEqual([route, route === "row"]);
  },
);

test.for<RingCase>([
  ["a follower claims no rows", (step) => step.register("d")],
  ["another policy is seen", (step) => noteExistingRing(step.withoutState(), "majority")],
])("the ring is recorded as shared when %s", ([, arrange]) => {
  const step = new LedRing("arbiter");
  step.at(100).ring.claimsRows = true;
  for (const name of "abc") step.configure(name, { claimsRows: true });
  expect(recordSharing(step)).toEqual({ sharedAt: 0 });
  arrange(step);
  expect(recordSharing(step)).toEqual({ sharedAt: 100 });
});

test("a leader that claims no rows records no time", () => {
  expect(recordSharing(new LedRing("arbiter"))).toEqual({});
});

test.for([false, true])(
  "a row is enough only if every member has the database: %s",
  (hasDatabase) => {
    const { ring, now } = new LedRing("arbiter").following("b");
    const peers = {
      has: () => true,
      addressOf: String,
      understands: (_peer: PeerId, what: unknown) => hasDatabase || what !== HAS_DATABASE,
    } as unknown as Peers;
    const cluster = new ClusterState(peers, false, true);
    cluster.handle({ type: "peerUp", peer: 2 } as NodeSignal, "b", now);
    const value = recordOf({ sharedAt: 0 });
    expect([
      tickRouteOf(ring, cluster, value, CALL) === "row",
      isRowRecorded(cluster, value, 10_000, 1000),
    ]).toEqual([hasDatabase, hasDatabase]);
  },
);
