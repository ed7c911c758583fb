/**
 * A document that is open on this instance. It sends local changes to the other replicas and
 * applies their changes.
 * @module
 */
import { HearsayError } from "hearsay";
import * as Y from "yjs";
import { DocumentStorage } from "./document-storage.ts";
import type { DocumentDependencies } from "./document-storage.ts";
import type { DocumentPayload, HocuspocusDocument } from "./framework.ts";
import { LoadOrder } from "./load-order.ts";
import type { DocumentReplicas } from "./replicas.ts";
import type { DocumentHead } from "./messages.ts";
import { SharedAwareness } from "./shared-awareness.ts";

type Answer = Extract<DocumentHead, { type: "answer" }>;

export class SharedDocument {
  readonly document: HocuspocusDocument;
  readonly storage: DocumentStorage;
  readonly #name: string;
  readonly #dependencies: DocumentDependencies;
  readonly #replicas: DocumentReplicas;
  readonly #awareness: SharedAwareness;
  readonly #order: LoadOrder;
  /**
   * Updates from the `onLoadDocument` hooks that are held back because they may duplicate the
   * content.
   */
  #unverified: Uint8Array[] | undefined;
  /**
   * Whether the update that is being applied comes from the storage, in which case the other
   * replicas lack it.
   */
  #isFromStorage = false;
  /** Whether a replica went away while the document was loading, possibly leaving unsaved edits. */
  #hasOrphanedEdits = false;
  #isClosed = false;

