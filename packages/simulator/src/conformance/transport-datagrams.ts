/**
 * The rules for datagrams, with one test case per rule.
 * @module
 */
import { addressPort, parseAddress } from "../../../hearsay/src/core/kernel/index.ts";
import {
  bindIgnoring,
  expectBytes,
  expectRejection,
  expectThat,
  pattern,
  sameBytes,
  fixtureCase,
} from "./transport-fixture.ts";
import type {
  TransportCase,
  TransportSubject,
  TransportFixture,
  BoundTransport,
} from "./transport-fixture.ts";
import type { DatagramTransport } from "../../../hearsay/src/runtime/host/transport.ts";

type DatagramFixture = TransportFixture<DatagramTransport>;
type DatagramEndpoint = BoundTransport<DatagramTransport>;

/** The maximum payload of a UDP datagram over IPv4. */
const USUAL_MAX_BYTES = 65_507;

export function datagramCases(
  subject: TransportSubject<DatagramTransport>,
): readonly TransportCase[] {
  const maxBytes = subject.maxDatagramBytes ?? USUAL_MAX_BYTES;
  const named = (name: string, play: (fixture: DatagramFixture) => Promise<void>): TransportCase =>
    fixtureCase(subject, `datagrams: ${name}`, play);
  const sizes = [1, 2, 1_400, 60_000].filter((size) => size <= maxBytes);
  return [
    named("bind resolves to a canonical address with a port", bindReturnsItsAddress),
    named("a datagram arrives whole, from its sender's address, both ways", bothWays),
    ...sizes.map((size) =>
      named(`one of ${size} bytes arrives as it was`, (fixture) => carries(fixture, size)),
    ),
    named("many sizes arrive neither cut nor joined", neitherCutNorJoined),
    named("an empty datagram does no harm", emptyIsHarmless),
    named("the sender may reuse its bytes when send has returned", senderMayReuse),
    named("a receiver that writes into the bytes disturbs nobody", receiverMayScribble),
    named("nothing is heard before send has returned", nothingInsideSend),
    named("a datagram to nobody does nothing", toNobody),
    named("a datagram twice too large neither throws nor blocks others", (fixture) =>
      tooLarge(fixture, maxBytes),
    ),
    named("before bind, send does nothing", sendBeforeBind),
    named("after close nothing is heard or sent, and closing again is harmless", closeStops),
    named("close before bind is harmless; bind then rejects", closeBeforeBind),
    named("a transport is bound once", bindOnce),
    named("an address in use rejects with ERR_ADDRESS_IN_USE, and is free after close", inUse),
  ];
}

async function bindReturnsItsAddress(fixture: DatagramFixture): Promise<void> {
  const { address } = await fixture.endpoint();
  expectThat(parseAddress(address) === address, `${address} is not in canonical form`);
  expectThat(addressPort(address) > 0, `${address} has no port`);
}

async function bothWays(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  for (const [from, to, seed] of [
    [a, b, 1],
    [b, a, 2],
  ] as const) {
    await deliver(fixture, from, to, pattern(100, seed));
    const wrong = to.recorder.datagrams.find((datagram) => datagram.from !== from.address);
    expectThat(wrong === undefined, `from ${wrong?.from}, but ${from.address} sent it`);
  }
  expectThat(
    b.recorder.datagrams.every(({ bytes }) => bytes.length === 100),
    "an unexpected datagram arrived",
  );
}

async function carries(fixture: DatagramFixture, size: number): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  await deliver(fixture, a, b, pattern(size, size));
}

async function neitherCutNorJoined(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  const sizes = Array.from({ length: 24 }, (_, i) => 1 + i * 61);
  const sendAll = (): void => {
    for (const size of sizes) a.transport.send(b.address, pattern(size, size));
  };
  const arrived = (size: number): boolean =>
    b.recorder.datagrams.some(({ bytes }) => bytes.length === size);
  sendAll();
  await fixture.until("all sizes", () => sizes.every(arrived), sendAll);
  for (const { bytes } of b.recorder.datagrams) {
    expectThat(sizes.includes(bytes.length), `${bytes.length} bytes arrived, which were not sent`);
    expectBytes(`${bytes.length} bytes`, bytes, pattern(bytes.length, bytes.length));
  }
}

async function emptyIsHarmless(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  a.transport.send(b.address, new Uint8Array(0));
  await deliver(fixture, a, b, pattern(50));
  const others = b.recorder.datagrams.filter(
    ({ bytes }) => bytes.length !== 0 && bytes.length !== 50,
  );
  expectThat(others.length === 0, "something arrived that was not sent");
}

