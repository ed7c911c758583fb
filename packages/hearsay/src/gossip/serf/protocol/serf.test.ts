import { expect, test } from "vitest";
import { NodeMachine, PeerTable } from "../../../core/composition/index.ts";
import {
  addressBytes,
  channelBit,
  encode,
  NEVER,
  parseAddress,
  RecordedEffects,
  Sfc32,
} from "../../../core/kernel/index.ts";
import type { Instant, NodeSignal, PeerId, TenantInput } from "../../../core/kernel/index.ts";
import type { SerfCommand } from "./commands.ts";
import type { SerfMember } from "./intents.ts";
import { MAX_MATCHED_FILTERS } from "./filters.ts";
import { BUNDLE, encodeSpreadMessage, pack, SERF_MULTICAST, unpack } from "./multicast-wire.ts";
import type { Bundle, LayerMessage } from "./multicast-wire.ts";
import { SerfLayer } from "./serf.ts";
import { decodeState, encodeState } from "./shared-state.ts";
import type { LeaveIntent, Query } from "./wire.ts";

const address = parseAddress("10.0.0.1:1");
const other = parseAddress("10.0.0.2:1");
const unknownPeer = parseAddress("192.0.2.9:1");

type State = "alive" | "suspect" | "dead" | "left";

/** The layer of node `self`, with one member `other`, a Serf agent. */
function layer(states: Record<string, State> = { self: "alive", other: "alive" }) {
  const peers = new PeerTable();
  const peer = peers.intern("other", other);
  const memberOf = (name: string): SerfMember => ({ name, tags: new Map([["role", "web"]]) });
  const make = (): SerfLayer => {
    return new SerfLayer({
      name: "self",
      address,
      peers,
      sampler: { size: 1, sample: (count): PeerId[] => [peer].slice(0, count) },
      members: {
        stateOf: (name) => states[name],
        live: () => Object.keys(states).map(memberOf),
        self: () => memberOf("self"),
        describe: () => undefined,
      },
    });
  };
  const effects = new RecordedEffects<LayerMessage>();
  const serf = make();
  const rng = new Sfc32(1);
  let now = 0 as Instant;
  const give = (input: TenantInput<LayerMessage, SerfCommand>, target = serf) => {
    target.handle(input, now, rng, effects);
    return effects.take();
  };
  const hear = (message: LayerMessage) => {
    return give({ type: "message", message, from: other, peer, carrier: "datagram" });
  };
  const signal = (one: NodeSignal) => give({ type: "signal", signal: one });
  const wait = (ms: number) => {
    now = (now + ms) as Instant;
    return give({ type: "timeout" });
  };
  const command = (one: SerfCommand) => give({ type: "command", command: one });
  return { serf, peer, states, make, hear, signal, command, wait, give };
}

const leaveOf = (node: string, ltime: number): LeaveIntent => {
  return { type: "leaveIntent", ltime, node, prune: false };
};

const query = (fields: Partial<Query> = {}): Query => ({
  type: "query",
  ltime: 1,
  id: 7,
  addr: addressBytes(other),
  port: 1,
  sourceNode: "other",
  filters: undefined,
  flags: 1,
  relayFactor: 0,
  timeoutNs: 1e9,
  name: "load",
  payload: undefined,
  ...fields,
});

function retryOf(message: Query): LayerMessage {
  const packet = pack([encodeSpreadMessage(message)]);
  return { type: "multicast", to: "self", until: undefined, packet };
}

/** The answers that were sent: "ack", or the bytes of a response. */
function answersIn(effects: ReturnType<RecordedEffects<LayerMessage>["take"]>): string[] {
  return effects.flatMap((effect) => {
    if (effect.type !== "send" || effect.message.type !== "answer") return [];
    return [effect.message.payload?.join() ?? "ack"];
  });
}

test("a leave intent about this node is refuted with a later join intent", () => {
  const { hear } = layer();
  const message = { type: "joinIntent", node: "self", ltime: 64 } as const;
  expect(hear(leaveOf("self", 40))).toEqual([{ type: "offer", message, transmits: 4, key: "" }]);
});

test("a leave intent about this node is refuted, too, if a state exchange brings its time first", () => {
  const { hear, signal, peer } = layer();
  const times = { ltime: 41, eventTime: 1, queryTime: 1, events: [], left: [] };
  const application = encodeState({ ...times, statusTimes: new Map([["self", 40]]) });
  const merged = { type: "stateMerged", peer, joining: false, application } as const;
  const message = { type: "joinIntent", node: "self", ltime: 64 } as const;
  expect(signal(merged)).toEqual([{ type: "offer", message, transmits: 4, key: "" }]);
  expect(hear(leaveOf("self", 40))).toEqual([]);
  expect(signal(merged)).toEqual([]);
});

