/**
 * The messages between the extensions of two instances.
 *
 *     length of the head (4 bytes) │ head (JSON) │ body (bytes of Yjs, or text)
 *
 * @module
 */

/** What the replica of a document knows of its storage. */
export interface StorageFacts {
  /** Whether it has changes that must be stored. Those from loading need not be. */
  readonly isEdited: boolean;
  /** The fingerprint of the latest state that an instance has stored. */
  readonly stored?: string | undefined;
}

export type DocumentHead = { readonly name: string } &
  /** The sender has the document open, and wants what its state vector lacks. With an `id`, it wants an answer in any case. */
  (
    | { readonly type: "ask"; readonly id?: number; readonly isOpening?: boolean }
    /** It has `facts` and a body if the sender has the document open. */
    | {
        readonly type: "answer";
        readonly id?: number | undefined;
        readonly facts?: StorageFacts;
        readonly isTooLarge?: boolean;
      }
    | { readonly type: "update"; readonly isEdited: boolean }
    | { readonly type: "stored"; readonly fingerprint: string }
    /** The sender has unloaded the document. `isStored` if it is sure that the storage has its edits. */
    | { readonly type: "close"; readonly isStored: boolean }
    | { readonly type: "awareness" | "stateless" | "nothing" }
  );

export const NO_BODY: Uint8Array = new Uint8Array(0);

export function encodeDocumentMessage(head: DocumentHead, body: Uint8Array = NO_BODY): Uint8Array {
  const text = JSON.stringify(head);
  const length = Buffer.byteLength(text);
  const bytes = Buffer.allocUnsafe(4 + length + body.length);
  bytes.writeUInt32BE(length);
  bytes.write(text, 4);
  bytes.set(body, 4 + length);
  return bytes;
}

/** @throws for bytes that are no message, which the channel reports */
export function decodeDocumentMessage(message: Uint8Array): [DocumentHead, Uint8Array] {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.length);
  const end = 4 + bytes.readUInt32BE();
  return [JSON.parse(bytes.toString("utf8", 4, end)) as DocumentHead, message.subarray(end)];
}
