/** The default protocols of `createGossip` in a large crowd that starts at once from one seed. */
import { expect, test } from "vitest";
import { hasTurn } from "../../../../scripts/gate.mjs";
import type { PeerId } from "../../../hearsay/src/core/kernel/index.ts";
import { partialViewTenants } from "../test/partial-views.ts";
import { Crowd } from "./crowd.ts";

const SIZE = hasTurn(0) ? 10_000 : 150;
const PUBLISHERS = 20;

test(`every message of 20 publishers reaches ${SIZE} nodes, also after a third have crashed`, () => {
  const received = new Map<PeerId, number>();
  let total = 0;
  const crowd = new Crowd({
    seed: 1,
    size: SIZE,
    latencyMs: [1, 10],
    tenants: ({ self, name, peers, rng }) =>
      partialViewTenants("plumtree", { name, address: peers.addressOf(self) }, peers, rng),
    onEvent: (node, { type }) => {
      if (type !== "delivered") return;
      received.set(node, (received.get(node) ?? 0) + 1);
      total++;
    },
  });
  const join = { type: "join", contacts: [{ address: crowd.peers.addressOf(0 as PeerId) }] };
  for (const node of crowd.live) crowd.command(node, "hyparview", join);
  crowd.run(2000);
  const publishers = crowd.live.filter((node) => node % 3 === 1).slice(-PUBLISHERS);
  const publish = { type: "publish", topic: "t", payload: new Uint8Array(4096) };
  const nodesWithWrongCount = (): PeerId[] => {
    received.clear();
    total = 0;
    for (const node of publishers) crowd.command(node, "plumtree", publish);
    const expected = PUBLISHERS * crowd.live.length;
    crowd.runUntil(() => total >= expected, 30_000);
    return crowd.live.filter((node) => received.get(node) !== PUBLISHERS);
  };
  expect(nodesWithWrongCount()).toEqual([]);
  // The seed crashes too, and the next messages start on broken trees.
  for (const node of crowd.live.filter((one) => one % 3 === 0)) crowd.kill(node);
  expect(nodesWithWrongCount()).toEqual([]);
});
