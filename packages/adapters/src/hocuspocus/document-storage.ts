/**
 * Decides whether this instance stores a document, and runs the hooks that store it.
 *
 *     change ──▶ Hocuspocus's debounce ──▶ take the lock ──▶ sync with the replicas
 *            ──▶ skip if already stored ──▶ run the hooks ──▶ notify the replicas
 *
 * A store starts on the instance where the change was made, so its hooks get the context of that
 * change. Other replicas store the change only if that instance leaves, or if they unload the
 * document first.
 * @module
 */
import { createHash } from "node:crypto";
import type { HearsayError } from "hearsay";
import * as Y from "yjs";
import { isBytes } from "hearsay/internal";
import type { DocumentPayload, HocuspocusDocument, RunHooks } from "./framework.ts";
import { storePayloadOf } from "./framework.ts";
import type { DocumentReplicas } from "./replicas.ts";
import type { StorageFacts } from "./messages.ts";
import type { IsExclusive, StoreLocks } from "./store-locks.ts";

/** The dependencies that all documents of an extension share. */
export interface DocumentDependencies {
  readonly replicas: DocumentReplicas;
  readonly locks: StoreLocks;
  readonly remoteOrigin: unknown;
  /** Runs the hooks of Hocuspocus, bypassing this extension's own handling of them. */
  readonly runHooks: RunHooks;
  /** Reports an error from a hook that no Hocuspocus call is awaiting. */
  failed(hook: string, document: string, error: unknown): void;
  /** Emits a `trouble` event. */
  report(error: HearsayError): void;
  /** Runs `task` outside the async context of any call. */
  detached(task: () => void): void;
}

interface LoadedCopy {
  readonly update: Uint8Array;
  readonly writers: readonly number[];
  readonly fingerprint: string;
  /** The fingerprint before the hooks ran. */
  readonly before: string;
}

/**
 * The temporary documents into which the stored state is loaded for comparison. They are not
 * replicated.
 */
export const STORED_COPIES: WeakSet<object> = new WeakSet();

export class DocumentStorage {
  /** Whether the document has changed since the first replica loaded it. */
  isEdited = false;
  readonly #load: DocumentPayload;
  readonly #dependencies: DocumentDependencies;
  readonly #share: (update: Uint8Array) => void;
  /** The fingerprint of the latest state in the storage, if that is known. */
  #stored: string | undefined;
  /** The number of stores by other instances. Each such store supersedes `#stored`. */
  #remoteStores = 0;
  /** The value of `replicas.changes` when the storage was last read. */
  #readAt: number;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** @param share applies edits from the storage, and sends those that are new to the replicas */
  constructor(
    load: DocumentPayload,
    dependencies: DocumentDependencies,
    share: (update: Uint8Array) => void,
  ) {
    this.#share = share;
    this.#load = load;
    this.#dependencies = dependencies;
    this.#readAt = dependencies.replicas.changes;
  }

