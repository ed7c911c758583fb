/**
 * Channels that carry JSON messages between instances, in the form that cache libraries expect.
 *
 * When an instance returns after a partition or a pause, it receives invalidations for the keys
 * that other instances changed in the meantime.
 * @module
 */
import { HearsayError } from "hearsay";
import type { ReliableChannel } from "hearsay";
import { optionTable } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";
import { stringOption } from "../node/option-rows.ts";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { RecentChanges } from "./recent-changes.ts";

/** Options of a message bus for caches. */
export interface ChannelsOptions {
  /**
   * Instances with the same name share their messages. If several applications share a cluster,
   * give each application its own name.
   * @default "cache"
   */
  readonly name?: string;
}

/** @internal */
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
  /**
   * Called when another instance has published a message. The messages of each instance arrive in
   * the order in which they were published.
   */
  receive(channel: string, message: unknown): void;
  /**
   * Returns an invalidation for each key that the message changes. An invalidation makes the other
   * instances drop their cached copy of the key.
   */
  dropping(channel: string, message: unknown): Iterable<readonly [key: string, notice: Envelope]>;
  /** Called when an unreachable instance is reachable again. */
  returned?(): void;
  /** Called when the adapter or its node closes. */
  closed(): void;
}

/**
 * Validates the options and returns the name of the message bus.
 * @throws HearsayError `ERR_OPTION`
 */
export function channelsName(options: ChannelsOptions): string {
  return CHANNELS_OPTIONS.resolve(options).name;
}

/** Returns a placeholder for channels that were closed before their first use. */
export function closedChannels(
  program: ProgramNode,
  name: string,
): Pick<Channels, "publish" | "close"> {
  const unsent = unsentReporter(program, `channels ${name}`);
  const publish = (): void => unsent(new HearsayError("ERR_STATE", "the adapter is closed"));
  return { publish, close: () => Promise.resolve() };
}

export class Channels {
  /** Flushes the pending messages, and closes the node if the adapter created it. */
  readonly close: () => Promise<void>;
  readonly #channel: ReliableChannel<Envelope>;
  readonly #user: ChannelsUser;
  readonly #changes: RecentChanges<Envelope>;
  readonly #unsent: (error: unknown) => void;
  /** Returns whether the channel itself delivers all messages published so far to the instance. */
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
    // The promise rejects only if the channel has closed, so the error can be ignored.
    this.#trackInitialMembers(program).catch(() => {});
  }

  /** Sends a message to all other instances, without waiting for them to receive it. */
  publish(channel: string, message: unknown): void {
    const notices = [...this.#user.dropping(channel, message)];
    for (const [key, notice] of notices) this.#changes.add(key, notice);
    this.#channel.publish([channel, message]).catch((error: unknown) => {
      this.#unsent(error);
      // If the value is too large or is not JSON, the other instances must still drop their copies.
      for (const [, notice] of notices) this.#channel.publish(notice).catch(this.#unsent);
    });
  }

  /**
   * Records the initial members, which receive all messages through the channel. Sending them extra
   * invalidations would make them drop the entries that this instance has just cached.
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
    // A closing channel accepts no new messages. It still delivers the messages that were published
    // before the instance came up.
    if (this.#isClosing) return;
    const wasLost = this.#changes.isLost(instance);
    if (!wasLost && this.#getsAll(instance)) return;
    for (const notice of this.#changes.onUp(instance)) {
      this.#channel.send(instance, notice).catch(this.#unsent);
    }
    if (wasLost) this.#user.returned?.();
  }
}
