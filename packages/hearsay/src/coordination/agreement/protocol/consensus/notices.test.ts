import { expect, test } from "vitest";
import { NEVER } from "../../../../core/kernel/index.ts";
import type { PeerId, Peers } from "../../../../core/kernel/index.ts";
import { ringPlaceOf } from "../../../../core/multicast/index.ts";
import { LedRing } from "../test/led-ring.ts";
import type { NoticeMulticast } from "../wire.ts";
import { Notices } from "./notices.ts";
import { noticeOf } from "../group/status-messages.ts";

test("a notice is repeated with a backoff until its acknowledgement includes every member", () => {
  const step = new LedRing("majority", "ab");
  const peers = { has: () => true, nameOf: () => "b" } as unknown as Peers;
  const notices = new Notices({
    self: "a",
    peers,
    cluster: step.cluster,
    noticeOf: (_ring, serial) => noticeOf(step.ring, "a", serial),
  });
  const multicasts: NoticeMulticast[] = [];
  const effects = {
    post: (_peer: PeerId, multicast: NoticeMulticast) => multicasts.push(multicast),
    expect() {},
  };
  const at = (now: number) => ({ now, effects }) as unknown as Parameters<Notices["timeout"]>[0];
  notices.spread("r", at(0));
  for (const [ms, sum, next] of [
    [0, 0, 2000],
    [2000, 0, 6000],
    [6000, ringPlaceOf("b"), NEVER],
  ] as const) {
    notices.timeout(at(ms));
    notices.onAck(
      step.cluster.peerOf("b"),
      { type: "noticed", id: multicasts.pop()!.id, sum },
      at(ms),
    );
    expect(notices.deadline).toBe(next);
  }
});
