/** What a node does when its peers read less than its tenants send. */
import { expect, test } from "vitest";
import { bytes, channelMessage } from "../codec/index.ts";
import { channel, encode, NEVER, parseAddress, parseChannels } from "../kernel/index.ts";
import type { Instant, Message, PeerId, SessionEffects } from "../kernel/index.ts";
import type { SessionInput, Tenant } from "../kernel/index.ts";
import { NodeMachine } from "./node-machine.ts";
import { Outgoing } from "./packet.ts";
import { PeerTable } from "./peer-table.ts";
import { Hand } from "./test/hand.ts";
import { Phoenix } from "./test/phoenix.ts";

interface Piece extends Message {
  readonly type: "piece";
  readonly load: Uint8Array | undefined;
}

const CHANNEL = channel("t");
const PIECE = channelMessage<Piece>(CHANNEL, 1, "piece", { load: bytes(1 << 20) });
const NAMES = ["a", "b", "c"];
const [B, C] = [1 as PeerId, 2 as PeerId];

function piece(size: number, fill = 0): Piece {
  return { type: "piece", load: new Uint8Array(size).fill(fill) };
}

/** Three nodes. `act` runs as an input of the tenant of a, which is saved and restored if `renews`. */
function nodesOf(renews = false) {
  const received: (number | undefined)[] = [];
  const sessionInputs: SessionInput[] = [];
  let action: ((effects: SessionEffects<Piece>) => void) | undefined;
  const tenant: Tenant<Piece> = {
    name: "pieces",
    wire: {
      channel: CHANNEL,
      messages: [PIECE],
      sessions: { fullBytes: 1 << 20 },
    },
    deadline: NEVER,
    handle(input, _now, _rng, effects) {
      if (input.type === "command") action?.(effects as SessionEffects<Piece>);
      if (input.type === "message") received.push(input.message.load?.[0]);
    },
    handleSession: (input) => void sessionInputs.push(input),
    save: () => null,
    restore() {},
  };
  const make = (name: string) => {
    const peers = new PeerTable();
    const addressOf = (one: string) => parseAddress(`10.0.0.${1 + NAMES.indexOf(one)}:1`);
    for (const one of NAMES) {
      peers.setChannels(peers.intern(one, addressOf(one)), parseChannels("t"));
    }
    const machine = new NodeMachine({ name, address: addressOf(name), peers, tenants: [tenant] });
    return { machine, peers };
  };
  const phoenix = new Phoenix(
    () => make("a"),
    () => true,
  );
  const a = renews ? phoenix.machine : make("a").machine;
  const hand = new Hand(a, make("b").machine, make("c").machine);
  hand.start();
  const act = (what: typeof action): void => {
    action = what;
    hand.give(a, { type: "command", tenant: "pieces", command: { type: "act" } });
  };
  return { a, hand, act, received, sessionInputs };
}

test("publishers wait a second for one congested link, and for as long as all links are congested", () => {
  const { a, hand, act } = nodesOf();
  const large = piece(300_000);
  const waits = () => [0, 999, 1000].map((ms) => a.isWaitedFor(ms as Instant));
  act((effects) => [B, C].forEach((peer) => effects.link(peer)));
  expect([waits(), a.linkBacklogBytes]).toEqual([[false, false, false], 0]);

  hand.hold = true;
  act((effects) => effects.sendLinked(B, large));
  expect(waits()).toEqual([true, true, false]);
  act((effects) => effects.sendLinked(C, large));
  expect([waits(), a.linkBacklogBytes]).toEqual([[true, true, true], 2 * PIECE.sizeOf(large)]);

  hand.flush();
  expect([waits(), a.linkBacklogBytes]).toEqual([[false, false, false], 0]);
});

test("a session that waits for its link goes on in a restored node", () => {
  const { hand, act, received } = nodesOf(true);
  act((effects) => effects.post(B, piece(1, 1)));
  hand.hold = true;
  act((effects) => [2, 3, 4, 5].forEach((fill) => effects.post(B, piece(100_000, fill))));
  hand.flush();
  expect(received).toEqual([1, 2, 3, 4, 5]);
});

test("a tenant that posts on long after `sessionFull` loses its session, and learns what was not sent", () => {
  const { hand, act, sessionInputs } = nodesOf();
  const large = piece(1 << 20);
  const tickets = Array.from({ length: 130 }, (_, i) => i + 1);
  const post = (some: number[]): void =>
    act((effects) => some.forEach((ticket) => effects.post(B, large, 1, ticket)));
  hand.hold = true;
  post(tickets.slice(0, -1));
  expect(sessionInputs.splice(0)).toEqual([{ type: "sessionFull", peer: B }]);
  post(tickets.slice(-1));
  expect(sessionInputs).toEqual([
    { type: "sessionDown", peer: B, reason: "overLimit", unsent: tickets },
  ]);
});

test("the bytes of an outgoing message are its encoding", () => {
  expect(new Outgoing(PIECE, piece(3, 7)).bytes).toEqual(encode(PIECE, piece(3, 7)));
});
