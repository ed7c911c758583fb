import { expect, test, vi } from "vitest";
import { streamOrBroadcast } from "./peers-of-9fb040c.ts";
import type { PubSubPorts } from "./pub-sub-ports.ts";

test("publications take the overlay only while there may be a member of 9fb040c", () => {
  let hasMembers = true;
  const streams: Partial<PubSubPorts> = {
    hasMembersOf9fb040c: () => hasMembers,
    mustWait: () => false,
  };
  const [stream, publish] = [vi.fn<() => void>(), vi.fn<() => void>()];
  const overlay = { maxPayloadBytes: 9, isCongested: () => true, isReady: () => false, publish };
  const carrier = streamOrBroadcast(streams as PubSubPorts, overlay, stream);
  const publishOnce = () => {
    carrier.publish({ type: "publish", topic: "t", payload: new Uint8Array(1) });
    const counts = { broadcast: publish.mock.calls.length, streamed: stream.mock.calls.length };
    return { ...counts, isCongested: carrier.isCongested("t"), isReady: carrier.isReady() };
  };

  expect(publishOnce()).toEqual({ broadcast: 1, streamed: 0, isCongested: true, isReady: false });
  hasMembers = false;
  expect(publishOnce()).toEqual({ broadcast: 1, streamed: 1, isCongested: false, isReady: true });
});
