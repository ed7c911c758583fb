/**
 * Messages of an application to members: to one, or to all.
 *
 * `HearsayNode` documents each method.
 * @module
 */
import type { AbortOptions } from "../../kernel/index.ts";
import type { MessagingCommand } from "../../messaging/index.ts";
import type { Lifecycle } from "../lifecycle/lifecycle.ts";
import { checkPayload, copyOf } from "./payload.ts";

/** Options of `send`. */
export interface SendOptions extends AbortOptions {
  /**
   * Whether the message uses a stream. The promise then resolves when the receiver has it, or
   * rejects.
   */
  readonly reliable?: boolean;
}

export class NodeMessages {
  readonly #life: Lifecycle;

  constructor(life: Lifecycle) {
    this.#life = life;
  }

  async send(to: string, payload: Uint8Array, options: SendOptions): Promise<void> {
    const reliable = options.reliable ?? false;
    const limit = this.#life.need().messaging.maxSendBytes(reliable);
    const advice = reliable ? "split it" : "split it or send it with { reliable: true }";
    checkPayload(payload, limit, advice);
    const copy = copyOf(payload);
    await this.#life.request("messaging", (id) => {
      return { type: "send", id, to, payload: copy, reliable };
    });
  }

  broadcast(payload: Uint8Array): void {
    const { messaging, driver } = this.#life.need();
    const advice = "split it, or send it reliably to each member";
    checkPayload(payload, messaging.maxBroadcastBytes, advice);
    const command: MessagingCommand = { type: "broadcast", payload: copyOf(payload) };
    driver.command(messaging.name, command);
  }
}
