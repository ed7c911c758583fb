/** Servers of Hocuspocus without sockets, on virtual nodes, with one storage. Their own timers never fire: a test says when to store. */
import { Hocuspocus } from "@hocuspocus/server";
import type { Document, Extension } from "@hocuspocus/server";
import type { HearsayNode } from "hearsay";
import { VirtualDatabase } from "hearsay/sim";
import type { VirtualCluster } from "hearsay/sim";
import { vi } from "vitest";
import * as Y from "yjs";
import { createExtension } from "../../entry/hocuspocus.ts";
import type { ExtensionOptions } from "../../entry/hocuspocus.ts";
import { inVirtualTime } from "../../test/cluster.ts";

export class Storage {
  readonly saved = new Map<string, Uint8Array>();
  /** For each store: the instance, and the user of the hook's context. */
  readonly stores: string[] = [];
  /** The documents that the binary storage has loaded. */
  readonly loaded: WeakSet<Y.Doc> = new WeakSet();
  afterStores = 0;
  overlaps = 0;
  /** The content of a document that is not stored yet. */
  template = "";
  /** Replaces the binary storage: builds the document from the stored text, as an application that keeps HTML or JSON does. */
  build: ((text: string, document: Y.Doc) => unknown) | undefined;
  /** Instances whose hooks throw. */
  readonly broken = new Set<string>();
  readonly #busy = new Set<string>();
  readonly #cluster: VirtualCluster;

  constructor(cluster: VirtualCluster) {
    this.#cluster = cluster;
  }

  text(name = "doc"): string {
    const document = new Y.Doc();
    const saved = this.saved.get(name);
    if (saved !== undefined) Y.applyUpdate(document, saved);
    return textOf(document);
  }

  extensionFor(instance: string): Extension {
    return {
      onLoadDocument: async ({ document, documentName }) => {
        const saved = this.saved.get(documentName);
        const text = this.text(documentName);
        await this.#cluster.sleep(20);
        if (this.broken.has(instance)) throw new Error("the storage is down");
        if (this.build !== undefined) return this.build(text, document);
        if (saved !== undefined) Y.applyUpdate(document, saved);
        else if (textOf(document) === "") document.getText().insert(0, this.template);
        this.loaded.add(document);
        return undefined;
      },
      onStoreDocument: async ({ document, documentName, lastContext }) => {
        if (this.broken.has(instance)) throw new Error("the storage is down");
        const state = Y.encodeStateAsUpdate(document);
        if (this.#busy.has(documentName)) this.overlaps++;
        this.#busy.add(documentName);
        await this.#cluster.sleep(300);
        this.#busy.delete(documentName);
        this.saved.set(documentName, state);
        this.stores.push(`${instance} ${lastContext.user}`);
      },
      afterStoreDocument: async () => void this.afterStores++,
    };
  }
}

export class Editor {
  readonly node: HearsayNode;
  readonly server: Hocuspocus;

  constructor(node: HearsayNode, storage: Storage, options: ExtensionOptions) {
    const extensions = [storage.extensionFor(node.name), createExtension(node, options)];
    this.node = node;
    this.server = new Hocuspocus({ extensions, maxDebounce: Infinity });
  }

  /** As the first client does. */
  async open(name = "doc"): Promise<Document> {
    const connection = await this.server.openDirectConnection(name, { user: "opener" });
    return connection.document as Document;
  }

  document(name = "doc"): Document {
    return this.server.documents.get(name) as Document;
  }

  text(name = "doc"): string {
    return textOf(this.document(name));
  }

  /** As a client does: the origin is its connection. */
  type(letters: string, name = "doc"): void {
    this.edit((text) => text.insert(0, letters), name);
  }

  edit(change: (text: Y.Text) => void, name = "doc"): void {
    const document = this.document(name);
    const origin = { source: "connection", connection: { context: { user: "writer" } } };
    document.transact(() => change(document.getText()), origin);
  }

  /** Ends the debounce, if there is one. */
  async store(name = "doc"): Promise<void> {
    await this.server.debouncer.executeNow(`onStoreDocument-${name}`);
  }

  /** As the last client does. */
  async close(name = "doc"): Promise<void> {
    const document = this.document(name);
    document.removeDirectConnection();
    await this.store(name);
    await this.server.unloadDocument(document);
  }
}

/** Its letters in the order of the alphabet, because Yjs orders concurrent edits by random numbers. */
function textOf(document: Y.Doc): string {
  return [...document.getText().toString()].sort().join("");
}

interface Scene {
  readonly editors: readonly [Editor, Editor, Editor];
  readonly storage: Storage;
  readonly cluster: VirtualCluster;
}

export async function withEditors(
  program: (scene: Scene) => Promise<void>,
  options: ExtensionOptions = {},
  hasDatabase = false,
): Promise<void> {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval"] });
  try {
    await inVirtualTime(async (cluster) => {
      const storage = new Storage(cluster);
      const nodeOptions = hasDatabase ? { database: new VirtualDatabase(cluster) } : {};
      const [a, b, c] = await cluster.form(["a", "b", "c"], nodeOptions);
      const editor = (node: HearsayNode): Editor => new Editor(node, storage, options);
      const editors = [editor(a), editor(b), editor(c)] as const;
      await cluster.sleep("2s");
      await program({ editors, storage, cluster });
    });
  } finally {
    vi.useRealTimers();
  }
}
