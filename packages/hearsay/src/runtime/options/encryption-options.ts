/**
 * Checks the options for keys, labels and allowed addresses. No message and no field of an error
 * ever contains a key.
 * @module
 */
import { labelBytes, MAX_KEYS, NO_LABEL, parseKey } from "../../core/codec/index.ts";
import type { KeyInput, LabelRule, PayloadVersion } from "../../core/codec/index.ts";
import {
  HearsayError,
  isWithin,
  option,
  optionError,
  optionTable,
  parseCidr,
} from "../../core/kernel/index.ts";
import type { Address, OptionTable } from "../../core/kernel/index.ts";
import { secretsIn } from "./secret.ts";

/** The node option `encryption`. */
export interface EncryptionOptions {
  /**
   * Up to 16 encryption keys of 16, 24 or 32 bytes each, as bytes or in base64. The first key
   * encrypts, and all keys decrypt. Use the same keys on every node. Generate a key with
   * `hearsay keygen` or `openssl rand -base64 32`.
   */
  readonly keys: readonly KeyInput[];
  /**
   * Whether unencrypted packets are rejected. Turn it off only while you add encryption to a
   * running cluster; see docs/guides/security.md.
   * @default true
   */
  readonly verifyIncoming?: boolean;
  /** Whether outgoing packets are encrypted. @default true */
  readonly verifyOutgoing?: boolean;
  /**
   * The memberlist protocol version, from 1 to 5. With 1, the node writes the older encryption
   * format, for clusters that can read only that format.
   * @default 2
   */
  readonly protocolVersion?: number;
}

/** Options of the traffic between nodes: encryption, label, allowed addresses and compression. */
export interface WireOptions {
  /**
   * A random string of at least 24 characters that all nodes share. It encrypts all traffic and keeps
   * other processes out of the cluster. To rotate it, use `new,old`. `false` says that you trust
   * the network. A node that has no secret, no keys and no `secret: false` listens only on
   * loopback, with a secret that is generated for its user, and throws `ERR_KEY` if its other options need the network.
   * @default `HEARSAY_SECRET`, or the file that `HEARSAY_SECRET_FILE` names
   */
  readonly secret?: string | false | undefined;
  /**
   * Encryption keys that all nodes share. A process without a key can neither read the traffic nor
   * join.
   * @default no encryption
   */
  readonly encryption?: EncryptionOptions;
  /**
   * Rejects connections without hearsay's handshake, so that no connection can be replayed, or
   * decrypted later with the cluster key. Nodes that lack the handshake, such as those of Serf and
   * memberlist, can then no longer be members. It requires `secret` or `encryption`.
   * @default true with `secret`; otherwise false
   */
  readonly requireHandshake?: boolean;
  /**
   * A string of 1 to 255 bytes that marks this cluster's packets. Packets with a different label or
   * without a label are dropped, so use the same label on every node. The label is not a secret.
   * memberlist supports labels since 0.3.0, but Serf's agent does not.
   * @default none
   */
  readonly label?: string;
  /**
   * Skips the check of incoming labels, for use behind a proxy that checks and removes the label.
   * @default false
   */
  readonly skipInboundLabelCheck?: boolean;
  /** Whether packets are compressed when that makes them smaller. @default false */
  readonly compression?: boolean;
  /**
   * The allowed address ranges, such as `10.0.0.0/8` or `fd00::/8`. Packets from other addresses
   * are dropped, and members with other addresses are rejected.
   * @default all addresses
   */
  readonly allow?: readonly string[];
}

export interface ResolvedWireOptions {
  readonly encryption:
    | {
        readonly keys: readonly Uint8Array[];
        /**
         * The secrets from which the keys are derived, newest first. If they are set, `keys` is
         * empty.
         */
        readonly secrets?: readonly string[];
        readonly verifyIncoming: boolean;
        readonly verifyOutgoing: boolean;
        readonly version: PayloadVersion;
      }
    | undefined;
  /** Whether the program has set `secret: false`. @internal */
  readonly refusesSecret?: boolean;
  readonly requireHandshake: boolean;
  readonly label: LabelRule;
  readonly compression: boolean;
  /** Whether an address is allowed. It is `undefined` if all addresses are allowed. */
  readonly allows: ((address: Address) => boolean) | undefined;
}

/**
 * The options after their option table has validated them. The options in `Defaulted` always have a
 * value.
 */
export type Filled<T, Defaulted extends keyof T> = {
  readonly [K in keyof Required<T>]: K extends Defaulted ? NonNullable<T[K]> : T[K] | undefined;
};

