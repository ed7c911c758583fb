/**
 * A channel between the members that have opened the same name. `node.channel` creates it.
 *
 * Each value arrives once and in the order in which it was sent, even if connections break.
 * Otherwise, the sender learns that the value may have been lost.
 * @see docs/channels.md
 * @module
 */
import { MAX_CHANNEL_VALUE_BYTES } from "../protocol/index.ts";
import type { ChannelDownEvent, ChannelEnd, Channels } from "../protocol/index.ts";
import type { ChannelsEvent, ChannelValue } from "../protocol/index.ts";
import {
  HearsayError,
  later,
  optionError,
  SECOND_MS,
  refuseOptions,
} from "../../../core/kernel/index.ts";
import { waitFor, within } from "../../../core/kernel/index.ts";
import type { AbortOptions, ErrorCode, Waiter } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import { encodeArgument } from "../../requests/api/request-value.ts";
import { ListenerCalls } from "./listener-calls.ts";
import type { ChannelListener, ListenerDependencies } from "./listener-calls.ts";
import { Subscriptions } from "../../../runtime/events/subscriptions.ts";

/** What a channel needs from its node. */
export interface ChannelPorts extends ListenerDependencies {
  /** `self` and `machine` return `undefined` unless the node is running. */
  self(): string | undefined;
  machine(): Channels | undefined;
  /** Whether the node has found its cluster. */
  isReady(): boolean;
  readonly clock: Pick<Clock, "now" | "wake">;
  trouble(error: Error): void;
  /** Releases the name of the channel, so that it can be opened again. */
  closed(): void;
}

/**
 * How long `close` waits for members to confirm the last values. This is five eighths of the
 * default `closeTimeoutMs`, which is the share that adapters get.
 */
const CLOSE_MS = 5 * SECOND_MS;
/**
 * The number of bytes that are buffered without back-pressure until the node is ready, so that
 * small sends at startup need not wait.
 */
const BUFFERED_BYTES: number = 1 << 20;
/**
 * The number of members whose lost values the next `flush` reports. Beyond the limit, the oldest
 * losses are forgotten.
 */
const MAX_LOSSES = 1024;

const ENDS: Readonly<Record<ChannelEnd, readonly [ErrorCode, string]>> = {
  closed: ["ERR_SEND", "the channel was closed first"],
  dropped: ["ERR_SEND", "it has dropped this node, which was too far behind"],
  notOpen: ["ERR_NO_HANDLER", "it does not have the channel open: call node.channel there"],
  dead: ["ERR_SEND", "it was declared dead"],
  refused: ["ERR_SEND", "its process has exited"],
  replaced: ["ERR_SEND", "it has restarted, or had declared this node dead"],
  overLimit: ["ERR_QUEUE_FULL", "it is too far behind: await each publish()"],
};

/**
 * A reliable, ordered channel between members, returned by `node.channel`. See
 * docs/channels.md.
 */
export class ReliableChannel<T = unknown> {
  /** The name of the channel. */
  readonly name: string;
  readonly #ports: ChannelPorts;
  readonly #calls: ListenerCalls<T>;
  readonly #handlesLosses: boolean;
  /** The waiting calls, each with the condition that it waits for. */
  readonly #waits = new Map<Waiter<void>, () => boolean>();
  /**
   * For each member, the promise on which senders wait for buffer space. The key `undefined` stands
   * for all members.
   */
  readonly #backPressure = new Map<string | undefined, Promise<void>>();
  readonly #losses = new Map<string, HearsayError>();
  /**
   * Has an entry for each member between its `up` and `down` events. The state machine can end a
   * conversation before `down` is delivered. The entry counts the values that were sent to the
   * member after the conversation ended, which are lost.
   */
  readonly #lateValues = new Map<string, number>();
  readonly #subscriptions = new Subscriptions();
  #latestDown: ChannelDownEvent | undefined;
  /** The values that were sent before the node had found its cluster. */
  #buffered: { values: [to: string | undefined, ChannelValue][]; bytes: number } | undefined;
  #closing: Promise<void> | undefined;
  #error: Error | undefined;

