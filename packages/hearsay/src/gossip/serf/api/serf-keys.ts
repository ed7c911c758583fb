/**
 * `node.serf.keys`: changes the encryption keys of the whole cluster from one member.
 *
 *     install new ──▶ use new ──▶ remove old
 *
 * Each step reaches every member, including Serf agents. Any process that can send an encrypted
 * packet may request a change, because it already has a key. While a node accepts or sends
 * unencrypted packets, it refuses all requests. A node with a `secret` refuses to install or remove
 * keys.
 * @module
 */
import { encodeBase64, parseKey } from "../../../core/codec/index.ts";
import type { KeyInput, Keyring } from "../../../core/codec/index.ts";
import { truncateText, HearsayError } from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import {
  decodeKeyAnswer,
  decodeKeyRequest,
  encodeKeyAnswer,
  encodeKeyRequest,
} from "../protocol/index.ts";
import type { KeyAnswer } from "../protocol/index.ts";
import { checkKeysOfSecret } from "../../../runtime/options/secret-keys.ts";
import type { SerfQuery } from "./serf-query.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";

/** The result of changing or listing the keys of a cluster. */
export interface ClusterKeys {
  /** The number of members that were asked. */
  readonly members: number;
  readonly answered: number;
  readonly failed: number;
  /** The error message of each member that failed, by member name. */
  readonly messages: ReadonlyMap<string, string>;
  /**
   * The number of members that have each key, indexed by the key in base64. Only `list` fills this
   * map.
   */
  readonly keys: ReadonlyMap<string, number>;
}

/** Applies the key changes that members request. Keys are in base64. */
export interface KeyChanges {
  /** Adds a key for decryption. */
  install(key: string): void;
  /** Encrypts with an installed key from now on. */
  use(key: string): void;
  /** Removes a key. Removing an unknown key is not an error. */
  remove(key: string): void;
}

/** The encryption settings that determine whether a node accepts key changes. */
export interface KeyRules {
  readonly verifyIncoming: boolean;
  readonly verifyOutgoing: boolean;
  /** The secrets from which the keys are derived, if any. @internal */
  readonly secrets?: readonly string[];
}

type Action = "install" | "use" | "remove" | "list";

const ACTIONS: ReadonlyMap<string, Action> = new Map([
  ["_serf_install-key", "install"],
  ["_serf_use-key", "use"],
  ["_serf_remove-key", "remove"],
  ["_serf_list-keys", "list"],
]);

const NO_KEY = new Uint8Array(0);

type Ask = (name: string, payload: Uint8Array, options: AbortOptions) => SerfQuery;

/**
 * Changes the encryption keys of all members, including Serf agents. Available as `node.serf.keys`.
 * To rotate a key, call `install` and `use` with the new key, and then `remove` with the old key.
 */
export class SerfKeys {
  readonly #keyring: Keyring | undefined;
  readonly #rules: KeyRules | undefined;
  readonly #ask: Ask;
  readonly #calls: Calls;
  #changes: KeyChanges | undefined;

  /** @internal */
  constructor(calls: Calls, keyring: Keyring | undefined, rules: KeyRules | undefined, ask: Ask) {
    this.#keyring = keyring;
    this.#rules = rules;
    this.#ask = ask;
    this.#calls = calls;
    this.#changes = keyring;
  }

  /**
   * Installs a new key for decryption on every member.
   * @throws HearsayError `ERR_KEY`, `ERR_STATE`
   */
  install(key: KeyInput, options: AbortOptions = {}): Promise<ClusterKeys> {
    const bytes = parseKey(key);
    return this.#calls.run(() => this.#change("install", bytes, options), options);
  }

