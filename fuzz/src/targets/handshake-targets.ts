/**
 * Fuzz targets for the handshake of a stream, as the dialer and as the acceptor.
 *
 * Mutated bytes almost never decrypt, so each input is also encrypted with the cluster key, both as
 * an offer and as the response of an old node. The input is also used as the public key in an
 * authentic message.
 * @module
 */
import {
  Keyring,
  labelBytes,
  NO_BYTES,
  nodeAead,
  CountingNonces,
  StreamEnvelope,
  TYPE_BYTE,
} from "hearsay/internal";
import type { Sealing } from "hearsay/codec";
import type { WrappedStream } from "hearsay/internal";
import { nodePorts } from "hearsay/node";
import { STREAM_BOMBS } from "../bombs.ts";
import { promise, reasonOf } from "../target.ts";
import type { Target } from "../target.ts";
import { pieces } from "./codec-targets.ts";

type Noise = NonNullable<Sealing["noise"]>;

const NOISE = nodePorts().noise as Noise;
const KEY_BYTES = 32;
const HELLO = Uint8Array.of(0xe1, 1, 2, 3);

function envelopeWith(noise: Noise | undefined): StreamEnvelope {
  const keyring = new Keyring(nodeAead, [new Uint8Array(KEY_BYTES).fill(1)]);
  const nonces = new CountingNonces();
  return new StreamEnvelope(
    { label: labelBytes("orders"), skipInboundCheck: false },
    { keyring, nonces, noise, version: 1, verifyIncoming: true, verifyOutgoing: true },
  );
}

const NEW = envelopeWith(NOISE);
const OLD = envelopeWith(undefined);

/** Creates the envelope of a member whose ephemeral public key is the first bytes of the input. */
function withPublicKey(input: Uint8Array): StreamEnvelope {
  const publicKey = new Uint8Array(KEY_BYTES);
  publicKey.set(input.subarray(0, KEY_BYTES));
  return envelopeWith({ ...NOISE, keyPair: () => ({ ...NOISE.keyPair(), publicKey }) });
}

/**
 * Feeds `bytes` to a stream, and returns the plaintext that the stream delivers before it rejects
 * anything.
 */
function received(stream: WrappedStream, bytes: Uint8Array): Buffer {
  const parts: Uint8Array[] = [];
  reasonOf(() => {
    for (const piece of pieces(bytes)) parts.push(stream.open(piece).slice());
  });
  return Buffer.concat(parts);
}

/** Calls `use` with a new dialer, a new acceptor and the dialer's offer. */
function withPair(
  use: (dialer: WrappedStream, acceptor: WrappedStream, offer: Uint8Array) => void,
  from = NEW,
  to = NEW,
): void {
  const [dialer, acceptor] = [from.begin("dialer", {}), to.begin("acceptor")];
  use(dialer, acceptor, dialer.offer());
  dialer.close();
  acceptor.close();
}

/**
 * Wraps the input in an authentic memberlist frame. The result is empty if the input is not a
 * complete message.
 */
function framed(stream: WrappedStream, input: Uint8Array): Uint8Array {
  let bytes: Uint8Array = NO_BYTES;
  reasonOf(
    () => (bytes = Buffer.concat([stream.seal(input.slice()) ?? NO_BYTES, stream.finish()])),
  );
  return bytes;
}

/** Returns a copy of `bytes` with one bit flipped, at a position that depends on the input. */
function damaged(bytes: Uint8Array, input: Uint8Array): Uint8Array {
  const at = input.reduce((sum, byte) => sum + byte, 0) % bytes.length;
  return Uint8Array.from(bytes).fill((bytes[at] as number) ^ (1 << (input.length % 8)), at, at + 1);
}

/** The offer has a fixed key, so that the seeds are the same in each run. */
function seeds(): Uint8Array[] {
  const fixed = withPublicKey(new Uint8Array(KEY_BYTES).fill(9));
  const offer = OLD.begin("acceptor").open(fixed.begin("dialer", {}).offer());
  const ack = Uint8Array.from(offer).fill(TYPE_BYTE.ack, 0, 1);
  const answer = new Uint8Array(49).fill(0xe3);
  // The public keys 0 and 1 have a low order.
  const lowOrder = [new Uint8Array(KEY_BYTES), Uint8Array.of(1)];
  return [offer, ack, answer, HELLO, Uint8Array.of(0xff, 0xff), ...lowOrder, ...STREAM_BOMBS];
}

const acceptor: Target = {
  name: "handshake-acceptor",
  reads: "offers, also inside authentic frames, and the transport messages after them",
  shape: "packet",
  maxBytes: 64 << 20,
  seeds,
  run(input) {
    withPair((_, stream) => {
      const plain = received(stream, framed(OLD.begin("dialer"), input));
      promise(stream.takeReply().length === 0 || plain.length === 0, "an offer has no data");
    });
    withPair((_, stream, offer) => {
      const plain = received(stream, offer);
      promise(plain.length === 0 && stream.takeReply().length > 0, "an offer is answered");
      promise(received(stream, input).length === 0, "a replayed offer opens nothing");
    });
    withPair(
      (_, stream, offer) => promise(received(stream, offer).length === 0, "an offer has no data"),
      withPublicKey(input),
    );
    if (input.length === 0) return;
    withPair((dialer, stream, offer) => {
      stream.open(offer);
      dialer.open(stream.takeReply());
      const said = dialer.seal(input) as Uint8Array;
      promise(received(stream, said).equals(input), "what was said is heard");
      const changed = damaged(dialer.seal(input.subarray(0, 1000)) as Uint8Array, input);
      promise(received(stream, changed).length === 0, "a changed message stays shut");
    });
  },
};

const dialer: Target = {
  name: "handshake-dialer",
  reads: "answers to an offer, also inside authentic frames",
  shape: "packet",
  maxBytes: 64 << 20,
  seeds,
  run(input) {
    const refuses = (stream: WrappedStream, answer: Uint8Array): void => {
      promise(received(stream, answer).length === 0, "an answer has no data");
      promise(stream.isHandshaking, "only the answer to this offer ends the handshake");
    };
    withPair((stream) => refuses(stream, input));
    withPair(
      (stream, old, offer) => {
        old.open(offer);
        refuses(stream, framed(old, input));
      },
      NEW,
      OLD,
    );
    withPair((stream, other, offer) => {
      other.open(offer);
      refuses(stream, damaged(other.takeReply(), input));
    });
    withPair(
      (stream, other, offer) => {
        other.open(offer);
        refuses(stream, other.takeReply());
      },
      NEW,
      withPublicKey(input),
    );
  },
};

export const HANDSHAKE_TARGETS: readonly Target[] = [acceptor, dialer];
