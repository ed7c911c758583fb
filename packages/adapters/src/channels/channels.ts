/**
 * Channels with JSON messages between instances, as libraries for caches want them.
 *
 * An instance that was cut off, or stood still, drops its copies of what others have changed meanwhile.
 * @module
 */
import { Bus } from "../bus/bus.ts";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions, ProgramNode } from "../node/program-node.ts";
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
  readonly #program: ProgramNode;
  readonly #bus: Bus;
  readonly #user: ChannelsUser;
  readonly #changes: RecentChanges<Envelope>;

  constructor(node: NodeOrOptions, { name = "cache" }: ChannelsOptions, user: ChannelsUser) {
    const program = programNode(node);
    const changes = new RecentChanges<Envelope>(() => program.platform.now());
    this.#program = program;
    this.#user = user;
    this.#changes = changes;
    this.#bus = new Bus(program, `channels ${name}`, {
      up: (instance) => {
        const wasLost = changes.isLost(instance);
        for (const notice of changes.meet(instance)) this.#bus.send(instance, encode(notice));
        if (wasLost) user.returned?.();
      },
      down: (instance) => changes.lose(instance),
      message: (bytes) => {
        const [channel, message] = JSON.parse(new TextDecoder().decode(bytes)) as Envelope;
        user.receive(channel, message);
      },
    });
  }

  /** To all other instances. */
  publish(channel: string, message: unknown): void {
    this.#bus.publish(encode([channel, message]));
    for (const [key, notice] of this.#user.dropping(channel, message)) {
      this.#changes.add(key, notice);
    }
  }

  async close(): Promise<void> {
    await this.#bus.finish();
    await this.#program.release();
  }
}

function encode(envelope: Envelope): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(envelope));
}
