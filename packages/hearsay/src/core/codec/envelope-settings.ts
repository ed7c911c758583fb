/**
 * The settings that the envelopes of datagrams and of streams share.
 * @module
 */
import type { NonceSource } from "./aead.ts";
import type { Keyring } from "./keyring.ts";
import type { NoisePrimitives } from "./noise-primitives.ts";
import type { PayloadVersion } from "./sealed-payload.ts";

/** How a node encrypts its packets and streams. */
export interface Sealing {
  readonly keyring: Keyring;
  readonly nonces: NonceSource;
  /**
   * The encryption version to send. Both versions are accepted. Version 0 is for clusters on
   * memberlist's protocol 1.
   */
  readonly version: PayloadVersion;
  /** Whether packets without encryption are refused; memberlist calls it GossipVerifyIncoming. */
  readonly verifyIncoming: boolean;
  /** Whether sent data is encrypted; memberlist calls it GossipVerifyOutgoing. */
  readonly verifyOutgoing: boolean;
  /**
   * The primitives for the Noise handshake. Without them, streams use the older formats, which have
   * no handshake.
   * @internal
   */
  readonly noise?: NoisePrimitives | undefined;
  /** Whether streams in the older formats, which have no handshake, are refused. @internal */
  readonly requireHandshake?: boolean;
}

/** The label that packets must have. */
export interface LabelRule {
  /** This node's label, or an empty string. */
  readonly label: Uint8Array;
  /**
   * Whether a proxy has already checked and removed the label. If so, a packet that still has a
   * label is rejected, and encryption authenticates this node's label.
   */
  readonly skipInboundCheck: boolean;
}
