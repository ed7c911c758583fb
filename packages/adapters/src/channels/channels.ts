/**
 * Channels with JSON messages between instances, as libraries for caches want them.
 *
 * An instance that was cut off, or paused, drops its copies of what others have changed meanwhile.
 * @module
 */
import { HearsayError } from "hearsay";
import type { ReliableChannel } from "hearsay";
import { optionTable } from "hearsay/kernel";
import type { OptionTable } from "hearsay/kernel";
import { stringOption } from "../node/option-rows.ts";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { RecentChanges } from "./recent-changes.ts";

/** Options of a message bus for caches. */
export interface ChannelsOptions {
  /**
   * Instances with the same name share their messages. If several applications share a cluster, give each application
   * its own name.
   * @default "cache"
   */
  readonly name?: string;
}

export const CHANNELS_OPTIONS: OptionTable<Required<ChannelsOptions>> = optionTable<
  Required<ChannelsOptions>
>(
  {
    name: stringOption("cache"),
  },
  { needsObject: true },
);

/** A message with its channel. */
export type Envelope = readonly [channel: string, message: unknown];

/** The callbacks of a cache library. */
export interface ChannelsUser {
  /** Another instance has published a message. The messages of each instance come in their order. */
  receive(channel: string, message: unknown): void;
  /** Messages that make others drop their copies of what a message has changed, by key. */
  dropping(channel: string, message: unknown): Iterable<readonly [key: string, notice: Envelope]>;
  /** A lost instance is back. */
  returned?(): void;
  /** The adapter or its node closes. */
  closed(): void;
}

/**
 * The name in the options.
 * @throws HearsayError `ERR_OPTION`
 */
export function channelsName(options: ChannelsOptions): string {
  return CHANNELS_OPTIONS.resolve(options).name;
}

/** Stands in for channels that were closed before their first use. */
export function closedChannels(
  program: ProgramNode,
  name: string,
): Pick<Channels, "publish" | "close"> {
  const unsent = unsentReporter(program, `channels ${name}`);
  const publish = (): void => unsent(new HearsayError("ERR_STATE", "the adapter is closed"));
  return { publish, close: () => Promise.resolve() };
}

export class Channels {
  /** Sends the last messages, and closes the node if it is the adapter's own. */
  readonly close: () => Promise<void>;
  readonly #channel: ReliableChannel<Envelope>;
  readonly #user: ChannelsUser;
  readonly #changes: RecentChanges<Envelope>;
  readonly #unsent: (error: unknown) => void;
  /** Whether the channel itself brings an instance all that was published so far. */
  #getsAll: (instance: string) => boolean = () => true;
  #isClosing = false;

  constructor(program: ProgramNode, name: string, user: ChannelsUser) {
    const adapter = `channels ${name}`;
    this.#user = user;
    this.#changes = new RecentChanges<Envelope>(() => program.platform.now());
    this.#unsent = unsentReporter(program, adapter);
    this.#channel = program.node.channel<Envelope>(adapter, {
      up: (instance) => this.#onUp(instance),
      down: (instance) => this.#changes.onDown(instance),
      message: ([channel, message]) => user.receive(channel, message),
    });
    this.close = endWithNode(program, adapter, () => {
      this.#isClosing = true;
      user.closed();
      return this.#channel.close();
    });
    // Both waits reject only at the end of the channel.
    this.#trackInitialMembers(program).catch(() => {});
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

  /**
   * The initial members get all messages through the channel. Extra invalidations would make them
   * drop what this instance has just filled.
   */
  async #trackInitialMembers({ node }: ProgramNode): Promise<void> {
    await node.ready();
    const live = node.members().filter(({ state }) => state === "alive");
    const names = new Set(live.map(({ name }) => name));
    this.#getsAll = (instance) => names.has(instance);
    await this.#channel.ready();
    this.#getsAll = () => false;
  }

  #onUp(instance: string): void {
    // A closing channel takes no more. It still delivers what was published before the instance was
    // up.
    if (this.#isClosing) return;
    const wasLost = this.#changes.isLost(instance);
    if (!wasLost && this.#getsAll(instance)) return;
    for (const notice of this.#changes.onUp(instance)) {
      this.#channel.send(instance, notice).catch(this.#unsent);
    }
    if (wasLost) this.#user.returned?.();
  }
}
