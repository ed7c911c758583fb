/** Large rumors between two nodes, of which only one knows the other. */
import { expect, test } from "vitest";
import { PeerTable } from "../../core/composition/index.ts";
import { DecodeError, encode, NO_PEER, Sfc32 } from "../../core/kernel/index.ts";
import type { Address, Instant, Message, MessageType } from "../../core/kernel/index.ts";
import { LargeRumors } from "../rumor-mongering/index.ts";
import { NamedSenders } from "./index.ts";
import { InterceptedEffects } from "./intercepted-effects.ts";

const ASK = { type: "rumors", asks: true, rumors: [] };

function node() {
  const peers = new PeerTable();
  const rumors = new LargeRumors({ name: "ann", epoch: 1, sampler: { size: 0, sample: () => [] } });
  const machine = new NamedSenders(rumors, { name: "ann", peers });
  const sent: Message[] = [];
  const send = (_: unknown, message: Message): void => void sent.push(message);
  const effects = Object.assign(new InterceptedEffects(() => {}), { send });
  const handle = (input: Parameters<NamedSenders["handle"]>[0], now: number): Message[] => {
    machine.handle(input, now as Instant, new Sfc32(1), effects);
    peers.sweep();
    return sent.splice(0);
  };
  const receive = (sender: string, inner: object, now = 1): Message[] => {
    const message = { type: "named", sender, message: inner };
    const from = "10.0.0.2:7946" as Address;
    return handle({ type: "message", message, from, peer: NO_PEER, carrier: "datagram" }, now);
  };
  return { peers, machine, handle, receive };
}

test("an unknown sender gets an answer", () => {
  const { handle, receive } = node();
  handle(
    { type: "command", command: { type: "publish", topic: "t", payload: new Uint8Array(9) } },
    0,
  );
  expect(receive("bob", ASK)).toMatchObject([
    { sender: "ann", message: { rumors: [{ number: 1 }] } },
  ]);
});

test("an omitted payload is requested from one sender at a time", () => {
  const { receive } = node();
  const id = { origin: "eve", epoch: 1, number: 1 };
  const offer = { ...ASK, rumors: [{ ...id, topic: "t", hops: 1, counter: 0 }] };
  const want = [{ message: { type: "want", ids: [id] } }];
  expect(receive("bob", offer, 0)).toMatchObject(want);
  expect(receive("cy", offer, 999)).toEqual([]);
  expect(receive("cy", offer, 1000)).toMatchObject(want);
});

test("the table of peers does not grow with the number of senders", () => {
  const { peers, receive } = node();
  for (let i = 0; i < 200; i++) receive(`n${i}`, ASK);
  expect(peers.size).toBe(64);
});

test("a named message decodes as it was encoded, and a truncated one is invalid", () => {
  const type = node().machine.wire.messages.at(-1) as MessageType;
  const message = { type: "named", sender: "zoë", message: ASK };
  const bytes = encode(type, message);
  expect(type.decode(bytes, 3, bytes.length)).toEqual(message);
  for (let end = 3; end < bytes.length; end++)
    expect(() => type.decode(bytes, 3, end)).toThrow(DecodeError);
});
