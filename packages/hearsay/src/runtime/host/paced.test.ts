/** What waits for a later turn, at a driver whose machine takes 2 ms for each datagram and chunk. */
import { expect, test } from "vitest";
import { crc32, PlainEnvelope } from "../../core/codec/index.ts";
import type { NodeMachine } from "../../core/composition/index.ts";
import { NEVER, Sfc32 } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import { MachineDriver } from "../driver/driver.ts";
import type { Transport, TransportStream } from "./transport.ts";

const FROM = "127.0.0.1:1" as Address;
const STREAM = { write: noop, finish: noop, abort: noop } as TransportStream;

/** Each input is named by its last byte. A command causes three events of its type. */
function driverOf(machine = { deadline: NEVER }) {
  let now = 0;
  const [seen, resumptions]: [string[], (() => void)[]] = [[], []];
  const note = (text: string): void => {
    now += 2;
    seen.push(text);
  };
  const driver = new MachineDriver({
    transport: {} as Transport,
    clock: {
      now: () => now as Instant,
      epochSeconds: () => 0,
      wake: () => noop,
      soon: (callback) => callback(),
      afterIo: (callback) => void resumptions.push(callback),
    },
    rng: new Sfc32(1),
    envelope: new PlainEnvelope(crc32),
    onEvent: ({ type }) => note(type),
    onTrouble: (error) => note(error.message),
  });
  driver.start(Object.assign(machine, { protocols: [] as unknown }) as NodeMachine, {
    handle(input, _now, _rng, effects) {
      if (input.type === "datagram" || input.type === "chunk") note(`${input.bytes.at(-1)}`);
      if (input.type === "ended" || input.type === "timeout") note(input.type);
      if (input.type === "timeout") machine.deadline = NEVER;
      if (input.type !== "command") return;
      for (let i = 0; i < 3; i++) effects.notify({ type: input.command.type });
    },
  });
  const turns = (): string[] => {
    const all = [seen.splice(0).join(" ")];
    for (const resume of resumptions) {
      resume();
      all.push(seen.splice(0).join(" "));
    }
    return all;
  };
  return { driver, turns };
}

test("packets of searches and comparisons wait; a change and a ping do not", () => {
  const { driver, turns } = driverOf();
  for (const kind of [1, 9, 10, 11, 6]) driver.datagram(FROM, Uint8Array.of(8, 0x65, kind));
  driver.datagram(FROM, Uint8Array.of(0, 0x65, 1, 0));
  driver.datagram(FROM, Uint8Array.of(7, 1, 0, 4, 8, 0x65, 1, 7));
  expect(turns()).toEqual(["1 6 0", "9", "10", "11", "7"]);
});

test("the stream of a comparison waits, in its order; that of another channel does not", () => {
  const { driver, turns } = driverOf();
  const [comparison, other] = [driver.accept(STREAM, FROM), driver.accept(STREAM, FROM)];
  comparison.chunk(Uint8Array.of(0xe0, 0x65, 1));
  comparison.chunk(Uint8Array.of(2));
  comparison.ended();
  other.chunk(Uint8Array.of(0xe0, 0x66, 3));
  expect(turns()).toEqual(["1 3", "2", "ended"]);
});

test("maps of other members are reported one by one; other events at once", () => {
  const { driver, turns } = driverOf();
  driver.command("any", { type: "storeUnknown" });
  driver.command("any", { type: "x" });
  expect(turns()).toEqual(["storeUnknown x x x", "storeUnknown", "storeUnknown"]);
});

test("a late deadline causes one timeout, however many inputs come before it", () => {
  const machine = { deadline: NEVER };
  const { driver, turns } = driverOf(machine);
  for (let i = 0; i < 3; i++) {
    driver.datagram(FROM, Uint8Array.of(0, i));
    machine.deadline = -5 as Instant;
  }
  expect(turns()).toEqual(["0 1 2", "timeout"]);
});
