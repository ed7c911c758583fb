/** Two relays talk over a network that repeats, reorders and damages their messages. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { PeerTable } from "../../../core/composition/index.ts";
import {
  channelBit,
  DecodeError,
  encode,
  RecordedEffects,
  Sfc32,
} from "../../../core/kernel/index.ts";
import type { Address, Instant, MessageType, PeerId, Tenant } from "../../../core/kernel/index.ts";
import { AggregateRelay } from "../../aggregate-relay/index.ts";
import { resolveAveragingConfig } from "../../aggregation/protocol/index.ts";
import { KnownPeers } from "../../peer-finder/index.ts";
import { FixedFindings } from "../../peer-finder/test/fixed-findings.ts";
import { MapRelay } from "../../map-relay/index.ts";
import { resolveGossipMaps } from "./gossip-map-options.ts";

const ADDRESS = "10.0.0.2:7946" as Address;
const STEPS = 400;

function placeOf(name: string, other: string) {
  const peers = new PeerTable();
  const peer = peers.intern(other, ADDRESS);
  const sample = (_count: number, except: PeerId) => (except === peer ? [] : [peer]);
  return { name, peers, peer, view: { size: 1, members: [peer], sample } };
}

interface Relay {
  create(place: ReturnType<typeof placeOf>): Tenant;
  commands(step: number, wallMs: number): object[];
  readonly carrier: string;
}

/** Returns the types of the damaged messages that were decoded and handled. */
function converse(relay: Relay, seed: number): string[] {
  const rng = new Sfc32(seed);
  const nodes = [placeOf("a", "b"), placeOf("b", "a")].map((place) => {
    const machine = relay.create(place);
    place.peers.setChannels(place.peer, channelBit(machine.wire.channel!));
    return { machine, peer: place.peer };
  });
  const sent: { to: number; codec: MessageType; bytes: Uint8Array }[] = [];
  const damaged: string[] = [];
  let [now, delivered] = [0, 0];

  const handle = (at: number, input: object) => {
    const { machine, peer } = nodes[at]!;
    const effects = new RecordedEffects();
    machine.handle({ peer, ...input } as never, now as Instant, rng, effects);
    for (const effect of effects.take()) {
      if (effect.type === "link") handle(at, { type: "linkUp" });
      if (effect.type === "awaitLink") handle(at, { type: "linkFree" });
      if (effect.type !== "send" && effect.type !== "sendLinked") continue;
      const codec = machine.wire.messages.find(({ type }) => type === effect.message.type)!;
      sent.push({ to: 1 - at, codec, bytes: encode(codec, effect.message) });
    }
  };
  const receive = ({ to, codec, bytes }: (typeof sent)[number]) => {
    let message;
    try {
      message = codec.decode(bytes, codec.prefix.length, bytes.length);
    } catch (error) {
      if (error instanceof DecodeError) return false;
      throw error;
    }
    handle(to, { type: "message", message, from: ADDRESS, carrier: relay.carrier });
    return true;
  };

  for (let step = 0; step < STEPS; step++) {
    const at = step % 2;
    now += rng.below(100);
    if (nodes[at]!.machine.deadline <= now) handle(at, { type: "timeout" });
    for (const command of relay.commands(step, now)) handle(at, { type: "command", command });
    if (rng.below(100) === 0) handle(at, { type: "linkDown", reason: "reset" });
    for (const end = sent.length; delivered < end;) receive(sent[delivered++]!);
    if (sent.length === 0) continue;
    const earlier = sent[rng.below(sent.length)]!;
    const bytes = earlier.bytes.with(rng.below(earlier.bytes.length), rng.below(256));
    if (receive({ ...earlier, bytes })) damaged.push(earlier.codec.type);
  }
  return damaged;
}

function damagedTypes(relay: Relay): string[] {
  return [...new Set(seeds(10, 100).flatMap((seed) => converse(relay, seed)))];
}

test("no damaged message makes the relay of maps throw", () => {
  const types = damagedTypes({
    carrier: "link",
    create: (place) =>
      new MapRelay({
        ...place,
        known: new KnownPeers({
          ...place,
          remembered: () => [],
          findings: () => new FixedFindings(),
        }),
        overlay: undefined,
        config: resolveGossipMaps().config,
        epoch: 1,
      }),
    commands: (step, wallMs) => {
      if (step === STEPS - 50) return [{ type: "shutDown", timeoutMs: 8000 }];
      if (step > STEPS - 50 || step % 9 !== 0) return [];
      const mutations = [
        { type: "set", key: `k${step % 7}`, value: Uint8Array.of(step) },
        { type: "spread" },
      ];
      return [
        { type: "use", store: "m" },
        ...mutations.map((mutation) => ({ type: "mutate", id: 1, store: "m", mutation, wallMs })),
      ];
    },
  });
  expect(types).toEqual(
    expect.arrayContaining(["join", "status", "news", "comparison", "handOver"]),
  );
});

test.for(["datagram", "link"])(
  "no damaged message in a %s makes the relay of aggregates throw",
  (carrier) => {
    const config = resolveAveragingConfig({ quantiles: true });
    const types = damagedTypes({
      carrier,
      create: (place) =>
        new AggregateRelay({
          ...place,
          self: { name: place.name, address: ADDRESS },
          config,
        }),
      commands: (value) =>
        value % 45 === 0 ? [{ type: "contribute", aggregate: "a", value }] : [],
    });
    expect(types).toEqual(expect.arrayContaining(["wake", "referral", "exchange", "change"]));
  },
);
