/**
 * Counts the bytes that the nodes of a crowd send. A crowd passes messages as objects, so their
 * encoded sizes have to be computed.
 * @module
 */
import type { Message, MessageType, PeerId, Tenant } from "hearsay/kernel";

export class CrowdTraffic {
  /** The total size of all messages so far, excluding packet headers. */
  bytes = 0;
  readonly #tenantOf: (node: PeerId) => Tenant;
  readonly #types = new Map<string, MessageType>();

  /** @param tenantOf returns the tenant that sends a node's messages */
  constructor(tenantOf: (node: PeerId) => Tenant) {
    this.#tenantOf = tenantOf;
  }

  readonly count = (from: PeerId, message: Message): void => {
    if (this.#types.size === 0) {
      for (const type of this.#tenantOf(from).wire.messages) this.#types.set(type.type, type);
    }
    this.bytes += this.#types.get(message.type)?.sizeOf(message) ?? 0;
  };
}
