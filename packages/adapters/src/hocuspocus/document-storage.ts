/**
 * Decides whether one document is stored here, and runs the hooks that do it.
 *
 *     a change ──▶ Hocuspocus's debounce ──▶ the lock ──▶ ask the replicas ──▶ stored already? ──▶ hooks ──▶ notify the replicas
 *
 * A store begins where the change was made, so its hooks get the context of that change. Other replicas store the change only if
 * that instance goes, or if they unload the document first.
 * @module
 */
import { createHash } from "node:crypto";
import type { HearsayError } from "hearsay";
import * as Y from "yjs";
import type { DocumentPayload, HocuspocusDocument, RunHooks } from "./framework.ts";
import { storePayloadOf } from "./framework.ts";
import type { DocumentReplicas } from "./replicas.ts";
import type { StorageFacts } from "./messages.ts";
import type { IsExclusive, StoreLocks } from "./store-locks.ts";

/** What all documents of an extension share. */
export interface DocumentDependencies {
  readonly replicas: DocumentReplicas;
  readonly locks: StoreLocks;
  readonly remoteOrigin: unknown;
  /** The hooks of Hocuspocus, without the extension's part in them. */
  readonly runHooks: RunHooks;
  /** A hook that no call of Hocuspocus waits for has thrown. */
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

/** Documents into which the storage is read for a comparison. They are not shared. */
export const STORED_COPIES: WeakSet<object> = new WeakSet();

export class DocumentStorage {
  /** Whether the document has changed since the first replica loaded it. */
  isEdited = false;
  readonly #load: DocumentPayload;
  readonly #dependencies: DocumentDependencies;
  readonly #share: (update: Uint8Array) => void;
  /** The fingerprint of the latest state in the storage, if that is known. */
  #stored: string | undefined;
  /** Counts the stores of other instances, which outdate `#stored`. */
  #remoteStores = 0;
  /** `replicas.changes` when the storage was read last. */
  #readAt: number;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** @param share applies edits from the storage, and sends the new ones to the replicas */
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

  /** Another instance has stored this state. `undefined` if it may have stored any. */
  noteStored(fingerprint: string | undefined): void {
    this.#stored = fingerprint;
    this.#remoteStores++;
  }

  /** The document is unloaded. Returns whether its edits are stored for sure: a store without the lock may have replaced a newer one. */
  close(): boolean {
    this.#isClosed = true;
    if (!this.isEdited) return true;
    return !this.#dependencies.locks.isOver && this.#stored === fingerprintOf(this.#load.document);
  }

  /** Runs the hooks `onStoreDocument`, unless the storage has the present state. Resolves with whether they have run. */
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

  /** Stores edits for which Hocuspocus starts no store here. It never rejects. */
  async storeOrphaned(): Promise<void> {
    const { document } = this.#load;
    const { remoteOrigin, runHooks, failed } = this.#dependencies;
    await this.#queue;
    // A document that is loading may lack what the storage has.
    if (!this.isEdited || document.isLoading) return;
    const payload = storePayloadOf(this.#load, remoteOrigin);
    try {
      if (await this.store(payload)) await runHooks("afterStoreDocument", payload);
    } catch (error) {
      // An error without a message is how a hook skips the later ones.
      const { message, name } = (error ?? {}) as Partial<Error>;
      if (message && name !== "SkipFurtherHooksError") failed("storing", document.name, error);
    }
  }

  /** Resolves when no store is under way or waits. */
  async idle(): Promise<void> {
    for (let awaited; awaited !== this.#queue;) await (awaited = this.#queue);
  }

  /** Whether the hooks `onLoadDocument` would change the present document. They run on a copy. */
  async wouldLoadChange(): Promise<boolean> {
    const { fingerprint, before } = await this.#read(Y.encodeStateAsUpdate(this.#load.document));
    return fingerprint !== before;
  }

  /** Whether the storage has a binary state of Yjs, which merges with the document. Content that a hook builds would be doubled. */
  async hasBinaryState(): Promise<boolean> {
    return this.#isBinary((await this.#read()).writers, []);
  }

  async #storeLocked(payload: DocumentPayload, isExclusive: IsExclusive): Promise<boolean> {
    const { document } = this.#load;
    const { name } = document;
    const { replicas, locks, runHooks } = this.#dependencies;
    // A request would make the others count this instance as a replica again.
    if (this.#isClosed) return false;
    // The store before this one may have had edits that are still on their way here.
    await replicas.ask(locks.isOver ? [] : replicas.of(name), name, Y.encodeStateVector(document));
    if (this.#readAt !== replicas.changes || !isExclusive()) await this.#mergeStorage();
    const fingerprint = fingerprintOf(document);
    if (this.#stored === fingerprint) return false;
    const remoteStores = this.#remoteStores;
    await runHooks("onStoreDocument", payload);
    // If two stores have overlapped, either can have been the later one.
    this.#stored = remoteStores === this.#remoteStores ? fingerprint : undefined;
    replicas.send(replicas.of(name), { type: "stored", name, fingerprint });
    return true;
  }

  /** An instance that this one could not reach may have stored edits, and closed the document. A store must not erase them. */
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

  /** A hook that builds content, from a template or from stored text, has different writers at each call. */
  async #isBinary(writers: readonly number[], known: readonly number[]): Promise<boolean> {
    if (writers.length === 0) return false;
    if (writers.every((writer) => known.includes(writer))) return true;
    return (await this.#read()).writers.some((writer) => writers.includes(writer));
  }

  /** Runs the hooks `onLoadDocument` on a copy, which starts empty or with `initial`. */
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
          if (result instanceof Uint8Array) Y.applyUpdate(copy, result);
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

/** The same on all instances that have the same edits. The state vector alone would miss deletions. */
function fingerprintOf(document: Y.Doc): string {
  return createHash("sha256")
    .update(Y.encodeSnapshot(Y.snapshot(document)))
    .digest("base64url");
}

function writersOf(document: Y.Doc): number[] {
  return [...Y.decodeStateVector(Y.encodeStateVector(document)).keys()];
}
