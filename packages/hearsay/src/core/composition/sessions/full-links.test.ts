/** Sessions wait for their link, and lose nothing on it, however much they have to say. */
import { expect, test } from "vitest";
import { parseAddress, parseChannels, RecordedEffects, Sfc32 } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";
import { Requests } from "../../../cluster/requests/protocol/index.ts";
import type { RequestReceived } from "../../../cluster/requests/protocol/index.ts";
import { NodeMachine } from "../node-machine.ts";
import { PeerTable } from "../peer-table.ts";
import { Hand } from "../test/hand.ts";

const FRAME_BYTES = 64 << 10;
const COUNT = 200;

function machineOf(name: "a" | "b"): NodeMachine {
  const other = name === "a" ? "b" : "a";
  const addresses = { a: parseAddress("10.0.0.1:1"), b: parseAddress("10.0.0.2:1") };
  const peers = new PeerTable();
  const peer = peers.intern(other, addresses[other]);
  peers.setChannels(peer, parseChannels("j"));
  const requests = new Requests({ name, peers });
  const up = { type: "signal", signal: { type: "peerUp", peer } } as const;
  requests.handle(up, 0 as Instant, new Sfc32(1), new RecordedEffects());
  const config = { maxFrameBytes: FRAME_BYTES, maxLinkBacklogBytes: FRAME_BYTES };
  return new NodeMachine({ name, address: addresses[name], peers, tenants: [requests], config });
}

test("requests of a hundred times what a link may hold all arrive, in their order", () => {
  const [a, b] = [machineOf("a"), machineOf("b")];
  const hand = new Hand(a, b);
  hand.start();
  hand.hold = true;
  for (let id = 1; id <= COUNT; id++) {
    const value = { payload: new Uint8Array(FRAME_BYTES / 2).fill(id), isJson: false };
    const flags = { isStream: false, isRetry: false, timeoutMs: 1000 };
    const command = {
      type: "request",
      id,
      to: "b",
      handler: "h",
      key: undefined,
      ...value,
      ...flags,
    };
    hand.give(a, { type: "command", tenant: "requests", command });
  }
  hand.hold = false;
  hand.flush();
  const received = hand.events
    .map(({ event }) => event as RequestReceived)
    .filter(({ type }) => type === "requestReceived");
  expect(received.map(({ payload }) => payload?.[0])).toEqual(
    Array.from({ length: COUNT }, (_, i) => i + 1),
  );
  expect(a.stats().drops).toEqual({});
});