test("a join is later than the next leaves of a Serf agent that has missed it", () => {
  for (let ltime = 1; ltime < 40; ltime++) {
    const { serf, hear } = layer();
    hear(leaveOf("self", ltime));
    const joined = decodeState(serf.sharedState()!).statusTimes.get("self");
    expect(joined).toBeGreaterThan(ltime + 10);
  }
});

test("of a leave and a join with one time the join counts: the member is there", () => {
  const { hear, serf } = layer();
  const joinOf = (ltime: number) => ({ type: "joinIntent", node: "other", ltime }) as const;
  hear(leaveOf("other", 7));
  expect(hear(joinOf(6))).toEqual([]);
  expect(hear(joinOf(7))).toMatchObject([{ type: "offer" }]);
  expect(serf.isLeaving("other")).toBe(false);
  expect([...hear(joinOf(7)), ...hear(leaveOf("other", 7))]).toEqual([]);
  hear(leaveOf("self", 40));
  const message = { type: "joinIntent", node: "self", ltime: 96 } as const;
  expect(hear(leaveOf("self", 64))).toEqual([{ type: "offer", message, transmits: 4, key: "" }]);
  expect(hear(leaveOf("self", 64))).toEqual([]);
});

test("a state exchange does not have the time of a leave that is still to come: it would read as that of a join", () => {
  const { hear, states, serf } = layer();
  const shared = () => {
    const { statusTimes, left } = decodeState(serf.sharedState()!);
    return { times: Object.fromEntries(statusTimes), left };
  };
  hear({ type: "joinIntent", node: "other", ltime: 6 });
  expect(shared()).toEqual({ times: { other: 6 }, left: [] });
  hear(leaveOf("other", 7));
  expect(shared()).toEqual({ times: {}, left: [] });
  states["other"] = "left";
  expect(shared()).toEqual({ times: { other: 7 }, left: ["other"] });
});

test("a leave intent is passed on once, and makes a dead member one that has left", () => {
  const { hear, states, serf, peer } = layer();
  expect(hear(leaveOf("other", 5))).toMatchObject([{ type: "offer" }]);
  expect(serf.isLeaving("other")).toBe(true);
  expect(hear(leaveOf("other", 5))).toEqual([]);
  states["other"] = "dead";
  const signal = { type: "departed", peer, name: "other" };
  expect(hear(leaveOf("other", 6))).toMatchObject([{ type: "signal", signal }, { type: "offer" }]);
  expect(hear({ type: "joinIntent", ltime: 5, node: "other" })).toEqual([]);
});

test("a member that dies after its leave intent has left; one that comes back is there", () => {
  const { hear, signal, serf, peer } = layer();
  hear(leaveOf("other", 5));
  const departed = { type: "signal", signal: { type: "departed", peer, name: "other" } };
  expect(signal({ type: "peerDown", peer, reason: "failed" })).toEqual([departed]);
  signal({ type: "peerUp", peer });
  expect(serf.isLeaving("other")).toBe(false);
});

test("a leave intent about a forgotten member does not outlast the member's return", () => {
  const { hear, signal, states, peer } = layer();
  delete states["other"];
  hear(leaveOf("other", 5));
  states["other"] = "alive";
  signal({ type: "peerUp", peer });
  expect(hear(leaveOf("other", 5))).toEqual([]);
  expect(signal({ type: "peerDown", peer, reason: "failed" })).toEqual([]);
});

test.each(["alive", "suspect"] as const)(
  "a state that lists a member as left does not count while the member is %s",
  (state) => {
    const { signal, states, peer } = layer();
    const times = { ltime: 6, eventTime: 1, queryTime: 1, events: [], left: ["other"] };
    const application = encodeState({ ...times, statusTimes: new Map([["other", 5]]) });
    const merged = { type: "stateMerged", peer, joining: false, application } as const;
    states["other"] = state;
    signal(merged);
    states["other"] = "dead";
    expect(signal({ type: "peerDown", peer, reason: "failed" })).toEqual([]);
    expect(signal(merged)).toMatchObject([{ signal: { type: "departed", name: "other" } }]);
  },
);

test("a leave is announced to Serf agents first, and waits until that has spread", () => {
  const { signal, command, wait, give, peer, serf } = layer();
  signal({ type: "peerUp", peer });
  const [offer, ...more] = command({ type: "announceLeave", id: 3 });
  expect(offer).toMatchObject({ type: "offer", message: { type: "leaveIntent", node: "self" } });
  expect(offer).toMatchObject({ transmits: 8 });
  expect(more).toEqual([]);
  expect(give({ type: "spent", key: "leave" })).toEqual([]);
  expect(wait(serf.deadline)).toEqual([{ type: "notify", event: { type: "serfDone", id: 3 } }]);
  expect(serf.deadline).toBe(NEVER);
});