export type FilledWireOptions = Filled<WireOptions, "skipInboundLabelCheck" | "compression">;

const KEYS = `an array of 1 to ${MAX_KEYS} keys, the one to encrypt with first`;

export const ENCRYPTION_OPTIONS: OptionTable<Required<EncryptionOptions>> = optionTable<
  Required<EncryptionOptions>
>(
  {
    // The option has no default, and its error must not show the value.
    keys: option.unchecked(KEYS, undefined as never),
    verifyIncoming: option.boolean(true),
    verifyOutgoing: option.boolean(true),
    // The default is the same as memberlist's: `ProtocolVersion2Compatible`.
    protocolVersion: option.integer(1, 5, 2),
  },
  {
    group: "encryption",
    isQualified: true,
    check: ({ keys }) => {
      if (Array.isArray(keys) && keys.length > 0 && keys.length <= MAX_KEYS) return;
      throw keysError("encryption.keys", KEYS, keys);
    },
  },
);

export const WIRE_OPTIONS: OptionTable<FilledWireOptions> = optionTable<FilledWireOptions>({
  // `resolveWireOptions` validates the first three options while it converts them.
  secret: option.unchecked("a string of at least 24 characters, or false", undefined),
  encryption: option.unchecked("an object with keys", undefined),
  label: option.unchecked("a string of 1 to 255 bytes", undefined),
  requireHandshake: option.boolean(undefined),
  skipInboundLabelCheck: option.boolean(false),
  compression: option.boolean(false),
  allow: option.rule(
    "an array of ranges such as 10.0.0.0/8, with at least one entry",
    (value) => Array.isArray(value) && value.length > 0,
    undefined,
  ),
});

/** @throws HearsayError `ERR_OPTION` or `ERR_KEY` */
export function resolveWireOptions(options: FilledWireOptions): ResolvedWireOptions {
  const { label, allow, compression, skipInboundLabelCheck: skipInboundCheck } = options;
  if (skipInboundCheck && label === undefined) {
    throw optionError("skipInboundLabelCheck", "a label to go with it", label);
  }
  const encryption = encryptionOf(options);
  // Only hearsay derives keys from a secret, and every hearsay node has the handshake.
  const { requireHandshake = encryption?.secrets !== undefined } = options;
  if (requireHandshake && !(encryption?.verifyIncoming === true && encryption.verifyOutgoing)) {
    const expected = "the option secret as well, or keys with verifyIncoming and verifyOutgoing";
    throw optionError("requireHandshake", expected, requireHandshake);
  }
  return {
    encryption,
    ...(options.secret === false && { refusesSecret: true }),
    requireHandshake,
    label: label === undefined ? NO_LABEL : { label: labelBytes(label), skipInboundCheck },
    compression,
    allows: allow && addressFilter(allow),
  };
}

function encryptionOf(options: FilledWireOptions): ResolvedWireOptions["encryption"] {
  const { secret, encryption } = options;
  if (secret !== undefined && secret !== false) {
    if (encryption !== undefined)
      throw keysError("encryption", "none when a secret is set", encryption);
    const secrets = secretsIn(secret);
    return { keys: [], secrets, verifyIncoming: true, verifyOutgoing: true, version: 1 };
  }
  if (encryption === undefined) return undefined;
  if (typeof encryption !== "object" || encryption === null) {
    throw keysError("encryption", "an object with keys", encryption);
  }
  const { keys, protocolVersion, ...verify } = ENCRYPTION_OPTIONS.resolve(encryption);
  return {
    keys: keys.map((key, i) => parseKey(key, `encryption.keys[${i}]`)),
    ...verify,
    version: protocolVersion === 1 ? 0 : 1,
  };
}

/** Like `optionError`, but does not show the received value, because it may be a misplaced key. */
function keysError(name: string, expected: string, value: unknown): HearsayError {
  const received = Array.isArray(value) ? `an array of ${value.length}` : typeof value;
  const message = `${name}: expected ${expected}, got ${received}`;
  return new HearsayError("ERR_OPTION", message, { option: name, expected, received });
}

function addressFilter(allow: readonly string[]): (address: Address) => boolean {
  const ranges = allow.map((text: unknown, i) => {
    const range = typeof text === "string" ? parseCidr(text) : undefined;
    if (range !== undefined) return range;
    throw optionError(`allow[${i}]`, "a range such as 10.0.0.0/8 or fd00::/8", text);
  });
  return (address) => isWithin(address, ranges);
}
