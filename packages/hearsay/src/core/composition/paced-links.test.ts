/** A tenant that waits for `linkFree` loses nothing on its link, however much it has to say. */
import { expect, test } from "vitest";
import { bytes, channelMessage } from "../codec/index.ts";
import { channel, NEVER, parseAddress, parseChannels } from "../kernel/index.ts";
import type { Command, Message, PeerId, Tenant, TenantEffects } from "../kernel/index.ts";
import { NodeMachine } from "./node-machine.ts";
import { PeerTable } from "./peer-table.ts";
import { Hand } from "./test/hand.ts";

interface Piece extends Message {
  readonly type: "piece";
  readonly load: Uint8Array | undefined;
}

const LINK_BYTES = 64 << 10;
/** Two pieces fit into the backlog of a link, and a burst has four. */
const PIECE_BYTES = 30_000;
const BURST = 4;
const COUNT = 12;

const CHANNEL = channel("t");
const PIECE = channelMessage<Piece>(CHANNEL, 1, "piece", { load: bytes(PIECE_BYTES) });
const ADDRESSES = { a: parseAddress("10.0.0.1:1"), b: parseAddress("10.0.0.2:1") };

/** `a` sends numbered pieces to `b` in bursts, and asks for `linkFree` after each burst. */
function nodeOf(name: "a" | "b", isPaced: boolean) {
  const other = name === "a" ? "b" : "a";
  const peers = new PeerTable();
  const peer: PeerId = peers.intern(other, ADDRESSES[other]);
  peers.setChannels(peer, parseChannels("t"));
  const seen = { frees: 0, pieces: [] as (number | undefined)[] };
  let sent = 0;
  const burst = (effects: TenantEffects<Piece>): void => {
    if (name === "b" || sent === COUNT) return;
    for (let i = 0; i < BURST; i++) {
      effects.sendLinked(peer, { type: "piece", load: new Uint8Array(PIECE_BYTES).fill(++sent) });
    }
    effects.awaitLink(peer);
  };
  const tenant: Tenant<Piece, Command> = {
    name: "bursts",
    wire: { channel: CHANNEL, messages: [PIECE], isPaced },
    deadline: NEVER,
    handle(input, _now, _rng, effects) {
      if (input.type === "start" && name === "a") effects.link(peer);
      if (input.type === "message") seen.pieces.push(input.message.load?.[0]);
      if (input.type === "linkFree") seen.frees++;
      if (input.type === "linkUp" || input.type === "linkFree") burst(effects);
    },
  };
  const config = { maxFrameBytes: LINK_BYTES, maxLinkBacklogBytes: LINK_BYTES };
  const address = ADDRESSES[name];
  return { seen, machine: new NodeMachine({ name, address, peers, tenants: [tenant], config }) };
}

function run(isPaced: boolean) {
  const [a, b] = [nodeOf("a", isPaced), nodeOf("b", isPaced)];
  new Hand(b.machine, a.machine).start();
  return { pieces: b.seen.pieces, frees: a.seen.frees, drops: a.machine.stats().drops };
}

test("a paced tenant loses nothing of bursts that are larger than a link may hold", () => {
  const { pieces, drops } = run(true);
  expect(pieces).toEqual(Array.from({ length: COUNT }, (_, i) => i + 1));
  expect(drops).toEqual({});
});

test("another tenant loses what does not fit, and that is counted", () => {
  const { pieces, drops } = run(false);
  expect(pieces).toEqual([1, 2, 5, 6, 9, 10]);
  expect(drops).toEqual({ linkBacklogFull: 6 });
});

test("`linkFree` comes once for each `awaitLink`, not for each message", () => {
  expect(run(true).frees).toBe(COUNT / BURST);
});