test("a leave among nodes of ours alone is not announced", () => {
  const { command } = layer();
  expect(command({ type: "announceLeave", id: 3 })).toEqual([
    { type: "notify", event: { type: "serfDone", id: 3 } },
  ]);
});

test("what crashes Serf agents is not passed on", () => {
  const { hear } = layer();
  const malformed = [{ type: "drop", reason: "malformed" }];
  expect(hear(query({ filters: [new Uint8Array(0)] }))).toEqual(malformed);
  expect(hear(query({ filters: [undefined] }))).toEqual(malformed);
  expect(hear(query({ name: "_serf_install-key" }))).toEqual(malformed);
});

test("a query is passed on whether it is for us or not, and answered for members alone", () => {
  const { hear, peer, command, wait } = layer();
  const ack = { type: "answer", ltime: 1, id: 7, from: "self", flags: 1, payload: undefined };
  const received = hear(query());
  expect(received.map(({ type }) => type)).toEqual(["sendTo", "offer", "send", "notify"]);
  expect(received[0]).toMatchObject({ message: { type: "bundle" } });
  expect(received[2]).toEqual({ type: "send", peer, message: ack });
  expect(hear(query())).toEqual([]);

  const elsewhere = Uint8Array.of(0, 0x91, 0xa1, 0x78);
  expect(hear(query({ id: 8, filters: [elsewhere] })).map(({ type }) => type)).toEqual(["offer"]);

  const forged = hear(query({ id: 9, addr: addressBytes(unknownPeer) }));
  expect(answersIn(forged)).toEqual([]);
  const payload = new Uint8Array(1);
  expect(command({ type: "respond", id: 1, query: "1-9", payload })).toMatchObject([
    { type: "notify" },
  ]);
  expect(wait(1000)).toContainEqual({ type: "drop", reason: "answerToStranger" });
});

test("a repeated query gets the same answers until its deadline, and is delivered once", () => {
  const { hear, command, wait, serf } = layer();
  hear(query());
  wait(250);
  expect(answersIn(hear(retryOf(query())))).toEqual(["ack"]);
  command({ type: "respond", id: 1, query: "1-7", payload: Uint8Array.of(42) });
  expect(hear(retryOf(query()))).toEqual([]);
  wait(250);
  // A copy that arrives by gossip is not a retry.
  expect(hear(query())).toEqual([]);
  const repeated = hear(retryOf(query()));
  expect([answersIn(repeated), repeated.length]).toEqual([["ack", "42"], 2]);
  wait(500);
  expect([hear(retryOf(query())), serf.deadline]).toEqual([[], NEVER]);
});

test("the answers to a query that overtook its requester's join are sent at that join", () => {
  const { hear, command, signal, states, peer, wait } = layer({ self: "alive" });
  expect(answersIn(hear(query()))).toEqual([]);
  const respond = { type: "respond", id: 1, query: "1-7", payload: Uint8Array.of(42) } as const;
  expect(answersIn([...command(respond), ...hear(retryOf(query()))])).toEqual([]);
  states["other"] = "alive";
  expect(answersIn(signal({ type: "peerUp", peer }))).toEqual(["ack", "42"]);
  expect(answersIn(signal({ type: "peerUp", peer }))).toEqual([]);
  expect(wait(1000)).toEqual([]);
});

test("an answer is relayed to members alone", () => {
  const { hear, peer } = layer();
  const answer = {
    type: "answer",
    ltime: 1,
    id: 7,
    from: "x",
    flags: 0,
    payload: undefined,
  } as const;
  const to = (ip: Uint8Array) => ({ address: { ip, port: 1, zone: "" }, name: "other" });
  const member = to(addressBytes(other));
  expect(hear({ type: "relay", to: member, answer })).toEqual([
    { type: "send", peer, message: answer },
  ]);
  const outside = to(addressBytes(unknownPeer));
  expect(hear({ type: "relay", to: outside, answer })).toEqual([
    { type: "drop", reason: "relayToStranger" },
  ]);
});

test("a node that goes on from a saved state says and does the same", () => {
  const { serf, make, hear, command, give } = layer();
  hear(leaveOf("other", 5));
  hear({ type: "userEvent", ltime: 9, name: "e", payload: undefined, coalesce: false });
  hear(query());
  const question = { type: "query", id: 2, name: "q", payload: new Uint8Array(0) } as const;
  command({ ...question, filter: {}, acks: false, relayFactor: 0, timeoutMs: 1000 });
  const restored = make();
  restored.restore(structuredClone(serf.save()));
  expect(restored.save()).toEqual(serf.save());
  expect(restored.deadline).toBe(serf.deadline);
  expect(restored.sharedState()).toEqual(serf.sharedState());
  const repeated = {
    type: "userEvent",
    ltime: 9,
    name: "e",
    payload: undefined,
    coalesce: false,
  } as const;
  const input = { type: "message", message: repeated, from: other, carrier: "datagram" } as const;
  expect(give({ ...input, peer: 0 as PeerId }, restored)).toEqual([]);
});

