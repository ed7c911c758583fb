import { expect, test } from "vitest";
import { PeerTable } from "../composition/index.ts";
import { parseAddress } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import { ClusterRoster } from "./roster.ts";

test("the roster names a member and a sender whose rows are freed, and no other peer", () => {
  const peers = new PeerTable();
  const intern = (name: string, port: number) =>
    peers.intern(name, parseAddress(`10.0.0.1:${port}`));
  const all = [intern("member", 1), intern("sender", 2), intern("stranger", 3)] as const;
  const roster = new ClusterRoster(peers);
  roster.handle({ type: "peerUp", peer: all[0] }, "member", 0 as Instant);
  roster.onMessageFrom("sender", all[1]);
  for (const peer of all) peers.release(peer);
  peers.sweep();
  expect(all.map((peer) => roster.nameOf(peer))).toEqual(["member", "sender", undefined]);
});