  constructor(load: DocumentPayload, dependencies: DocumentDependencies) {
    const { document, documentName: name } = load;
    this.document = document;
    this.storage = new DocumentStorage(load, dependencies, (update) => this.#applyStored(update));
    this.#name = name;
    this.#dependencies = dependencies;
    this.#replicas = dependencies.replicas;
    this.#order = new LoadOrder(dependencies.replicas.ownName);
    this.#awareness = new SharedAwareness(document.awareness, dependencies.remoteOrigin, (update) =>
      this.#sendToReplicas({ type: "awareness", name }, update),
    );
    document.on("update", (update, origin) => this.#onUpdate(update, origin));
  }

  /**
   * Notifies all instances that the document is open on this instance. Resolves when the edits of
   * the replicas have been applied.
   */
  open(): Promise<void> {
    return this.#order.wait(this.#replicas.all(), (members) => this.#ask(members, true));
  }

  /**
   * Runs the `onLoadDocument` hooks, unless they would duplicate content that the replicas have
   * already sent.
   * @throws HearsayError `ERR_STATE` if another instance stores that content for the first time
   * while the hooks are running
   */
  async load(runHooks: () => Promise<unknown>): Promise<unknown> {
    const { storage } = this;
    if (this.document.store.clients.size === 0) return runHooks();
    if (await storage.wouldLoadChange()) {
      return (await storage.hasBinaryState()) ? runHooks() : undefined;
    }
    const updates: Uint8Array[] = (this.#unverified = []);
    const result = await runHooks();
    if (updates.length > 0 && !(await storage.hasBinaryState())) {
      const message = `another instance stored the document ${JSON.stringify(this.#name)} while onLoadDocument was building it, which would duplicate its content: open the document again`;
      const error = new HearsayError("ERR_STATE", message);
      // Report the error, because Hocuspocus logs only errors that are thrown by hooks.
      this.#dependencies.report(error);
      throw error;
    }
    this.#unverified = undefined;
    for (const update of updates) this.#onUpdate(update, null);
    return result;
  }

  loaded(): void {
    this.#order.finish();
    if (this.#hasOrphanedEdits) this.#storeOrphaned();
  }

  close(): void {
    this.#isClosed = true;
    this.#order.finish();
    const isStored = this.storage.close();
    this.#replicas.send(this.#replicas.all(), { type: "close", name: this.#name, isStored });
  }

  /**
   * Requests the missing changes from a member that is up again. The member does the same, so both
   * sides catch up.
   */
  resync(member: string): void {
    const stateVector = Y.encodeStateVector(this.document);
    this.#replicas.send([member], { type: "ask", name: this.#name }, stateVector);
  }

  /** Handles a replica that was lost without closing the document. */
  lose(member: string): void {
    this.#awareness.removeClientsOf(member);
    // The last edits of the lost replica may have reached only some of the other replicas.
    this.#ask(this.#replicas.of(this.#name)).catch(() => {});
    this.#storeOrphaned();
  }

  broadcast(payload: string): void {
    this.#sendToReplicas({ type: "stateless", name: this.#name }, Buffer.from(payload));
  }

  receive(head: DocumentHead, body: Uint8Array, member: string): void {
    switch (head.type) {
      case "update":
        this.storage.isEdited ||= head.isEdited;
        return Y.applyUpdate(this.document, body, this.#dependencies.remoteOrigin);
      case "awareness":
        return this.#awareness.apply(body, member);
      case "ask":
        return this.#order.onAsk(member, head.isOpening === true, () =>
          this.#answer(head.id, body, member),
        );
      case "answer":
        return this.#onAnswer(head, body);
      case "stored":
        return this.storage.noteStored(head.fingerprint);
      case "close":
        this.#awareness.removeClientsOf(member);
        return head.isStored ? undefined : this.#storeOrphaned();
      case "stateless": {
        const payload = Buffer.from(body).toString();
        for (const connection of this.document.getConnections()) connection.sendStateless(payload);
        return;
      }
      default:
    }
  }

  #onUpdate(update: Uint8Array, origin: unknown): void {
    if (origin === this.#dependencies.remoteOrigin && !this.#isFromStorage) return;
    if (this.#unverified !== undefined) return void this.#unverified.push(update);
    const skipsStore = (origin as { skipStoreHooks?: unknown } | null)?.skipStoreHooks === true;
    const isEdited = !this.document.isLoading && !skipsStore;
    this.storage.isEdited ||= isEdited;
    this.#sendToReplicas({ type: "update", name: this.#name, isEdited }, update);
  }

  #applyStored(update: Uint8Array): void {
    this.#isFromStorage = true;
    try {
      Y.applyUpdate(this.document, update, this.#dependencies.remoteOrigin);
    } finally {
      this.#isFromStorage = false;
    }
  }

  #answer(id: number | undefined, stateVector: Uint8Array, member: string): void {
    const name = this.#name;
    if (this.#isClosed) return this.#replicas.send([member], { type: "answer", name, id });
    const states = this.#awareness.own();
    if (states !== undefined) this.#replicas.send([member], { type: "awareness", name }, states);
    const update = Y.encodeStateAsUpdate(this.document, stateVector);
    this.#replicas.send([member], { type: "answer", name, id, facts: this.storage.facts }, update);
  }

  #onAnswer({ id, facts }: Answer, update: Uint8Array): void {
    if (facts === undefined) return;
    const { storage, document } = this;
    storage.isEdited ||= facts.isEdited;
    if (id === undefined) {
      // The two instances were disconnected, so each may have overwritten what the other had
      // stored.
      storage.noteStored(undefined);
      this.#storeOrphaned();
    } else if (document.isLoading) storage.noteStored(facts.stored);
    Y.applyUpdate(document, update, this.#dependencies.remoteOrigin);
  }

  #storeOrphaned(): void {
    if (this.document.isLoading) this.#hasOrphanedEdits = true;
    else this.#dependencies.detached(() => void this.storage.storeOrphaned());
  }

  #ask(members: readonly string[], isOpening = false): Promise<void> {
    return this.#replicas.ask(members, this.#name, Y.encodeStateVector(this.document), isOpening);
  }

  #sendToReplicas(head: DocumentHead, body: Uint8Array): void {
    if (!this.#isClosed) this.#replicas.send(this.#replicas.of(this.#name), head, body);
  }
}
