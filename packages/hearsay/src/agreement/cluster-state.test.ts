import { expect, test } from "vitest";
import { PeerTable } from "../composition/index.ts";
import { parseAddress } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import { ClusterState } from "./cluster-state.ts";

test("agreement names a member and a sender whose rows are freed, and no other peer", () => {
  const peers = new PeerTable();
  const intern = (name: string, port: number) =>
    peers.intern(name, parseAddress(`10.0.0.1:${port}`));
  const all = [intern("member", 1), intern("sender", 2), intern("stranger", 3)] as const;
  const state = new ClusterState(peers);
  state.handle({ type: "peerUp", peer: all[0] }, "member", 0 as Instant);
  state.onMessageFrom("sender", all[1]);
  for (const peer of all) peers.release(peer);
  peers.sweep();
  expect(all.map((peer) => state.nameOf(peer))).toEqual(["member", "sender", undefined]);
});
