/** A relay dials only a few members at a time for others: in a partition, such dials hang. */
import { expect, test } from "vitest";
import { parseAddress, parseChannels, Sfc32 } from "../../kernel/index.ts";
import type { Instant, PeerId, StreamId, Tenant } from "../../kernel/index.ts";
import { frame, HEADER_BYTES } from "../frames.ts";
import { writeHello } from "../hello.ts";
import type { NodeInput } from "../host.ts";
import { NodeMachine } from "../node-machine.ts";
import { PeerTable } from "../peer-table.ts";
import { RecordedNodeEffects } from "../recording.ts";
import { LINK_OPENER } from "../streams.ts";
import { DROPPED, FORWARD, FORWARDED, readRelayed, RELAY_FRAME, relayHeader } from "./wire.ts";
import { SESSION_HEADER_BYTES, SESSION_PING, UNREACHABLE, writeFrame } from "./wire.ts";

const DIALS = 8;
const TARGETS = Array.from({ length: 12 }, (_, i) => `target-${i}`);
const SENDERS = ["a", "b"];
const NAMES = [...SENDERS, ...TARGETS];
const ANSWERS = new Map([
  [DROPPED, "dropped"],
  [FORWARDED, "forwarded"],
  [UNREACHABLE, "unreachable"],
]);

const addressOf = (name: string) => parseAddress(`10.0.0.${NAMES.indexOf(name) + 2}:1`);
const streamOf = (sender: string) => (-1 - SENDERS.indexOf(sender)) as StreamId;

function helloOf(name: string): Uint8Array {
  const channels = parseChannels("j");
  return frame(writeHello({ name, address: addressOf(name), channels, release: 10 }));
}

/** Uses sessions, and reports these members. */
function tenantWith(members: readonly PeerId[]): Tenant {
  return {
    name: "members",
    wire: { messages: [], sessions: { fullBytes: 1024 } },
    deadline: Infinity as Instant,
    handle: ({ type }, _now, _rng, effects) => {
      for (const peer of type === "start" ? members : []) effects.signal({ type: "peerUp", peer });
    },
    handleSession: () => {},
  };
}

/** A node to which the senders have links. Each method returns what the node then does. */
class Relay {
  readonly #machine: NodeMachine;
  readonly #dials = new Map<string, StreamId>();

  constructor() {
    const peers = new PeerTable();
    const tenants = [tenantWith(NAMES.map((name) => peers.intern(name, addressOf(name))))];
    this.#machine = new NodeMachine({ name: "relay", address: addressOf(""), peers, tenants });
    this.#give({ type: "start" });
    for (const sender of SENDERS) {
      const stream = streamOf(sender);
      this.#give({ type: "accepted", stream, from: addressOf(sender) });
      this.#give({ type: "chunk", stream, bytes: Uint8Array.of(LINK_OPENER, ...helloOf(sender)) });
    }
  }

  ping(sender: string, target: string): string[] {
    const ping = new Uint8Array(SESSION_HEADER_BYTES);
    writeFrame({ kind: SESSION_PING, from: 1, to: 0, received: 0, count: 0 }, [], ping, 0);
    const bytes = frame(Uint8Array.of(...relayHeader(FORWARD, target), ...ping));
    return this.#give({ type: "chunk", stream: streamOf(sender), bytes });
  }

  connect(target: string): string[] {
    const stream = this.#dials.get(target) as StreamId;
    this.#give({ type: "opened", stream });
    return this.#give({ type: "chunk", stream, bytes: helloOf(target) });
  }

  refuse(target: string): string[] {
    const stream = this.#dials.get(target) as StreamId;
    return this.#give({ type: "failed", stream, reason: "refused" });
  }

  #give(input: NodeInput): string[] {
    const effects = new RecordedNodeEffects();
    this.#machine.handle(input, 0 as Instant, new Sfc32(1), effects);
    return effects.take().flatMap((effect) => {
      if (effect.type === "open") {
        const target = NAMES.find((name) => addressOf(name) === effect.to) as string;
        this.#dials.set(target, effect.stream);
        return `dial ${target}`;
      }
      if (effect.type !== "write" || effect.bytes[HEADER_BYTES] !== RELAY_FRAME) return [];
      const { kind, name } = readRelayed(effect.bytes.subarray(HEADER_BYTES));
      return `${ANSWERS.get(kind)} ${name}`;
    });
  }
}

function busyRelay(): Relay {
  const relay = new Relay();
  for (const target of TARGETS.slice(0, DIALS)) relay.ping("a", target);
  return relay;
}

test("a relay dials eight members at a time, and drops pings for further ones", () => {
  const relay = new Relay();
  expect(TARGETS.flatMap((target) => relay.ping("a", target))).toEqual(
    TARGETS.map((target, i) => `${i < DIALS ? "dial" : "dropped"} ${target}`),
  );
  expect(relay.ping("b", "target-8")).toEqual(["dropped target-8"]);
});

test("at the limit, a ping still joins a running dial, or takes a link that is up", () => {
  const relay = busyRelay();
  expect(relay.ping("b", "target-0")).toEqual([]);
  expect(relay.ping("a", "b")).toEqual(["forwarded a"]);
  expect(relay.connect("target-0")).toEqual(["forwarded a", "forwarded b"]);
});

test.each([
  ["connect", "forwarded a"],
  ["refuse", "unreachable target-0"],
] as const)("a dial that ends makes room for one more: %s", (end, answer) => {
  const relay = busyRelay();
  expect(relay[end]("target-0")).toEqual([answer]);
  expect(relay.ping("a", "target-8")).toEqual(["dial target-8"]);
  expect(relay.ping("a", "target-9")).toEqual(["dropped target-9"]);
});
