/**
 * The keys of a cluster: a primary key that encrypts, and further keys that only decrypt.
 *
 *     rotation, on every node in turn     install new ─▶ use new ─▶ remove old
 *
 * All nodes must have installed the new key before the first node encrypts with it. The rules are
 * the same as in memberlist.
 * @see docs/internals/encryption.md
 * @module
 */
import { HearsayError, isBytes } from "../kernel/index.ts";
import type { Aead, AeadKey } from "./aead.ts";
import { decodeBase64 } from "./base64.ts";
import { markOf } from "./secret-mark.ts";

// A rotation needs only two or three keys, and each key adds to the cost of rejecting a forged
// packet.
/**
 * The maximum number of keys in a keyring. Installing a further key fails with `ERR_KEY`. A packet
 * that no key decrypts costs one decryption attempt per key.
 */
export const MAX_KEYS = 16;

/** A key as raw bytes, or as a base64 string such as the output of `serf keygen`. */
export type KeyInput = Uint8Array | string;

/** The properties of a key that are safe to show. */
export interface KeyView {
  /** The first 16 hex digits of the SHA-256 of the key's bytes. */
  readonly fingerprint: string;
  /** The length of the key: 16, 24 or 32. */
  readonly bytes: number;
  /** Whether this is the primary key, which is used for encryption. */
  readonly primary: boolean;
}

interface Row {
  readonly bytes: Uint8Array;
  readonly key: AeadKey;
}

export class Keyring {
  /** Called after a key was removed. @internal */
  onRemoved: (() => void) | undefined;
  /** The marks of the secrets from which the keys are derived, newest first. @internal */
  marks: readonly number[] = [];
  readonly #aead: Aead;
  /** The installed keys, with the primary key first. */
  #rows: readonly Row[] = [];
  #keys: readonly AeadKey[] = [];
  /** The keys that become the primary key as soon as another node uses them, newest first. */
  #successors: readonly Row[] = [];

  /**
   * The first key is the primary key. Duplicate keys are ignored.
   * @throws HearsayError `ERR_KEY`
   */
  constructor(aead: Aead, keys: readonly KeyInput[]) {
    this.#aead = aead;
    if (keys.length === 0) throw keyError("a keyring needs a key", "at least one key", "none");
    for (const key of keys) this.install(key);
  }

  /**
   * Creates a keyring that encrypts with the oldest key until another node uses a newer key, so
   * that a key can be rotated in two deployments.
   * @param keys the keys, newest first
   * @internal
   */
  static ofSuccession(aead: Aead, keys: readonly KeyInput[]): Keyring {
    const keyring = new Keyring(aead, keys.toReversed());
    keyring.#successors = keyring.#rows.slice(1).toReversed();
    keyring.marks = keyring.#keys.map(markOf).toReversed();
    return keyring;
  }

  /**
   * The mark of the newest secret, or `undefined` once another node has used that secret.
   * @internal
   */
  get pendingMark(): number | undefined {
    return this.#successors.length === 0 ? undefined : this.marks[0];
  }

  /**
   * Records that another node has encrypted with this key, which may make it the primary key.
   * @internal
   */
  readonly noteUse = (key: AeadKey): void => {
    if (this.#successors.length === 0) return;
    const place = this.#successors.findIndex((row) => row.key === key);
    if (place < 0) return;
    this.use((this.#successors[place] as Row).bytes);
    this.#successors = this.#successors.slice(0, place);
  };

  /** The key that encrypts. */
  get primary(): AeadKey {
    return this.#keys[0] as AeadKey;
  }

  /**
   * All keys, in the order in which they are tried. Returns the same array until the keys change.
   */
  get keys(): readonly AeadKey[] {
    return this.#keys;
  }

  /** Lists all keys by fingerprint, with the primary key first. */
  list(): KeyView[] {
    return this.#rows.map(({ bytes, key }, i) => {
      return { fingerprint: key.fingerprint, bytes: bytes.length, primary: i === 0 };
    });
  }

  /** Returns the raw keys, with the primary key first. Reveal them only to members. */
  secrets(): Uint8Array[] {
    return this.#rows.map(({ bytes }) => Uint8Array.from(bytes));
  }

  /** The raw bytes of an installed key. @internal */
  secretOf(key: AeadKey): Uint8Array {
    return (this.#rows.find((row) => row.key === key) as Row).bytes;
  }

  /**
   * Adds a key for decryption. Does nothing if the key is already installed.
   * @throws HearsayError `ERR_KEY` if the key has the wrong size, or if the keyring is full
   */
  install(key: KeyInput): void {
    const bytes = parseKey(key);
    if (this.#find(bytes) !== undefined) return;
    if (this.#rows.length >= MAX_KEYS) {
      const message = `the keyring is full: it holds ${MAX_KEYS} keys, remove one first`;
      throw keyError(message, `at most ${MAX_KEYS} keys`, this.#rows.length + 1);
    }
    this.#set([...this.#rows, { bytes, key: this.#aead.importKey(bytes) }]);
  }

  /**
   * Makes this key the primary key, which is used for encryption.
   * @throws HearsayError `ERR_KEY` if the key is not installed
   */
  use(key: KeyInput): void {
    const row = this.#find(parseKey(key));
    if (row === undefined) {
      const message = "the requested key is not in the keyring: install it first, on every node";
      throw keyError(message, "an installed key", "another key");
    }
    this.#set([row, ...this.#rows.filter((other) => other !== row)]);
  }

  /**
   * Removes a key. Does nothing if the key is not installed.
   * @throws HearsayError `ERR_KEY` for the primary key
   */
  remove(key: KeyInput): void {
    const row = this.#find(parseKey(key));
    if (row === undefined) return;
    if (row === this.#rows[0]) {
      const message = "removing the primary key is not allowed: make another key the primary first";
      throw keyError(message, "a key other than the primary key", "the primary key");
    }
    this.#set(this.#rows.filter((other) => other !== row));
    this.onRemoved?.();
  }

  #find(bytes: Uint8Array): Row | undefined {
    return this.#rows.find((row) => {
      return row.bytes.length === bytes.length && row.bytes.every((byte, i) => byte === bytes[i]);
    });
  }

  #set(rows: readonly Row[]): void {
    this.#rows = rows;
    this.#keys = rows.map(({ key }) => key);
  }
}

/**
 * Returns a copy of the key's bytes. Errors never contain the key.
 * @throws HearsayError `ERR_KEY`
 */
export function parseKey(key: KeyInput, option = "key"): Uint8Array {
  const expected = "16, 24 or 32 bytes, raw or in base64";
  const bytes = typeof key === "string" ? decodeBase64(key) : key;
  if (!isBytes(bytes)) {
    const received = typeof key === "string" ? `a string of ${key.length} characters` : typeof key;
    throw keyError(`${option}: expected ${expected}, got ${received}`, expected, received, option);
  }
  if (bytes.length !== 16 && bytes.length !== 24 && bytes.length !== 32) {
    const received = `${bytes.length} bytes`;
    const message = `${option}: a key must be 16, 24 or 32 bytes, got ${received}`;
    throw keyError(message, expected, received, option);
  }
  return Uint8Array.from(bytes);
}

function keyError(
  message: string,
  expected: string,
  received: unknown,
  option = "key",
): HearsayError {
  return new HearsayError("ERR_KEY", message, { option, expected, received });
}
