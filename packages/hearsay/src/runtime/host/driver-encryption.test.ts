import { expect, test } from "vitest";
import {
  CompressingEnvelope,
  NO_LABEL,
  PlainEnvelope,
  StreamEnvelope,
} from "../../core/codec/index.ts";
import type { Envelope } from "../../core/codec/index.ts";
import { labelRule, packetEnvelope, sealing } from "../../core/codec/test/sealing.ts";
import { NodeMachine, PeerTable } from "../../core/composition/index.ts";
import { instant, Sfc32 } from "../../core/kernel/index.ts";
import { HyParView } from "../../gossip/hyparview/index.ts";
import { noop } from "../noop.ts";
import { MachineDriver } from "../driver/driver.ts";
import type { DriverOptions } from "../driver/driver.ts";
import { MemoryNetwork } from "./memory-network.ts";

type Wire = Pick<DriverOptions, "envelope" | "streams">;

const clock = {
  now: () => instant(0),
  epochSeconds: () => 1,
  wake: () => noop,
  afterIo: setImmediate,
};

async function start(wire: Wire, name = "a", network = new MemoryNetwork({ defer: setImmediate })) {
  const [neighbours, troubles]: [string[], string[]] = [[], []];
  const driver = new MachineDriver<HyParView>({
    ...wire,
    transport: network.transport(),
    clock,
    rng: new Sfc32(1),
    onEvent: (event) => event.type === "neighbourUp" && neighbours.push(event.name),
    onTrouble: (error) => troubles.push(error.message),
  });
  const self = { name, address: await driver.bind() };
  const peers = new PeerTable();
  driver.start(new NodeMachine({ ...self, peers, tenants: [new HyParView({ self, peers })] }));
  return { self, driver, neighbours, troubles };
}

async function canJoin(joiner: Wire, contact: Wire): Promise<boolean> {
  const network = new MemoryNetwork({ defer: setImmediate });
  const [a, b] = [await start(joiner, "a", network), await start(contact, "b", network)];
  a.driver.command("hyparview", { type: "join", contacts: [b.self] });
  // Each hop takes one event-loop iteration.
  for (let hop = 0; hop < 50; hop++) await new Promise((resolve) => void setImmediate(resolve));
  await Promise.all([a.driver.stop(), b.driver.stop()]);
  expect([...a.troubles, ...b.troubles]).toEqual([]);
  return b.neighbours.includes("a");
}

test.each(["", "dc1"])(
  "connections get the keys of the datagrams, and the label %j",
  async (label) => {
    const rule = labelRule(label);
    const envelope = packetEnvelope(sealing(), rule);
    expect(
      await canJoin({ envelope, streams: new StreamEnvelope(rule, sealing()) }, { envelope }),
    ).toBe(true);
    expect(await canJoin({ streams: new StreamEnvelope(rule) }, { envelope })).toBe(false);
    expect(await canJoin({ envelope }, {})).toBe(false);
    expect(await canJoin({}, { envelope: new CompressingEnvelope(envelope) })).toBe(false);
  },
);

test("nodes without envelopes connect", async () => {
  expect(await canJoin({}, {})).toBe(true);
});

test.each([undefined, { verifyIncoming: false }, { verifyOutgoing: false }])(
  "weaker connections are refused, and weaker datagrams are reported: %j",
  async (settings) => {
    const weak = settings && sealing(undefined, settings);
    await expect(
      start({
        envelope: packetEnvelope(sealing(), NO_LABEL),
        streams: new StreamEnvelope(NO_LABEL, weak),
      }),
    ).rejects.toMatchObject({ code: "ERR_OPTION", option: "streams" });
    const { troubles } = await start({
      envelope: packetEnvelope(weak, NO_LABEL),
      streams: new StreamEnvelope(NO_LABEL, sealing()),
    });
    expect(troubles).toEqual([expect.stringContaining("datagrams are sent or accepted as plain")]);
  },
);

test("a custom envelope is reported until the program chooses an envelope for streams", async () => {
  const literal: Envelope = {
    headroomBytes: 0,
    overheadBytes: 0,
    sizeOf: (bytes) => bytes,
    open: (datagram) => datagram,
    seal: (buffer, from, to) => buffer.subarray(from, to),
  };
  for (const envelope of [literal, new (class extends PlainEnvelope {})()]) {
    expect((await start({ envelope })).troubles).toEqual([
      expect.stringContaining("not encrypted"),
    ]);
    expect((await start({ envelope, streams: new StreamEnvelope() })).troubles).toEqual([]);
  }
});
