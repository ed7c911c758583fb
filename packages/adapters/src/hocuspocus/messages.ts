/**
 * The messages that the extensions on two instances exchange.
 *
 *     header length (4 bytes) │ header (JSON) │ body (Yjs data or text)
 *
 * @module
 */

/** What a replica knows about the stored state of its document. */
export interface StorageFacts {
  /** Whether the document has changes that must be stored. Changes made by loading do not count. */
  readonly isEdited: boolean;
  /** The fingerprint of the latest state that an instance has stored. */
  readonly stored?: string | undefined;
}

export type DocumentHead = { readonly name: string } &
  /**
   * The sender has the document open, and requests the updates that its state vector lacks. A
   * request with an `id` is answered even if the receiver does not have the document open.
   */
  (
    | { readonly type: "ask"; readonly id?: number; readonly isOpening?: boolean }
    /** The response has `facts` and a body if the sender has the document open. */
    | {
        readonly type: "answer";
        readonly id?: number | undefined;
        readonly facts?: StorageFacts;
        readonly isTooLarge?: boolean;
      }
    | { readonly type: "update"; readonly isEdited: boolean }
    | { readonly type: "stored"; readonly fingerprint: string }
    /**
     * The sender has unloaded the document. `isStored` is true if the sender is certain that its
     * edits are in the storage.
     */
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

/** @throws if the message is malformed; the channel reports the error */
export function decodeDocumentMessage(message: Uint8Array): [DocumentHead, Uint8Array] {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.length);
  const end = 4 + bytes.readUInt32BE();
  return [JSON.parse(bytes.toString("utf8", 4, end)) as DocumentHead, message.subarray(end)];
}