  /**
   * Makes every member encrypt with a key.
   * @throws HearsayError `ERR_KEY` if a live member lacks the key, because that member could not
   *   decrypt the packets
   */
  use(key: KeyInput, options: AbortOptions = {}): Promise<ClusterKeys> {
    return this.#calls.run(async () => {
      const bytes = parseKey(key);
      this.#checkSecret("use", bytes);
      const { members, answered, keys } = await this.list(options);
      const having = keys.get(encodeBase64(bytes)) ?? 0;
      if (having < members) {
        const facts = `${having} of ${members} members have the key, ${answered} have answered`;
        throw new HearsayError("ERR_KEY", `use: ${facts}: install it on all of them first`);
      }
      return this.#request("_serf_use-key", bytes, options);
    }, options);
  }

  /**
   * Removes a key that is not in use from every member. @throws HearsayError `ERR_KEY`, `ERR_STATE`
   */
  remove(key: KeyInput, options: AbortOptions = {}): Promise<ClusterKeys> {
    const bytes = parseKey(key);
    return this.#calls.run(() => this.#change("remove", bytes, options), options);
  }

  /**
   * Lists the keys of all members. The keys are sent encrypted, and only to this node.
   * @throws HearsayError `ERR_STATE`
   */
  list(options: AbortOptions = {}): Promise<ClusterKeys> {
    return this.#calls.run(() => this.#request("_serf_list-keys", NO_KEY, options), options);
  }

  /**
   * Delegates the key changes that members request to `changes`, for example to save the keys in a
   * file. If a method of `changes` throws, the requesting member receives the error.
   */
  applyWith(changes: KeyChanges): void {
    if (this.#keyring !== undefined) this.#changes = changes;
  }

  /** @internal */
  answer(query: string, payload: Uint8Array): Uint8Array | undefined {
    const action = ACTIONS.get(query);
    if (action === undefined) return undefined;
    const answer: KeyAnswer = { result: true, message: "", keys: undefined, primaryKey: "" };
    try {
      if (action === "list") return encodeKeyAnswer({ ...answer, ...this.#secrets() });
      this.#apply(action, encodeBase64(decodeKeyRequest(payload) ?? NO_KEY));
      return encodeKeyAnswer(answer);
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      // Truncate the message so that the response fits into Serf's limit of 1,024 bytes.
      return encodeKeyAnswer({ ...answer, result: false, message: truncateText(message, 200) });
    }
  }

  #apply(action: Exclude<Action, "list">, key: string): void {
    this.#need();
    this.#checkSecret(action, key);
    this.#changes?.[action](key);
  }

  /**
   * Checks the change locally first, so that other members never get a change that this node
   * refuses.
   */
  async #change(
    action: "install" | "remove",
    key: Uint8Array,
    options: AbortOptions,
  ): Promise<ClusterKeys> {
    this.#checkSecret(action, key);
    return this.#request(`_serf_${action}-key`, key, options);
  }

  #checkSecret(action: Exclude<Action, "list">, key: KeyInput): void {
    if (this.#keyring === undefined || this.#rules?.secrets === undefined) return;
    checkKeysOfSecret(this.#keyring, action, key);
  }

  #secrets(): Pick<KeyAnswer, "keys" | "primaryKey"> {
    const keys = this.#need().secrets().map(encodeBase64);
    return { keys, primaryKey: keys[0] ?? "" };
  }

  #need(): Keyring {
    if (this.#keyring === undefined) {
      throw new HearsayError("ERR_KEY", "Keyring is empty (encryption not enabled)");
    }
    if (this.#rules?.verifyIncoming === true && this.#rules.verifyOutgoing) return this.#keyring;
    const message = "refused while unencrypted packets are accepted or sent";
    throw new HearsayError("ERR_KEY", message);
  }

  async #request(name: string, key: Uint8Array, options: AbortOptions): Promise<ClusterKeys> {
    const query = this.#ask(name, encodeKeyRequest(key), options);
    const messages = new Map<string, string>();
    const keys = new Map<string, number>();
    let [answered, failed] = [0, 0];
    for await (const { from, payload } of query) {
      const answer = decodeKeyAnswer(payload);
      answered++;
      if (answer?.result !== true) failed++;
      const message = answer === undefined ? "the answer cannot be read" : answer.message;
      if (message !== "") messages.set(from, message);
      for (const one of answer?.keys ?? []) keys.set(one, (keys.get(one) ?? 0) + 1);
    }
    return { members: answered + query.unanswered.length, answered, failed, messages, keys };
  }
}
