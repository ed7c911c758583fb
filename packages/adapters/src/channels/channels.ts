/**
 * Channels with JSON messages between instances, as libraries for caches want them.
 *
 * An instance that was cut off, or stood still, drops its copies of what others have changed meanwhile.
 * @module
 */
import type { ReliableChannel } from "hearsay";
import { reportOldInstances } from "../node/instances-of-9fb040c.ts";
import { endWithNode, programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { RecentChanges } from "./recent-changes.ts";

/** Options of a message bus for caches. */
export interface ChannelsOptions {
  /** Instances with the same name hear each other. Give each application its own if several share a cluster. @default "cache" */
  readonly name?: string;
}

/** What an instance says on a channel. */
export type Envelope = readonly [channel: string, message: unknown];

/** What a library for caches brings. */
export interface ChannelsUser {
  /** Another instance has published a message. The messages of each instance come in their order. */
  receive(channel: string, message: unknown): void;
  /** Messages that make others drop their copies of what a message has changed, by key. */
  dropping(channel: string, message: unknown): Iterable<readonly [key: string, notice: Envelope]>;
  /** An instance is back that was lost. */
  returned?(): void;
}

export class Channels {
  /** Sends the last messages, and closes the node if it is the adapter's own. */
  readonly close: () => Promise<void>;
  readonly #channel: ReliableChannel<Envelope>;
  readonly #user: ChannelsUser;
  readonly #changes: RecentChanges<Envelope>;
  readonly #unsent: (error: unknown) => void;
  #isClosing = false;

  constructor(node: NodeOrOptions, { name = "cache" }: ChannelsOptions, user: ChannelsUser) {
    const program = programNode(node);
    const adapter = `channels ${name}`;
    this.#user = user;
    this.#changes = new RecentChanges<Envelope>(() => program.platform.now());
    this.#unsent = unsentReporter(program, adapter);
    this.#channel = program.node.channel<Envelope>(adapter, {
      up: (instance) => this.#meet(instance),
      down: (instance) => this.#changes.lose(instance),
      message: ([channel, message]) => user.receive(channel, message),
    });
    const stopReporting = reportOldInstances(program, adapter);
    this.close = endWithNode(program, adapter, () => {
      this.#isClosing = true;
      stopReporting();
      return this.#channel.close();
    });
  }

  /** To all other instances. A write never waits for them. */
  publish(channel: string, message: unknown): void {
    const notices = [...this.#user.dropping(channel, message)];
    for (const [key, notice] of notices) this.#changes.add(key, notice);
    this.#channel.publish([channel, message]).catch((error: unknown) => {
      this.#unsent(error);
      // If the value is too large or is no JSON, the others must still drop their copies.
      for (const [, notice] of notices) this.#channel.publish(notice).catch(this.#unsent);
    });
  }

  #meet(instance: string): void {
    // A closing channel takes no more. It still delivers what was published before the meeting.
    if (this.#isClosing) return;
    const wasLost = this.#changes.isLost(instance);
    for (const notice of this.#changes.meet(instance)) {
      this.#channel.send(instance, notice).catch(this.#unsent);
    }
    if (wasLost) this.#user.returned?.();
  }
}
