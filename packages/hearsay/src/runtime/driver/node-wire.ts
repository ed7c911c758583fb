/**
 * Creates the envelopes of a node: checksum, compression, encryption and label.
 * @module
 */
import {
  CompressingEnvelope,
  crc32,
  Keyring,
  LabelledEnvelope,
  markedNonces,
  PlainEnvelope,
  SealedEnvelope,
} from "../../core/codec/index.ts";
import type { Envelope, Sealing } from "../../core/codec/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import type { Ports } from "../host/clock.ts";
import type { ResolvedWireOptions } from "../options/encryption-options.ts";

export interface NodeWire {
  readonly envelope: Envelope;
  /** How packets and streams are encrypted. */
  readonly sealing: Sealing | undefined;
  readonly keyring: Keyring | undefined;
}

/**
 * @throws HearsayError `ERR_OPTION` if encryption is configured but the platform has no cipher
 * @internal
 */
export function composeWire(
  options: ResolvedWireOptions,
  ports: Pick<Ports, "aead" | "nonces" | "noise" | "keyOfSecret" | "crc32">,
): NodeWire {
  const { label } = options;
  const sealing = sealingOf(options, ports);
  let envelope: Envelope = new PlainEnvelope(ports.crc32 ?? crc32);
  if (options.compression) envelope = new CompressingEnvelope(envelope);
  if (sealing !== undefined) envelope = new SealedEnvelope(sealing, label.label, envelope);
  if (label.label.length > 0) envelope = new LabelledEnvelope(label, envelope);
  return { envelope, sealing, keyring: sealing?.keyring };
}

function sealingOf(
  { encryption, requireHandshake }: ResolvedWireOptions,
  { aead, nonces, noise, keyOfSecret }: Pick<Ports, "aead" | "nonces" | "noise" | "keyOfSecret">,
): Sealing | undefined {
  if (encryption === undefined) return undefined;
  const { keys, secrets, verifyIncoming, verifyOutgoing, version } = encryption;
  const derived = keyOfSecret && secrets?.map((secret) => keyOfSecret(secret));
  if (
    aead === undefined ||
    nonces === undefined ||
    (secrets && !derived) ||
    (requireHandshake && !noise)
  ) {
    const expected = `a platform with a cipher (ports aead and nonces)${requireHandshake ? ", and with the handshake unless requireHandshake is false" : ""}`;
    throw new HearsayError("ERR_OPTION", `encryption: expected ${expected}, got none`, {
      option: "encryption",
      expected,
    });
  }
  const keyring = derived ? Keyring.ofSuccession(aead, derived) : new Keyring(aead, keys);
  return {
    keyring,
    nonces: derived ? markedNonces(nonces, keyring) : nonces,
    verifyIncoming,
    verifyOutgoing,
    version,
    noise,
    requireHandshake,
  };
}

// memberlist's compound message takes 2 bytes, plus 2 for each part. The rest is a safety margin.
/** The bytes of a packet that are reserved for the headers of a compound message. */
const PACKET_MARGIN_BYTES = 16;

/** The size of the largest message that fits into a packet. */
export function datagramBytesOf(packetBytes: number, envelopeBytes: number): number {
  return packetBytes - envelopeBytes - PACKET_MARGIN_BYTES;
}
