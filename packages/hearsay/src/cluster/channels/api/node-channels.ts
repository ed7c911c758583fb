/**
 * Manages the channels of a node. It also lets the node flush its sessions, and reports broken
 * links.
 * @module
 */
import { MAX_CHANNEL_NAME_BYTES } from "../protocol/index.ts";
import type { ChannelsCommand, ChannelsEvent, Channels } from "../protocol/index.ts";
import type { LinkBrokenEvent } from "../../../core/composition/index.ts";
import {
  HearsayError,
  LazyMap,
  option,
  optionError,
  optionTable,
  REPORT_INTERVAL_MS,
  Throttle,
  waitFor,
} from "../../../core/kernel/index.ts";
import type { NodeEvent, OptionTable, Waiter } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Readiness } from "../../../gossip/bootstrap/api/readiness.ts";
import { checkShortText } from "../../../runtime/options/request-options.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { ChannelListener } from "./listener-calls.ts";
import { ReliableChannel } from "./reliable-channel.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import type { Membership } from "../../../gossip/swim/index.ts";
import type { RunningMachine, SubsystemHost } from "../../../runtime/subsystem/subsystem-host.ts";
import { signalOf } from "../../../runtime/events/subscriptions.ts";
import type { SubscriptionOptions } from "../../../runtime/events/subscriptions.ts";

type ChannelsHost = SubsystemHost<
  RunningMachine & { readonly channels: Channels; readonly membership: Membership }
>;

export interface NodeChannelsDependencies {
  readonly host: ChannelsHost;
  readonly clock: Pick<Clock, "now" | "wake">;
  readonly readiness: Readiness;
}

/**
 * The number of open channels of a node. More are refused with `ERR_QUEUE_FULL`. A program needs
 * only a few, so the limit catches a leak.
 */
const MAX_OPEN_CHANNELS = 1024;
/**
 * Each broken link is reported once in this interval, for at most `REPORTED_LINKS` links. The
 * report is not urgent, because traffic is relayed in the meantime.
 */
const REPORT_MS = 10 * REPORT_INTERVAL_MS;
const REPORTED_LINKS = 64;

export const LISTENER_OPTIONS: OptionTable<ChannelListener> = optionTable<ChannelListener>({
  message: option.function(undefined),
  up: option.function(undefined),
  down: option.function(undefined),
});

/** Counters of the channels that the program and its adapters have used since the node started. */
export interface ChannelStats {
  readonly open: number;
  /** The number of values sent. A value that is published to all members counts once. */
  readonly sent: number;
  readonly received: number;
  /** The number of values that a member had not confirmed when it went away. */
  readonly lost: number;
}

export class NodeChannels implements Subsystem {
  readonly #dependencies: NodeChannelsDependencies;
  readonly #open = new LazyMap<string, ReliableChannel<never>>();
  readonly #flushes = new LazyMap<number, Waiter<void>>();
  readonly #reported = new Throttle(REPORT_MS, REPORTED_LINKS);
  readonly #stats = { sent: 0, received: 0, lost: 0 };
  #count = 0;
  #error: Error | undefined;

  constructor(dependencies: NodeChannelsDependencies) {
    this.#dependencies = dependencies;
  }

