import { expect, test } from "vitest";
import { channelMessage } from "../codec/index.ts";
import { NEVER, parseAddress, parseChannels, Sfc32 } from "../kernel/index.ts";
import type {
  Audience,
  Channel,
  Instant,
  Message,
  PeerId,
  Rng,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../kernel/index.ts";
import { NodeMachine } from "./node-machine.ts";
import { PeerTable } from "./peer-table.ts";
import { RecordedNodeEffects } from "./recording.ts";

interface Rumour extends Message {
  readonly type: "rumour";
}

const RUMOUR = channelMessage<Rumour>("r" as Channel, 1, "rumour", {});

const UNKNOWN_PEER = parseAddress("192.0.2.9:4711");

/** Does what each command says, and notes the updates that it receives. */
class Teller implements Tenant<Rumour> {
  readonly name = "teller";
  readonly wire: TenantWire<Rumour>;
  readonly audience?: Audience;
  readonly deadline: Instant = NEVER;
  readonly heard: boolean[] = [];
  readonly #listener: PeerId;

  constructor(listener: PeerId, newsFor: TenantWire["newsFor"], audience?: Audience) {
    this.#listener = listener;
    this.wire = { channel: "r" as Channel, messages: [RUMOUR], newsFor: newsFor ?? "anybody" };
    if (audience !== undefined) this.audience = audience;
  }

  handle(
    input: TenantInput<Rumour>,
    _now: Instant,
    _rng: Rng,
    effects: TenantEffects<Rumour>,
  ): void {
    if (input.type === "news") this.heard.push(input.waiting);
    if (input.type !== "command") return;
    if (input.command.type === "offer") effects.offer({ type: "rumour" }, 1, "");
    else if (input.command.type === "send") effects.send(this.#listener, { type: "rumour" });
    else if (input.command.type === "peerDown") {
      effects.signal({ type: "peerDown", peer: this.#listener, reason: "failed" });
    } else if (input.command.type === "sendTo")
      effects.sendTo(UNKNOWN_PEER, { type: "rumour" }, "alone");
    else effects.gossip(this.#listener);
  }
}

function tellerNode(newsFor?: TenantWire["newsFor"], audience?: Audience) {
  const peers = new PeerTable();
  const other = peers.intern("b", parseAddress("10.0.0.2:1"));
  peers.setChannels(other, parseChannels("r"));
  const teller = new Teller(other, newsFor, audience);
  const tenants = [teller];
  const address = parseAddress("10.0.0.1:1");
  const machine = new NodeMachine({ name: "a", address, peers, tenants });
  const rng = new Sfc32(1);
  const effects = new RecordedNodeEffects();
  const command = (type: string): readonly boolean[] => {
    const input = { type: "command", tenant: "teller", command: { type } } as const;
    machine.handle(input, 0 as Instant, rng, effects);
    return teller.heard.splice(0);
  };
  machine.handle({ type: "start" }, 0 as Instant, rng, effects);
  expect(teller.heard.splice(0)).toEqual([false]);
  return { command, effects };
}

test("a tenant is told when the first update waits, and when the last has gone", () => {
  const { command } = tellerNode();
  expect(command("offer")).toEqual([true]);
  expect(command("offer")).toEqual([]);
  expect(command("gossip")).toEqual([false]);
  expect(command("gossip")).toEqual([]);
});

test("who is answered alone gets no updates, and takes none away from others", () => {
  const { command, effects } = tellerNode();
  command("offer");
  expect(command("sendTo")).toEqual([]);
  expect(command("send")).toEqual([false]);
  const rumours = effects.take().flatMap((effect) => {
    return effect.type === "datagram" ? [[effect.to, 1 + effect.packet.more.length]] : [];
  });
  expect(rumours).toEqual([
    [UNKNOWN_PEER, 1],
    ["10.0.0.2:1", 2],
  ]);
});

test("a suspect gets what is meant for it and no updates; updates for present members are dropped if there are none", () => {
  const present = { alive: new Set<PeerId>(), reads: true };
  const { command, effects } = tellerNode("present", {
    hasReaders: () => present.reads,
    hears: (peer) => present.alive.has(peer),
    addressee: () => undefined,
  });
  command("offer");
  command("send");
  command("gossip");
  const sizes = effects.take().flatMap((effect) => {
    return effect.type === "datagram" ? [1 + effect.packet.more.length] : [];
  });
  expect(sizes).toEqual([1]);
  present.reads = false;
  expect(command("peerDown")).toEqual([false]);
  expect(command("offer")).toEqual([]);
});
