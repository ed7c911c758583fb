/**
 * What the extension uses of Hocuspocus, and what differs between its versions 2, 3 and 4.
 * @module
 */
import type { Awareness } from "y-protocols/awareness";
import type { Doc } from "yjs";

export interface HocuspocusDocument extends Doc {
  readonly name: string;
  readonly awareness: Awareness;
  readonly isLoading: boolean;
  getConnections(): readonly { sendStateless(payload: string): void }[];
  getConnectionsCount(): number;
}

/** Runs one hook of all extensions in turn, and gives each result to `callback`. */
export type RunHooks = (
  name: string,
  payload: object,
  callback?: (result: unknown) => void,
) => Promise<unknown>;

export interface HocuspocusInstance {
  hooks: RunHooks;
  readonly loadingDocuments: ReadonlyMap<string, Promise<unknown>>;
}

/** What the hooks for loading and storing get. */
export interface DocumentPayload {
  readonly instance: HocuspocusInstance;
  readonly document: HocuspocusDocument;
  readonly documentName: string;
  readonly context?: unknown;
}

/**
 * The origin of changes from other instances. Hocuspocus starts no store for it. It is that of its Redis extension, which is the only
 * one that Hocuspocus knows, and which applications test for.
 */
export function remoteOriginOf(version: string): unknown {
  return Number.parseInt(version, 10) >= 4 ? { source: "redis" } : "__hocuspocus__redis__origin__";
}

/** The payload for a store that no change at this instance has started. It has the context of the client that opened the document. */
export function storePayloadOf(load: DocumentPayload, origin: unknown): DocumentPayload {
  const facts = {
    clientsCount: load.document.getConnectionsCount(),
    transactionOrigin: origin,
    lastTransactionOrigin: origin,
    lastContext: load.context,
  };
  return { ...load, ...facts };
}