async function senderMayReuse(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  const buffer = new Uint8Array(300);
  const send = (): void => {
    for (let seed = 1; seed <= 8; seed++) {
      buffer.set(pattern(300, seed));
      a.transport.send(b.address, buffer);
    }
    buffer.fill(0);
  };
  const arrived = (seed: number): boolean =>
    b.recorder.datagrams.some(({ bytes }) => sameBytes(bytes, pattern(300, seed)));
  const isOverwritten = (): boolean =>
    b.recorder.datagrams.some(({ bytes }) => bytes.every((byte) => byte === 0));
  send();
  await fixture.until(
    "each datagram with the bytes that it had at send",
    () => isOverwritten() || [1, 2, 3, 4, 5, 6, 7, 8].every(arrived),
    send,
  );
  expectThat(
    !isOverwritten(),
    "a datagram carries what was written into the buffer after send: copy the bytes before `send` returns",
  );
}

async function receiverMayScribble(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  const c = await fixture.endpoint();
  b.recorder.onDatagram = (bytes) => bytes.fill(0xee);
  const sent = pattern(200, 5);
  const send = (): void => {
    a.transport.send(b.address, sent);
    a.transport.send(c.address, sent);
  };
  send();
  const both = (): boolean => b.recorder.datagrams.length > 0 && c.recorder.datagrams.length > 0;
  await fixture.until("a datagram at both receivers", both, send);
  expectBytes("the sender's own buffer", sent, pattern(200, 5));
  for (const { bytes } of c.recorder.datagrams) expectBytes("the other receiver", bytes, sent);
}

async function nothingInsideSend(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  const nobody = await fixture.closedPort();
  const send = (): void => {
    for (const { recorder } of [a, b]) recorder.insideCall = "send";
    a.transport.send(b.address, pattern(10));
    a.transport.send(a.address, pattern(10));
    a.transport.send(nobody, pattern(10));
    for (const { recorder } of [a, b]) recorder.insideCall = undefined;
  };
  send();
  const arrived = (): boolean => a.recorder.datagrams.length > 0 && b.recorder.datagrams.length > 0;
  await fixture.until("a datagram to another and to oneself", arrived, send);
  const early = [...a.recorder.tooEarly, ...b.recorder.tooEarly];
  expectThat(
    early.length === 0,
    `received too early: ${early.join(", ")}; call the listener later, for example in a microtask`,
  );
}

async function toNobody(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  // Choose the closed port last, because the operating system could otherwise reassign it to one of
  // the endpoints.
  const nobody = await fixture.closedPort();
  for (let i = 0; i < 5; i++) a.transport.send(nobody, pattern(40));
  await fixture.watch();
  expectThat(
    a.recorder.datagrams.length + b.recorder.datagrams.length === 0,
    "another transport received it",
  );
  await deliver(fixture, a, b, pattern(41));
}

async function tooLarge(fixture: DatagramFixture, maxBytes: number): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  a.transport.send(b.address, new Uint8Array(2 * maxBytes));
  await deliver(fixture, a, b, pattern(42));
  const all = b.recorder.datagrams.every(({ bytes }) => bytes.length === 42);
  expectThat(all, "a part of the large datagram arrived");
}

async function sendBeforeBind(fixture: DatagramFixture): Promise<void> {
  const b = await fixture.endpoint();
  const a = fixture.make();
  a.send(b.address, pattern(20));
  await fixture.watch();
  expectThat(b.recorder.datagrams.length === 0, "a transport that was not bound sent a datagram");
}

async function closeStops(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  await deliver(fixture, a, b, pattern(30));
  a.transport.send(b.address, pattern(31));
  const closing = b.transport.close();
  const received = b.recorder.datagrams.length;
  await closing;
  for (let i = 0; i < 5; i++) {
    a.transport.send(b.address, pattern(32));
    b.transport.send(a.address, pattern(33));
  }
  await b.transport.close();
  await fixture.watch();
  expectThat(b.recorder.datagrams.length === received, "a closed transport delivered a datagram");
  expectThat(a.recorder.datagrams.length === 0, "a closed transport sent a datagram");
}

async function closeBeforeBind(fixture: DatagramFixture): Promise<void> {
  const transport = fixture.make();
  await transport.close();
  await expectRejection("bind after close", bindIgnoring(transport), "ERR_STATE");
}

async function bindOnce(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  await expectRejection("a second bind", bindIgnoring(a.transport), "ERR_STATE");
  await deliver(fixture, b, a, pattern(60));
}

async function inUse(fixture: DatagramFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  await expectRejection("bind", bindIgnoring(fixture.make(a.address)), "ERR_ADDRESS_IN_USE");
  await deliver(fixture, b, a, pattern(70));
  await a.transport.close();
  const successor = await fixture.endpoint(a.address);
  expectThat(successor.address === a.address, `asked for ${a.address}, got ${successor.address}`);
  await deliver(fixture, b, successor, pattern(71));
}

/** Resends the datagram until it arrives, because datagrams may be lost. */
async function deliver(
  fixture: DatagramFixture,
  from: DatagramEndpoint,
  to: DatagramEndpoint,
  bytes: Uint8Array,
): Promise<void> {
  const send = (): void => from.transport.send(to.address, bytes);
  const arrived = (): boolean =>
    to.recorder.datagrams.some((received) => sameBytes(received.bytes, bytes));
  send();
  await fixture.until(`a datagram of ${bytes.length} bytes from ${from.address}`, arrived, send);
}