  /** @internal */
  capacities(): Capacity[] {
    return [{ kind: "channels", used: this.#open.size, limit: MAX_OPEN_CHANNELS }];
  }

  /** The names of the open channels. */
  get names(): string[] {
    return [...this.#open.keys()];
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`, `ERR_STATE` */
  open<T>(
    name: string,
    listener: ChannelListener<T>,
    options?: SubscriptionOptions,
  ): ReliableChannel<T> {
    const { host, clock, readiness } = this.#dependencies;
    checkShortText("name", name, MAX_CHANNEL_NAME_BYTES);
    checkListener(listener);
    const signal = signalOf(options);
    if (this.#error !== undefined) throw this.#error;
    if (this.#open.has(name)) throw optionError("name", "a channel that is not open yet", name);
    if (this.#open.size >= MAX_OPEN_CHANNELS) {
      const message = `${MAX_OPEN_CHANNELS} channels are already open: close those that you no longer need`;
      throw host.calls.refused(new HearsayError("ERR_QUEUE_FULL", message));
    }
    const channel = new ReliableChannel<T>(name, listener, {
      calls: host.calls,
      self: () => host.running?.machine.name,
      machine: () => host.running?.channels,
      command: (command) => {
        if (command.type === "send") this.#stats.sent++;
        this.#command(command);
      },
      isReady: () => readiness.by !== undefined,
      clock,
      threw: (what, error) => host.threw(what, error),
      trouble: (error) => host.trouble(error),
      closed: () => void this.#open.delete(name),
    });
    this.#open.set(name, channel as ReliableChannel<never>);
    this.#command({ type: "open", name });
    channel.closeOn(signal);
    return channel;
  }

  get stats(): ChannelStats {
    return { open: this.#open.size, ...this.#stats };
  }

  /** Resolves when all members have handled what was sent on the channels so far, or are gone. */
  async flushChannels(): Promise<void> {
    await Promise.allSettled(Array.from(this.#open.values(), (channel) => channel.handled()));
  }

  async closeAll(): Promise<void> {
    await Promise.all(Array.from(this.#open.values(), (channel) => channel.close()));
  }

  /**
   * Resolves when a member has read all that was sent to it, is gone, or is not a hearsay node.
   */
  async flush(member: string): Promise<void> {
    if (this.#dependencies.host.running === undefined) return;
    const id = ++this.#count;
    await waitFor<void>((waiter) => {
      this.#flushes.set(id, waiter);
      this.#command({ type: "flush", id, member });
      return () => this.#flushes.delete(id);
    });
  }

  start(): void {
    for (const name of this.#open.keys()) this.#command({ type: "open", name });
    const wake = (): void => {
      for (const channel of this.#open.values()) channel.wake();
    };
    this.#dependencies.readiness.ready({}).then(wake, noop);
  }

  deliver(event: NodeEvent): boolean {
    const known = event as ChannelsEvent | LinkBrokenEvent;
    if (known.type === "channelValue") this.#stats.received++;
    if (known.type === "channelDown") this.#stats.lost += known.lost;
    switch (known.type) {
      case "channelValue":
      case "channelUp":
      case "channelDown":
      case "channelProgress":
        this.#open.get(known.name)?.deliver(known);
        return true;
      case "memberFlushed":
        this.#flushes.get(known.id)?.resolve();
        return true;
      case "linkBroken":
        this.#onBroken(known);
        return true;
      default:
        return false;
    }
  }

  close(error: Error): void {
    this.#error = error;
    for (const channel of this.#open.values()) channel.end(error);
    for (const waiter of this.#flushes.values()) waiter.resolve();
  }

  #command(command: ChannelsCommand): void {
    const { running } = this.#dependencies.host;
    running?.driver.post(running.channels.name, command);
  }

  #onBroken({ member, relay }: LinkBrokenEvent): void {
    const { host, clock } = this.#dependencies;
    if (!this.#reported.passes(member, clock.now())) return;
    const address = host.running?.membership.member(member)?.address ?? "its address";
    const what = `the link to ${member} is broken: the member is alive, but TCP to ${address} does not work`;
    const remedy = "Check the firewall and the routes between the two machines";
    const message = `${what}. Requests, channels and writes are relayed through ${relay} meanwhile. ${remedy}`;
    host.trouble(new HearsayError("ERR_LINK_BROKEN", message, { received: member }));
  }
}

function checkListener(listener: ChannelListener<never>): void {
  if (typeof listener !== "object" || listener === null) {
    throw optionError("listener", "an object with the functions message, up and down", listener);
  }
  // A class instance may have additional fields, so only a plain object is checked for unknown
  // keys.
  const isPlain = Object.getPrototypeOf(listener) === Object.prototype;
  const { message, up, down } = listener;
  LISTENER_OPTIONS.resolve(isPlain ? listener : { message, up, down });
}
