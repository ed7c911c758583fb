/**
 * Counts the bytes that the nodes of a crowd send. A crowd passes messages on as objects, so their sizes are computed.
 * @module
 */
import type { Message, MessageType, PeerId, Tenant } from "hearsay/kernel";

export class CrowdTraffic {
  /** Of all messages so far, without the headers of packets. */
  bytes = 0;
  readonly #tenantOf: (node: PeerId) => Tenant;
  readonly #types = new Map<string, MessageType>();

  /** @param tenantOf the tenant of a node that sends the messages */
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
