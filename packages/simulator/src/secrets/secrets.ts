/**
 * The keys, labels and protocol versions of the nodes in a world.
 *
 *     cluster … key=k1 label=dc1   all nodes have this key and this label
 *     install, use, remove         a key rotation, node by node, with the production keyring
 *     only, label                  replace or remove the keys or the label, to simulate a node of
 *                                  another cluster or an operator's mistake
 *
 * Keys and labels survive a restart, as if they were stored in a file. In a world with keys or
 * labels, packets always travel as bytes.
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import { unknownNameError } from "../world/fleet.ts";
import type { NodeEnvelopes } from "../world/node-spec.ts";
import { keyNamed, MAX_VIRTUAL_LABEL_BYTES, NodeSecrets } from "./node-secrets.ts";
import type { HeldSecrets } from "./node-secrets.ts";

export type { HeldSecrets } from "./node-secrets.ts";

/** Counters of changes to keys and labels. */
export interface SecretCounts {
  /** The number of changes to a node's keys. */
  readonly rekeyed: number;
  /** The number of changes to a node's label. */
  readonly relabelled: number;
}

/** Called for every datagram that a node has tried to open, with the result. */
export type OnOpened = (node: string, datagram: Uint8Array, isOpened: boolean) => void;

export class Secrets {
  readonly #first: HeldSecrets;
  readonly #nodes = new Map<string, NodeSecrets>();
  readonly #counts = { rekeyed: 0, relabelled: 0 };
  onOpened: OnOpened | undefined;
  /** Called for everything that a node encrypts. @internal */
  onEncrypted: ((node: string, key: string, nonce: Uint8Array) => void) | undefined;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(key: string, label: string) {
    if (key !== "") keyNamed(key);
    this.#first = { keys: new Set(key === "" ? [] : [key]), label: checkLabel(label) };
  }

  /** Whether nodes can have keys or labels. */
  get isEnabled(): boolean {
    return this.#first.keys.size > 0 || this.#first.label !== "";
  }

  /** The total number of changes to keys and labels. */
  get changes(): number {
    return this.#counts.rekeyed + this.#counts.relabelled;
  }

  /** The counters of changes to keys and labels. */
  get counts(): SecretCounts {
    return { ...this.#counts };
  }

  /** The envelopes for the packets and streams of a node. */
  envelopesOf(node: string): NodeEnvelopes {
    const report = (datagram: Uint8Array, isOpened: boolean): void => {
      this.onOpened?.(node, datagram, isOpened);
    };
    const secrets = new NodeSecrets(
      this.#nodes.size,
      this.#first,
      this.isEnabled,
      report,
      (key, nonce) => this.onEncrypted?.(node, key, nonce),
    );
    this.#nodes.set(node, secrets);
    return { packets: secrets.packets, streams: secrets.streams };
  }

  /** The keys and the label of a node. */
  holdingOf(node: string): HeldSecrets {
    return this.#of(node);
  }

  /** Records that the node has started with this version of memberlist's protocol. */
  started(node: string, protocol: number): void {
    this.#of(node).setProtocol(protocol);
  }

  /** Adds a key for decryption. */
  install(node: string, key: string): void {
    this.#change(node, (held) => held.install(key));
  }

  /**
   * Makes the node encrypt with this key from now on.
   * @throws HearsayError `ERR_KEY` if the key is not installed
   */
  use(node: string, key: string): void {
    this.#change(node, (held) => held.use(key));
  }

  /**
   * Removes a key.
   * @throws HearsayError `ERR_KEY` if the node encrypts with this key
   */
  remove(node: string, key: string): void {
    this.#change(node, (held) => held.remove(key));
  }

  /**
   * Replaces all keys. The first key encrypts. Without keys, the node does not encrypt, and accepts
   * only unencrypted packets.
   */
  only(node: string, keys: readonly string[]): void {
    this.#change(node, (held) => held.only(keys));
  }

  /** Sets the label. An empty string removes it. */
  label(node: string, label: string): void {
    this.#demand();
    this.#of(node).relabel(checkLabel(label));
    this.#counts.relabelled++;
  }

  #change(node: string, change: (held: NodeSecrets) => void): void {
    this.#demand();
    change(this.#of(node));
    this.#counts.rekeyed++;
  }

  #demand(): void {
    if (this.isEnabled) return;
    const expected = "a cluster with a key or a label, such as cluster a b key=k1";
    throw optionError("key", expected, "a cluster with neither");
  }

  #of(node: string): NodeSecrets {
    const secrets = this.#nodes.get(node);
    if (secrets !== undefined) return secrets;
    throw unknownNameError(node);
  }
}

function checkLabel(label: string): string {
  if (label.length > MAX_VIRTUAL_LABEL_BYTES || !/^[\w-]*$/.test(label)) {
    throw optionError(
      "label",
      `at most ${MAX_VIRTUAL_LABEL_BYTES} letters, digits, - and _`,
      label,
    );
  }
  return label;
}
