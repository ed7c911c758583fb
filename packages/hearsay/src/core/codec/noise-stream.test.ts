/** Two stream envelopes with the handshake, without a network. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { nodeAead, CountingNonces } from "../../runtime/platform/aead.ts";
import { nodeNoise } from "../../runtime/platform/noise.ts";
import { DecodeError } from "../kernel/index.ts";
import type { Address } from "../kernel/index.ts";
import { joined, NO_BYTES } from "./field.ts";
import { MAX_UNFINISHED_HANDSHAKES } from "./handshake-budget.ts";
import { Keyring } from "./keyring.ts";
import type { Sealing } from "./sealed-envelope.ts";
import { markedNonces } from "./secret-mark.ts";
import { StreamEnvelope } from "./stream-envelope.ts";
import type { WrappedStream } from "./stream-envelope.ts";
import type { HandshakeUse } from "./stream-format.ts";
import { refusal } from "./test/limits.ts";
import { labelRule, sealing, testKey } from "./test/sealing.ts";

const HELLO = Uint8Array.of(0xe1, 1, 2, 3);

const node = (keys = [testKey(1)], options: Partial<Sealing> = {}) =>
  new StreamEnvelope(labelRule("dc1"), sealing(keys, { noise: nodeNoise, ...options }));
const dial = (from: StreamEnvelope, handshake: HandshakeUse = "required") =>
  from.begin("dialer", { handshake });
const accept = (at: StreamEnvelope, from = "10.0.0.1:1", now = 0) =>
  at.begin("acceptor", { source: { from: from as Address, now } });
const opened = (stream: WrappedStream, chunk: Uint8Array) => [...stream.open(chunk)];

function connect(a = node(), b = node()) {
  const [dialer, acceptor] = [dial(a), accept(b)];
  const offer = dialer.offer();
  expect(opened(acceptor, offer)).toEqual([]);
  for (const byte of acceptor.takeReply()) {
    expect(dialer.isHandshaking).toBe(true);
    dialer.open(Uint8Array.of(byte));
  }
  expect([dialer.isHandshaking, dialer.isOldFormat]).toEqual([false, false]);
  return { dialer, acceptor, offer };
}

test("any writes arrive in any chunks", async () => {
  const sizes = fc.array(fc.oneof(fc.nat(40), fc.integer({ min: 65_500, max: 65_540 })), {
    maxLength: 4,
  });
  const cuts = fc.array(fc.oneof(fc.integer({ min: 1, max: 30 }), fc.constant(65_536)), {
    maxLength: 12,
  });
  const holds = fc.property(sizes, cuts, (lengths, steps) => {
    const { dialer, acceptor } = connect();
    const writes = lengths.map((length, i) => new Uint8Array(length).fill(i + 1));
    let wire = joined([...writes.map((bytes) => dialer.seal(bytes)!), dialer.finish()]);
    const read = [...steps, Infinity].map((step) => {
      const chunk = wire.subarray(0, step);
      wire = wire.subarray(chunk.length);
      return acceptor.open(chunk);
    });
    expect(Buffer.concat(read).equals(Buffer.concat(writes))).toBe(true);
    acceptor.ended();
  });
  await fc.assert(holds);
});

test("connections that share one read buffer keep their partial messages apart", () => {
  const readBuffer = new Uint8Array(1000);
  const sides = Array.from({ length: 20 }, (_, i) => {
    const { dialer, acceptor } = connect();
    const writes = [10, 5000, 70, 3000].map((length, j) => new Uint8Array(length).fill(4 * i + j));
    const read: Uint8Array[] = [];
    return { acceptor, writes, wire: joined(writes.map((bytes) => dialer.seal(bytes)!)), read };
  });
  for (let at = 0; at < sides[0]!.wire.length; at += readBuffer.length) {
    for (const { acceptor, wire, read } of sides) {
      const chunk = wire.subarray(at, at + readBuffer.length);
      readBuffer.set(chunk);
      read.push(...acceptor.openInParts(readBuffer.subarray(0, chunk.length)));
    }
  }
  for (const { writes, read } of sides)
    expect(read.filter(({ length }) => length > 0)).toEqual(writes);
});

describe("a network without the key", () => {
  test("cannot replay a connection", () => {
    const b = node();
    const { dialer, offer } = connect(node(), b);
    const again = accept(b);
    expect(opened(again, offer)).toEqual([]);
    expect(refusal(() => again.open(dialer.seal(HELLO)!))).toBe("forged");
  });

  test("cannot repeat, drop or reflect a message", () => {
    const { dialer, acceptor } = connect();
    const [first, , third] = [1, 2, 3].map(() => dialer.seal(HELLO)!);
    expect(opened(acceptor, first!)).toEqual([...HELLO]);
    expect(refusal(() => acceptor.open(first!))).toBe("forged");
    expect(refusal(() => acceptor.open(third!))).toBe("forged");
    expect(refusal(() => dialer.open(first!))).toBe("forged");
  });

  test("cannot cut a stream short unnoticed", () => {
    const { dialer, acceptor } = connect();
    acceptor.open(dialer.seal(HELLO)!);
    expect(refusal(() => acceptor.ended())).toBe("truncated");
    expect(refusal(() => dialer.ended())).toBe("truncated");
  });

  test("cannot make a node answer recorded offers without a limit", () => {
    const b = node();
    const { dialer, acceptor, offer } = connect(node(), b);
    acceptor.open(dialer.seal(HELLO)!);
    for (let i = 0; i < MAX_UNFINISHED_HANDSHAKES; i++) accept(b).open(offer);
    expect(refusal(() => accept(b).open(offer))).toBe("tooManyHandshakes");
    for (const other of [accept(b, "10.0.0.2:1"), accept(b, "10.0.0.1:1", 50)]) {
      other.open(offer);
      expect(other.takeReply()).not.toEqual(NO_BYTES);
    }
    expect(refusal(() => accept(b, "10.0.0.1:1", 50).open(offer))).toBe("tooManyHandshakes");
  });

  test("cannot lock a member out with replays from many addresses", () => {
    const b = node();
    const { dialer, acceptor, offer } = connect(node(), b);
    acceptor.open(dialer.seal(HELLO)!);
    const unknownPeer = (i: number) => accept(b, `10.1.${i >> 8}.${i & 255}:1`);
    for (let i = 0; i < 16 + MAX_UNFINISHED_HANDSHAKES; i++) unknownPeer(i).open(offer);
    expect(refusal(() => unknownPeer(2000).open(offer))).toBe("tooManyHandshakes");
    connect(node(), b);
  });
});

describe("a node without the handshake", () => {
  /** It reads the offer as a ping, which starts like an ack with the same sequence number. */
  function ackOf(dialer: WrappedStream): Uint8Array {
    const old = accept(node(undefined, { noise: undefined }));
    return old.seal(Uint8Array.from(old.open(dialer.offer())).with(0, 2))!;
  }

  test("declines an optional handshake, and fails a required one", () => {
    const [optional, required] = [dial(node(), "optional"), dial(node())];
    optional.open(ackOf(optional));
    expect([optional.isHandshaking, optional.isOldFormat]).toEqual([false, true]);
    expect(refusal(() => required.open(ackOf(required)))).toBe("noHandshake");
  });

  test("cannot be imitated with a recorded ack", () => {
    const dialer = dial(node(), "optional");
    dialer.offer();
    expect(refusal(() => dialer.open(ackOf(dial(node()))))).toBe("undecryptable");
    expect(dialer.isHandshaking).toBe(true);
  });

  test("is refused in both directions by requireHandshake", () => {
    const strict = node(undefined, { requireHandshake: true });
    const dialer = dial(strict, "none");
    expect(refusal(() => dialer.open(ackOf(dialer)))).toBe("noHandshake");
    const old = dial(node(), "none");
    expect(refusal(() => accept(strict).open(old.seal(HELLO)!))).toBe("noHandshake");
  });
});