  get facts(): StorageFacts {
    return { isEdited: this.isEdited, stored: this.#stored };
  }

  /**
   * Records the state that another instance has stored. `fingerprint` is `undefined` if the stored
   * state is unknown.
   */
  noteStored(fingerprint: string | undefined): void {
    this.#stored = fingerprint;
    this.#remoteStores++;
  }

  /**
   * Marks the document as unloaded. Returns whether its edits are known to be stored, which is not
   * the case if a store without the lock may have overwritten a newer state.
   */
  close(): boolean {
    this.#isClosed = true;
    if (!this.isEdited) return true;
    return (
      !this.#dependencies.locks.isFinished && this.#stored === fingerprintOf(this.#load.document)
    );
  }

  /**
   * Runs the `onStoreDocument` hooks, unless the storage already has the current state. Resolves
   * with whether the hooks ran.
   */
  store(payload: DocumentPayload): Promise<boolean> {
    const { document } = this.#load;
    const done = this.#queue.then(() => {
      const isSure = this.#readAt === this.#dependencies.replicas.changes;
      if (isSure && this.#stored === fingerprintOf(document)) return false;
      return this.#dependencies.locks.take(document.name, (isExclusive) =>
        this.#storeLocked(payload, isExclusive),
      );
    });
    this.#queue = done.catch(() => {});
    return done;
  }

  /**
   * Stores edits for which Hocuspocus starts no store on this instance. The promise never rejects.
   */
  async storeOrphaned(): Promise<void> {
    const { document } = this.#load;
    const { remoteOrigin, runHooks, failed } = this.#dependencies;
    await this.#queue;
    // A document that is still loading may lack edits that are in the storage.
    if (!this.isEdited || document.isLoading) return;
    const payload = storePayloadOf(this.#load, remoteOrigin);
    try {
      if (await this.store(payload)) await runHooks("afterStoreDocument", payload);
    } catch (error) {
      // A hook throws an error without a message to skip the remaining hooks.
      const { message, name } = (error ?? {}) as Partial<Error>;
      if (message && name !== "SkipFurtherHooksError") failed("storing", document.name, error);
    }
  }

  /** Resolves when no store is running or queued. */
  async idle(): Promise<void> {
    for (let awaited; awaited !== this.#queue;) await (awaited = this.#queue);
  }

  /**
   * Returns whether the `onLoadDocument` hooks would change the current document. The hooks run on
   * a copy.
   */
  async wouldLoadChange(): Promise<boolean> {
    const { fingerprint, before } = await this.#read(Y.encodeStateAsUpdate(this.#load.document));
    return fingerprint !== before;
  }

  /**
   * Returns whether the storage holds a binary Yjs state, which can be merged into the document.
   * Merging content that a hook generates would duplicate that content.
   */
  async hasBinaryState(): Promise<boolean> {
    return this.#isBinary((await this.#read()).writers, []);
  }

  async #storeLocked(payload: DocumentPayload, isExclusive: IsExclusive): Promise<boolean> {
    const { document } = this.#load;
    const { name } = document;
    const { replicas, locks, runHooks } = this.#dependencies;
    // A sync request would make the other instances count this instance as a replica again.
    if (this.#isClosed) return false;
    // The previous store may have included edits that are still in flight to this instance.
    await replicas.ask(
      locks.isFinished ? [] : replicas.of(name),
      name,
      Y.encodeStateVector(document),
    );
    if (this.#readAt !== replicas.changes || !isExclusive()) await this.#mergeStorage();
    const fingerprint = fingerprintOf(document);
    if (this.#stored === fingerprint) return false;
    const remoteStores = this.#remoteStores;
    await runHooks("onStoreDocument", payload);
    // If two stores overlapped, it is unknown which of them finished last.
    this.#stored = remoteStores === this.#remoteStores ? fingerprint : undefined;
    replicas.send(replicas.of(name), { type: "stored", name, fingerprint });
    return true;
  }

  /**
   * Merges the stored state into the document. An unreachable instance may have stored edits and
   * closed the document, and the next store must not erase those edits.
   */
  async #mergeStorage(): Promise<void> {
    const { document } = this.#load;
    const { replicas, failed } = this.#dependencies;
    const { changes } = replicas;
    try {
      const { update, writers, fingerprint } = await this.#read();
      if (await this.#isBinary(writers, writersOf(document))) {
        this.#stored = fingerprint;
        this.#share(update);
      }
      this.#readAt = changes;
    } catch (error) {
      failed("loading", document.name, error);
    }
  }

  /**
   * Distinguishes a stored binary state from generated content: a hook that generates content, from
   * a template or from stored text, produces different Yjs client ids (writers) on each call.
   */
  async #isBinary(writers: readonly number[], known: readonly number[]): Promise<boolean> {
    if (writers.length === 0) return false;
    if (writers.every((writer) => known.includes(writer))) return true;
    return (await this.#read()).writers.some((writer) => writers.includes(writer));
  }

  /**
   * Runs the `onLoadDocument` hooks on a copy of the document. The copy starts with the state
   * `initial`, or empty.
   */
  async #read(initial?: Uint8Array): Promise<LoadedCopy> {
    const { document } = this.#load;
    const Document = document.constructor as new (name: string) => HocuspocusDocument;
    const copy = new Document(document.name);
    STORED_COPIES.add(copy);
    try {
      if (initial !== undefined) Y.applyUpdate(copy, initial);
      const before = fingerprintOf(copy);
      await this.#dependencies.runHooks(
        "onLoadDocument",
        { ...this.#load, document: copy },
        (result) => {
          if (isBytes(result)) Y.applyUpdate(copy, result);
          else if (result instanceof Y.Doc && result !== copy) {
            Y.applyUpdate(copy, Y.encodeStateAsUpdate(result));
          }
        },
      );
      const update = Y.encodeStateAsUpdate(copy);
      return { update, writers: writersOf(copy), fingerprint: fingerprintOf(copy), before };
    } finally {
      copy.destroy();
    }
  }
}

/**
 * Returns a hash that is equal on all instances that have the same edits. It covers a snapshot,
 * because the state vector alone would miss deletions.
 */
function fingerprintOf(document: Y.Doc): string {
  return createHash("sha256")
    .update(Y.encodeSnapshot(Y.snapshot(document)))
    .digest("base64url");
}

function writersOf(document: Y.Doc): number[] {
  return [...Y.decodeStateVector(Y.encodeStateVector(document)).keys()];
}
