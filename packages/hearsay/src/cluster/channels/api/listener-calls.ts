/**
 * Calls the listener of a channel. The calls for each member are made in order: if a call returns a
 * promise, the next call waits until that promise has settled.
 * @module
 */
import type { ChannelDownEvent, ChannelsCommand, ChannelsEvent } from "../protocol/index.ts";
import type { ChannelValueEvent } from "../protocol/index.ts";
import { decodeValue } from "../../requests/api/request-value.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";

/**
 * The callbacks of a channel. If a callback throws, the node emits `trouble` with `ERR_HANDLER`,
 * and other calls are not affected.
 */
export interface ChannelListener<T = unknown> {
  /**
   * Receives each value once, in the order in which its sender sent it. If the callback returns a
   * promise, further values from that sender wait until the promise settles.
   */
  readonly message?: (value: T, from: string) => unknown;
  /** Called when another member has the channel open, before the first value from that member. */
  readonly up?: (member: string) => void;
  /**
   * Called when a member has closed the channel or its process is gone, after the last value from
   * that member. `lost` is the number of values, counted from the last one sent, that the member
   * has not confirmed. Without this callback, the node reports a loss in a `trouble` event.
   */
  readonly down?: (member: string, lost: number) => void;
}

export interface ListenerDependencies {
  /** @internal */
  readonly calls: Calls;
  /** Sends a command to the state machine. It does nothing unless the node is running. */
  command(command: ChannelsCommand): void;
  threw(what: string, error: unknown): void;
}

type Call = ChannelValueEvent | ChannelDownEvent | Extract<ChannelsEvent, { type: "channelUp" }>;

export class ListenerCalls<T> {
  readonly #listener: ChannelListener<T>;
  readonly #dependencies: ListenerDependencies;
  /** For each member whose last call returned a pending promise, the calls that wait for it. */
  readonly #waiting = new Map<string, Call[]>();
  /** The handled values of each conversation that the state machine has not been told about yet. */
  readonly #taken = new Map<number, { direction: number; count: number; bytes: number }>();
  #isClosed = false;

  constructor(listener: ChannelListener<T>, dependencies: ListenerDependencies) {
    this.#listener = listener;
    this.#dependencies = dependencies;
  }

  add(call: Call): void {
    const waiting = this.#waiting.get(call.member);
    if (waiting !== undefined) return void waiting.push(call);
    const open = this.#invoke(call);
    if (open !== undefined) void this.#drain(call.member, open);
  }

  /** Reports the handled values to the state machine, which acknowledges them to their senders. */
  readonly report = (): void => {
    const taken = [...this.#taken];
    this.#taken.clear();
    for (const [conversation, counts] of taken) {
      this.#dependencies.command({ type: "take", conversation, ...counts });
    }
  };

  close(): void {
    this.#isClosed = true;
  }

  async #drain(member: string, first: Promise<void>): Promise<void> {
    const waiting: Call[] = [];
    this.#waiting.set(member, waiting);
    await first;
    while (waiting.length > 0) {
      for (const call of waiting.splice(0)) {
        const open = this.#invoke(call);
        if (open !== undefined) await open;
      }
    }
    this.#waiting.delete(member);
  }

  /** Returns a promise, which never rejects, if the listener is asynchronous. */
  #invoke(call: Call): Promise<void> | undefined {
    if (this.#isClosed) return undefined;
    const threw = (error: unknown): void => {
      this.#dependencies.threw(`the listener of channel ${call.name}`, error);
    };
    try {
      const result = this.#dependencies.calls.detached(() => this.#call(call));
      if (typeof (result as PromiseLike<unknown> | undefined)?.then === "function") {
        return Promise.resolve(result)
          .catch(threw)
          .then(() => this.#done(call));
      }
    } catch (error) {
      threw(error);
    }
    this.#done(call);
    return undefined;
  }

  #call(call: Call): unknown {
    const listener = this.#listener;
    if (call.type === "channelValue")
      return listener.message?.(decodeValue(call) as T, call.member);
    if (call.type === "channelUp") return listener.up?.(call.member);
    return listener.down?.(call.member, call.lost);
  }

  #done(call: Call): void {
    if (call.type !== "channelValue") return;
    if (this.#taken.size === 0) void Promise.resolve().then(this.report);
    const { conversation, direction, bytes } = call;
    const taken = this.#taken.get(conversation);
    if (taken?.direction !== direction)
      this.#taken.set(conversation, { direction, count: 1, bytes });
    else {
      taken.count++;
      taken.bytes += call.bytes;
    }
  }
}