test("the events of a state whose ring buffer has wrapped are delivered in Lamport order", () => {
  const { signal, peer } = layer();
  const events = [512, 513, undefined, 510, 511].map((ltime) => {
    return ltime === undefined ? ltime : { ltime, events: [{ name: "e", payload: undefined }] };
  });
  const times = { ltime: 1, eventTime: 514, queryTime: 1, statusTimes: new Map(), left: [] };
  const application = encodeState({ ...times, events });
  const effects = signal({ type: "stateMerged", peer, joining: false, application });
  expect(effects.filter(({ type }) => type === "notify")).toMatchObject(
    [510, 511, 512, 513].map((ltime) => ({ event: { ltime } })),
  );
});

test("events that follow each other closely go together", () => {
  const { hear, wait, serf } = layer();
  const event = (ltime: number) => {
    return { type: "userEvent", ltime, name: "e", payload: undefined, coalesce: false } as const;
  };
  const sent = (effects: readonly { readonly type: string }[]) => {
    return effects.filter(({ type }) => type === "sendTo");
  };
  expect(sent(hear(event(1)))).toMatchObject([{ message: { type: "bundle" } }]);
  for (let ltime = 2; ltime <= 9; ltime++) expect(sent(hear(event(ltime)))).toEqual([]);
  const [packet, ...more] = sent(wait(serf.deadline)) as unknown as [{ message: Bundle }];
  expect(more).toEqual([]);
  const names: number[] = [];
  unpack(packet.message.packet, ({ ltime }) => names.push(ltime), expect.unreachable);
  expect(names).toEqual([2, 3, 4, 5, 6, 7, 8, 9]);
});

test("its messages go by no channel", () => {
  const { serf } = layer();
  const peers = new PeerTable();
  const machine = new NodeMachine({ name: "self", address, peers, tenants: [serf] });
  expect(serf.wire).not.toHaveProperty("channel");
  expect(machine.channels).toBe(channelBit(SERF_MULTICAST));
});

test("a Serf agent that sends many new events at once is asked for more, but not for known ones", () => {
  const { hear, wait } = layer();
  const payload = new Uint8Array(60);
  const isAsked = (first: number, count: number): boolean => {
    const ltimes = Array.from({ length: count }, (_, i) => first + i);
    const effects = ltimes.flatMap((ltime) => {
      return hear({ type: "userEvent", ltime, name: "load", payload, coalesce: false });
    });
    return effects.some((one) => one.type === "signal" && one.signal.type === "backlog");
  };
  expect(isAsked(1, 3)).toBe(false);
  wait(200);
  expect(isAsked(4, 3)).toBe(false);
  wait(200);
  expect(isAsked(7, 12)).toBe(true);
  wait(200);
  expect(isAsked(1, 18)).toBe(false);
});

test("an answer to a query that has ended is counted", () => {
  const answer = { type: "answer", ltime: 1, id: 7, from: "other", flags: 0 } as const;
  expect(layer().hear({ ...answer, payload: undefined })).toEqual([
    { type: "drop", reason: "lateAnswer" },
  ]);
});

test("a query with too many filters is for no member, even if each of them matches", () => {
  const ownName = Uint8Array.of(0, 0x91, 0xa4, ...new TextEncoder().encode("self"));
  const isDelivered = (count: number): boolean => {
    const filters = Array.from({ length: count }, () => ownName);
    const effects = layer().hear(query({ filters }));
    return effects.some(({ type }) => type === "notify");
  };
  expect([MAX_MATCHED_FILTERS, MAX_MATCHED_FILTERS + 1].map(isDelivered)).toEqual([true, false]);
});

test("a bundle and a multicast deliver their events, and count what is none", () => {
  const event = { type: "userEvent", ltime: 9, name: "deploy", coalesce: false } as const;
  const packet = pack([
    Uint8Array.of(0, 0x80),
    encodeSpreadMessage({ ...event, payload: undefined }),
  ]);
  const bytes = encode(BUNDLE, { type: "bundle", packet });
  const bundle = BUNDLE.decode(bytes, BUNDLE.prefix.length, bytes.length);
  const multicast = { type: "multicast", to: "self", until: undefined, packet } as const;
  for (const message of [bundle, multicast]) {
    const effects = layer().hear(message);
    expect(effects.filter(({ type }) => type === "drop" || type === "notify")).toMatchObject([
      { reason: "misplacedType" },
      { event: { name: "deploy" } },
    ]);
  }
});