  /** @internal */
  constructor(name: string, listener: ChannelListener<T>, ports: ChannelPorts) {
    this.name = name;
    this.#ports = ports;
    this.#calls = new ListenerCalls(listener, ports);
    this.#handlesLosses = listener.down !== undefined;
  }

  /** Returns the names of the other members that have this channel open. */
  members(): string[] {
    const up = this.#conversations().filter(({ otherNumber }) => otherNumber !== 0);
    return up.map(({ member }) => member).sort();
  }

  /**
   * Resolves when this node has found its cluster, and every remaining member has reported whether
   * it has this channel open.
   * @throws HearsayError `ERR_STATE` if the channel closes first; the signal's reason if the signal
   *   aborts
   */
  ready(options: AbortOptions = {}): Promise<void> {
    return this.#ports.calls.abortable(() => this.whenReady(), options);
  }

  /**
   * Like `ready`, but for hearsay's own use: it is not tracked as a call of the application.
   * @internal
   */
  async whenReady(): Promise<void> {
    await this.#until(() => this.#isNodeReady());
    await this.#until(() => this.#conversations().every(({ otherNumber }) => otherNumber !== 0));
  }

  /**
   * Sends a value to one member. Bytes are sent unchanged, and all other values as JSON. The
   * promise resolves when there is buffer space for the next value; to wait for delivery, use
   * `flush`. Values are queued until the node has found its cluster.
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`, `ERR_PEER_INCAPABLE`, `ERR_QUEUE_FULL`,
   *   `ERR_MESSAGE_TOO_LARGE`, `ERR_OPTION`, `ERR_STATE`
   */
  send(member: string, value: T): Promise<void> {
    return this.#ports.calls.run(() => {
      if (typeof member === "string") return this.post(member, value);
      return Promise.reject(optionError("member", "the name of a member", member));
    });
  }

  /**
   * Sends a value to all other members that have this channel open. The promise resolves when there
   * is buffer space for the next value to each of them.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_OPTION`, `ERR_STATE`
   */
  publish(value: T): Promise<void> {
    return this.#ports.calls.run(() => this.post(undefined, value));
  }

  /**
   * Resolves when a member has handled all values that were sent to it so far. Without a name, it
   * waits for all members.
   * @throws HearsayError `ERR_SEND`, `ERR_NO_HANDLER`, `ERR_PEER_INCAPABLE` or `ERR_QUEUE_FULL` if
   *   values may have been lost since the last flush; `ERR_STATE` if the channel closes first; the
   *   signal's reason if the signal aborts
   */
  flush(member?: string, options: AbortOptions = {}): Promise<void> {
    return this.#ports.calls.abortable(async () => {
      if (member !== undefined && typeof member !== "string") {
        throw optionError("member", "the name of a member, or undefined for all", member);
      }
      await this.handled(member);
      const names = member === undefined ? [...this.#losses.keys()] : [member];
      const [loss] = names.flatMap((name) => this.#losses.get(name) ?? []);
      for (const name of names) this.#losses.delete(name);
      if (loss !== undefined) throw loss;
    }, options);
  }

  /**
   * Waits up to five seconds until the members have handled all sent values, and then closes the
   * channel. The node reports unconfirmed values in a `trouble` event. The promise never rejects,
   * and you can call `close` more than once.
   */
  close(): Promise<void> {
    return this.#ports.calls.runClose(() => {
      refuseOptions(arguments[0]);
      return (this.#closing ??= this.#close());
    });
  }

  /** Starts `close`, for `using`. */
  [Symbol.dispose](): void {
    void this.close();
  }

  /** The same as `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal */
  closeOn(signal: AbortOptions["signal"]): void {
    const close = (): void => void (this.#error === undefined && this.close());
    if (signal?.aborted === true) close();
    else this.#subscriptions.add(signal, () => close);
  }

  /** @internal */
  deliver(event: Exclude<ChannelsEvent, { type: "memberFlushed" }>): void {
    if (event.type === "channelValue") return this.#calls.add(event);
    if (event.type === "channelUp") {
      this.#lateValues.set(event.member, 0);
      this.#calls.add(event);
    }
    if (event.type === "channelDown") this.#onDown(event);
    this.wake();
  }

  /**
   * Returns whether the member closed the channel itself. It is valid only during a call of `down`.
   * @internal
   */
  wasClosedBy(member: string): boolean {
    return this.#latestDown?.member === member && this.#latestDown.reason === "closed";
  }

  /**
   * Resolves when, in each conversation, the member has handled all values sent so far or the
   * conversation has ended.
   * @internal
   */
  async handled(member?: string): Promise<void> {
    if (this.#error !== undefined) throw this.#error;
    if (this.#buffered !== undefined) await this.#until(() => this.#buffered === undefined);
    const open = this.#conversations(member).filter(({ handled, sent }) => handled < sent);
    const marks = new Map(open.map(({ number, sent }) => [number, sent]));
    if (marks.size > 0) this.#ports.command({ type: "ask", conversations: [...marks.keys()] });
    await this.#until(() => {
      return this.#conversations(member).every(
        (one) => one.handled >= (marks.get(one.number) ?? 0),
      );
    });
  }

  /**
   * Checks the conditions of the waiting calls again, and sends the buffered values if the node is
   * ready.
   * @internal
   */
  wake(): void {
    if (this.#buffered !== undefined && this.#isNodeReady())
      this.#sendBuffered(this.#buffered.values);
    for (const [waiter, isFinished] of this.#waits) if (isFinished()) waiter.resolve();
  }

  /** @internal */
  end(error: Error): void {
    this.#error ??= error;
    this.#subscriptions.close();
    this.#calls.close();
    const unsent = this.#buffered?.values.length ?? 0;
    this.#buffered = undefined;
    if (unsent > 0) {
      const message = `channel ${this.name}: ${unsent} values were never sent: the channel closed before the node had joined its cluster`;
      this.#ports.trouble(new HearsayError("ERR_SEND", message));
    }
    for (const waiter of this.#waits.keys()) waiter.reject(error);
  }

  /**
   * Like `send` or `publish`, but for hearsay's own use: it is not tracked as a call of the
   * application.
   * @internal
   */
  async post(to: string | undefined, value: T): Promise<void> {
    if (this.#closing !== undefined || this.#error !== undefined) throw this.#closed();
    const encoded = encodeArgument(value, MAX_CHANNEL_VALUE_BYTES);
    const late = to === undefined || this.#isUp(to) ? undefined : this.#lateValues.get(to);
    if (late !== undefined) return void this.#lateValues.set(to as string, late + 1);
    if (this.#buffered === undefined && (this.#isNodeReady() || this.#isUp(to)))
      this.#sendNow(to, encoded);
    else this.#buffer(to, encoded);
    const hasCapacity = (): boolean => {
      if (this.#buffered !== undefined) return this.#buffered.bytes < BUFFERED_BYTES;
      return this.#conversations(to).every((one) => this.#ports.machine()?.hasCapacity(one));
    };
    if (hasCapacity()) return;
    // If the channel ends, this call still resolves: `flush` reports whether the value has arrived.
    const forget = (): void => void this.#backPressure.delete(to);
    if (!this.#backPressure.has(to))
      this.#backPressure.set(to, this.#until(hasCapacity).then(forget, forget));
    await this.#backPressure.get(to);
  }

  #sendNow(to: string | undefined, { payload, isJson }: ChannelValue): void {
    const { name } = this;
    if (to !== undefined && to === this.#ports.self()) {
      throw optionError("member", "the name of another member", to);
    }
    const refusal = to === undefined ? undefined : this.#ports.machine()?.refusalOf(name, to);
    if (refusal !== undefined) throw new HearsayError(refusal[0], `channel ${name}: ${refusal[1]}`);
    this.#ports.command({ type: "send", name, to, payload, isJson });
  }

  #buffer(to: string | undefined, value: ChannelValue): void {
    const buffered = (this.#buffered ??= { values: [], bytes: 0 });
    if (buffered.bytes >= MAX_CHANNEL_VALUE_BYTES) {
      const message = `channel ${this.name}: too many values are waiting for the node to join its cluster: await node.ready()`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    buffered.bytes += 128 + (value.payload?.length ?? 0);
    buffered.values.push([to, value]);
  }

  /**
   * Sends the buffered values. A refused value counts as lost, because its `send` call may have
   * resolved long ago.
   */
  #sendBuffered(values: [to: string | undefined, ChannelValue][]): void {
    const refused = new Map<string, HearsayError>();
    this.#buffered = undefined;
    for (const [to, value] of values) {
      try {
        this.#sendNow(to, value);
      } catch (error) {
        refused.set(to ?? "", error as HearsayError);
      }
    }
    for (const [member, error] of refused) {
      this.#losses.set(member, error);
      this.#ports.trouble(error);
    }
  }

  async #close(): Promise<void> {
    if (this.#error === undefined && this.#ports.machine() !== undefined) {
      const { clock } = this.#ports;
      const deadline = { clock, at: later(clock.now(), CLOSE_MS), onTimeout: noop };
      await within(this.handled(), { deadline }).catch(noop);
    }
    this.#calls.report();
    this.end(this.#closed());
    this.#ports.command({ type: "close", name: this.name });
    this.#ports.closed();
  }

  #onDown(event: ChannelDownEvent): void {
    const { member, wasUp, reason } = event;
    const unsent = wasUp ? this.#dropBuffered(member) + (this.#lateValues.get(member) ?? 0) : 0;
    const lost = event.lost + unsent;
    this.#lateValues.delete(member);
    this.#latestDown = event;
    if (wasUp) this.#calls.add({ ...event, lost });
    if (lost === 0) return;
    const [code, why] = ENDS[reason];
    const message = `channel ${this.name}: ${member} has not confirmed the last ${lost} of its values: ${why}`;
    const error = new HearsayError(code, message, { received: member });
    this.#losses.set(member, error);
    const [oldest = member] = this.#losses.keys();
    if (this.#losses.size > MAX_LOSSES) this.#losses.delete(oldest);
    if (!wasUp || !this.#handlesLosses || this.#error !== undefined) this.#ports.trouble(error);
  }

  /**
   * Drops the buffered values for a member, because they must not reach its next process. Returns
   * the number of dropped values.
   */
  #dropBuffered(member: string): number {
    const buffered = this.#buffered;
    if (buffered === undefined) return 0;
    const before = buffered.values.length;
    buffered.values = buffered.values.filter(([to]) => to !== member);
    return before - buffered.values.length;
  }

  #isUp(member: string | undefined): boolean {
    return member !== undefined && (this.#conversations(member)[0]?.otherNumber ?? 0) !== 0;
  }

  #until(isFinished: () => boolean): Promise<void> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    if (isFinished()) return Promise.resolve();
    return waitFor((waiter) => {
      this.#waits.set(waiter, isFinished);
      return () => this.#waits.delete(waiter);
    });
  }

  #isNodeReady(): boolean {
    return this.#ports.isReady() && this.#ports.machine() !== undefined;
  }

  #conversations(member?: string): ReturnType<Channels["conversationsOf"]> {
    if (this.#error !== undefined) return [];
    return this.#ports.machine()?.conversationsOf(this.name, member) ?? [];
  }

  #closed(): Error {
    return this.#error ?? new HearsayError("ERR_STATE", `channel ${this.name} was closed`);
  }
}