test("a connection depends on the dialer's primary key until that is removed", () => {
  const how = sealing([testKey(2), testKey(1)], { noise: nodeNoise });
  const { acceptor } = connect(node(), new StreamEnvelope(labelRule("dc1"), how));
  expect(acceptor.isRevoked).toBe(false);
  how.keyring.remove(testKey(1));
  expect(acceptor.isRevoked).toBe(true);
});

describe("a dialer that still encrypts with the old secret of a rotation", () => {
  const withSecrets = (...numbers: number[]): StreamEnvelope => {
    const keyring = Keyring.ofSuccession(
      nodeAead,
      numbers.map((number) => testKey(number)),
    );
    return node(undefined, { keyring, nonces: markedNonces(new CountingNonces(), keyring) });
  };

  function refuse(from: StreamEnvelope, to: StreamEnvelope) {
    const [dialer, acceptor] = [dial(from), accept(to)];
    const reason = refusal(() => acceptor.open(dialer.offer()));
    return { dialer, reason, answer: acceptor.refuse(new DecodeError("undecryptable", "refused")) };
  }

  test("learns the new secret from the refusal, and succeeds with a new offer", () => {
    const [a, b] = [withSecrets(2, 1), withSecrets(2)];
    const { dialer, reason, answer } = refuse(a, b);
    expect(reason).toBe("oldSecret");
    expect(opened(dialer, answer)).toEqual([]);
    expect(dialer.needsNewOffer).toBe(true);
    connect(a, b);
    expect(a.sealing?.keyring.pendingMark).toBeUndefined();
  });

  test("is a stranger to a node with neither secret", () => {
    const { dialer, reason, answer } = refuse(withSecrets(2, 1), withSecrets(3));
    expect([reason, refusal(() => dialer.open(answer))]).toEqual([
      "undecryptable",
      "undecryptable",
    ]);
    expect(dialer.needsNewOffer).toBe(false);
  });

  test("makes no new offer after a refusal under the key of its offer", () => {
    const { dialer } = refuse(withSecrets(2, 1), withSecrets(3));
    const { answer } = refuse(withSecrets(3), withSecrets(1));
    expect(refusal(() => dialer.open(answer))).toBe("undecryptable");
    expect(dialer.needsNewOffer).toBe(false);
  });

  test("is understood by a node with only the old secret", () => {
    expect(connect(withSecrets(2, 1), withSecrets(1)).dialer.needsNewOffer).toBe(false);
  });
});
