/**
 * Replicates the window of each client to the two instances that count it. A channel provides the
 * list of instances and carries the copies.
 * @module
 */
import type { AbortOptions, ReliableChannel } from "hearsay";
import { CONVERGENCE_MS, HOUR_MS, RESPONSE_MS } from "hearsay/internal";
import { readyWithin } from "../node/ready-wait.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { countingInstances } from "./counting-instances.ts";
import { cleared } from "./hit-window.ts";
import type { HitWindow } from "./hit-window.ts";
import type { WindowClock, WindowTime } from "./window-clock.ts";
import { MAX_CLIENTS } from "./window-table.ts";
import type { WindowTable } from "./window-table.ts";

type Copy = readonly [key: string, window: HitWindow, time: WindowTime];
type Notice = readonly Copy[] | "reset all";
/** Asks whether an instance is closing. Resolves with `undefined` if it does not respond. */
type AskIfClosing = (instance: string) => Promise<boolean | undefined>;

/**
 * How long a request waits for another instance: long enough for a busy instance to respond, and
 * short enough for the waiting client.
 */
export const REQUEST_TIMEOUT_MS: number = RESPONSE_MS;
/**
 * How long the first requests wait for the node to find its cluster. Discovery needs half of this
 * time when all instances start together.
 */
const JOIN_TIMEOUT_MS = 2 * CONVERGENCE_MS;
/**
 * The number of windows in one channel message. It is limited so that parsing a message does not
 * block the event loop.
 */
const COPIES_AT_ONCE = 500;

export class WindowCopies {
  readonly #program: ProgramNode;
  readonly #table: WindowTable;
  readonly #clock: WindowClock;
  readonly #channel: ReliableChannel<Notice>;
  readonly #unsent: (error: unknown) => void;
  readonly #unresponsive = new Set<string>();
  /**
   * Keys that this instance has received although it does not count them, for example from a
   * closing instance. The counting instances may lack these keys, so the next handover includes
   * them.
   */
  readonly #inherited = new Set<string>();
  /**
   * Resolves when the other instances have handed over the windows that this instance counts, or
   * when the channel closes.
   */
  readonly #handedOver: Promise<void>;
  readonly #closing = new AbortController();
  #ready: Promise<void> | undefined;
  /** The names of all instances, starting with this instance. */
  #instances: readonly string[];
  /**
   * The largest number of instances before a recent loss, and the time until which that number
   * applies.
   */
  #peak = { size: 0, until: 0 };
  #knowsAll = false;
  #isClosed = false;

  constructor(program: ProgramNode, name: string, table: WindowTable, clock: WindowClock) {
    this.#program = program;
    this.#table = table;
    this.#clock = clock;
    this.#instances = [program.node.name];
    this.#unsent = unsentReporter(program, name);
    this.#channel = program.node.channel<Notice>(name, {
      up: () => this.#rebalance(),
      down: () => this.#rebalance(),
      message: (notice) => {
        if (notice === "reset all") return this.#clear();
        for (const copy of notice) this.#receive(copy);
      },
    });
    this.#handedOver = this.#awaitHandOver().catch(() => {});
  }

  /** Whether there may be other instances that this instance has not connected to yet. */
  get isIncomplete(): boolean {
    return !this.#knowsAll && !this.#isClosed;
  }

  /**
   * Whether this instance has begun its final handover, which may not include copies that arrive
   * later.
   */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Resolves when this instance can count, or when the wait has timed out. The timeouts start with
   * the first call.
   */
  ready(): Promise<void> {
    const { node, platform } = this.#program;
    const ready = async (): Promise<void> =>
      void (await node.ready({ signal: this.#closing.signal }));
    return (this.#ready ??= readyWithin(ready, JOIN_TIMEOUT_MS, platform).then(() => {
      this.stopWaiting();
      return node.readyBy === undefined ? undefined : this.#within(() => this.#handedOver);
    }));
  }

  /** Ends the wait for the cluster, so that a shutdown is not delayed. */
  stopWaiting(): void {
    this.#closing.abort();
  }

  /** The number of instances that share the counts. */
  get size(): number {
    return this.#instances.length;
  }

  /** The names of the other instances. */
  get others(): readonly string[] {
    return this.#instances.slice(1);
  }

  /**
   * The number of instances that form a majority. As with maps, lost instances still count for an
   * hour, so that a partitioned instance cannot form a majority by itself.
   */
  get majority(): number {
    return Math.floor(Math.max(this.size, this.#peakSize) / 2) + 1;
  }

  get #peakSize(): number {
    return this.#program.platform.now() < this.#peak.until ? this.#peak.size : 0;
  }

  /**
   * Returns the responsive instances that count a key, in the order in which to ask them. A
   * degraded instance comes last, but still receives the copies, so that its counts are current
   * when it recovers.
   */
  answering(key: string): string[] {
    const degraded = this.#program.node.degraded();
    const rankOf = (instance: string): number =>
      Number(degraded.some(({ name, isAvoided }) => isAvoided && name === instance));
    return countingInstances(key, this.#instances)
      .filter((name) => !this.#unresponsive.has(name))
      .toSorted((a, b) => rankOf(a) - rankOf(b));
  }

  /**
   * Skips an unresponsive instance until it has caught up with the channel, so that further
   * requests do not wait for it.
   */
  async skipUntilCaughtUp(instance: string): Promise<void> {
    if (this.#unresponsive.has(instance)) return;
    this.#unresponsive.add(instance);
    try {
      await this.#sendTo(instance, []);
      await this.#channel.flush(instance);
    } catch {
      // The instance is lost, and the channel reports that with `down`.
    } finally {
      this.#unresponsive.delete(instance);
    }
  }

  /**
   * Sends the window of a key to the instances that count the key, apart from `except`, which
   * already has the window.
   */
  share(key: string, except: string): void {
    for (const instance of countingInstances(key, this.#instances)) {
      if (instance === except || instance === this.#program.node.name) continue;
      this.#sendTo(instance, this.#copiesOf([key])).catch(this.#unsent);
    }
  }

  /** Sends the window of a key to all instances. */
  publish(key: string): void {
    this.#channel.publish(this.#copiesOf([key])).catch(this.#unsent);
  }

  /**
   * Resolves when all instances have reset all windows, or after a second. A slower instance resets
   * its windows later.
   */
  resetAll(): Promise<void> {
    this.#clear();
    this.#channel.publish("reset all").catch(this.#unsent);
    return this.#within((options) => this.#channel.flush(undefined, options));
  }

  /**
   * Hands the windows over to the instances that count them next. Afterwards this instance counts
   * alone.
   */
  async close(askIfClosing: AskIfClosing): Promise<void> {
    this.#isClosed = true;
    const before = this.#replaceOthers([]);
    // The channel buffers published messages until the node has joined its cluster.
    if (!this.#knowsAll) await this.#send(undefined, this.#table.keys());
    else if (this.#table.size > 0) await this.#handOverAtClose(before, askIfClosing);
    await this.#channel.close();
  }

  /**
   * Hands the windows over until a successor is certain to keep them. A successor that is not
   * closing after it has processed the copies will include them in its own handover. The copies
   * sent to any other successor are also sent to the next instance in line.
   */
  async #handOverAtClose(former: readonly string[], askIfClosing: AskIfClosing): Promise<void> {
    const members = this.#channel.members();
    const answers = await Promise.all(members.map(askIfClosing));
    let before = former;
    let successors = members.filter((_, i) => answers[i] !== true);
    let staying = members.filter((_, i) => answers[i] === false);
    const hasTaken = async (instance: string): Promise<boolean> => {
      let isFlushed = false;
      await this.#within(async (options) => {
        await this.#channel.flush(instance, options);
        isFlushed = true;
      });
      return isFlushed && (await askIfClosing(instance)) === false;
    };
    while (successors.length > 0) {
      await this.#handOver(before, successors);
      const taken = await Promise.all(staying.map(hasTaken));
      staying = staying.filter((_, i) => taken[i]);
      if (staying.length === successors.length) return;
      [before, successors] = [successors, staying];
    }
  }

  #receive([key, window, time]: Copy): void {
    this.#table.merge(key, window, this.#clock.receive(time));
    // The empty window of a reset is sent to every instance, so it needs no handover.
    if (window.shares.length === 0 || this.#inherited.size >= MAX_CLIENTS) return;
    const counts = countingInstances(key, this.#instances).includes(this.#program.node.name);
    if (this.#isClosed || !counts) this.#inherited.add(key);
  }

  async #awaitHandOver(): Promise<void> {
    await this.#channel.ready();
    this.#knowsAll = true;
    // By the time another instance acknowledges this empty message, it has begun its handover.
    await this.#channel.publish([]);
    await this.#channel.flush();
  }

  #rebalance(): void {
    if (this.#isClosed) return;
    const before = this.#replaceOthers(this.#channel.members());
    void this.#handOver(before, this.#instances);
  }

  /** Replaces the list of other instances, and returns the previous list of all instances. */
  #replaceOthers(others: readonly string[]): readonly string[] {
    const before = this.#instances;
    this.#instances = [this.#program.node.name, ...others];
    if (before.length > this.size && before.length >= this.#peakSize)
      this.#peak = { size: before.length, until: this.#program.platform.now() + HOUR_MS };
    return before;
  }

  /**
   * Sends each window to the instances that newly count it. Every instance with a copy does so, so
   * that the window survives the loss of both previous counting instances.
   */
  async #handOver(before: readonly string[], now: readonly string[]): Promise<void> {
    const { name } = this.#program.node;
    const keysFor = new Map<string, string[]>();
    for (const instance of now) if (instance !== name) keysFor.set(instance, []);
    if (keysFor.size === 0) return;
    for (const key of this.#table.keys()) {
      const old = this.#inherited.has(key) ? [] : countingInstances(key, before);
      for (const instance of countingInstances(key, now)) {
        if (!old.includes(instance)) keysFor.get(instance)?.push(key);
      }
    }
    // A closing instance may need another round, with other successors.
    if (!this.#isClosed) this.#inherited.clear();
    await Promise.all(Array.from(keysFor, ([instance, keys]) => this.#send(instance, keys)));
  }

  /**
   * Sends the windows of the keys to one instance, or to all instances if `instance` is undefined.
   */
  async #send(instance: string | undefined, keys: readonly string[]): Promise<void> {
    try {
      for (let i = 0; i < keys.length; i += COPIES_AT_ONCE) {
        const copies = this.#copiesOf(keys.slice(i, i + COPIES_AT_ONCE));
        if (instance === undefined) await this.#channel.publish(copies);
        else await this.#sendTo(instance, copies);
      }
    } catch (error) {
      this.#unsent(error);
    }
  }

  /**
   * Sends copies to an instance, unless it has closed its channel. In that case, the next instance
   * in line receives the windows after the `down` event.
   */
  async #sendTo(instance: string, copies: readonly Copy[]): Promise<void> {
    if (this.#channel.members().includes(instance)) await this.#channel.send(instance, copies);
  }

  #copiesOf(keys: readonly string[]): Copy[] {
    const { reading } = this.#clock;
    return keys.flatMap((key): Copy[] => {
      const window = this.#table.get(key);
      return window === undefined ? [] : [[key, window, reading]];
    });
  }

  /**
   * Resets only the windows that this instance has, because another instance may already have begun
   * the next window.
   */
  #clear(): void {
    const now = this.#clock.now();
    for (const key of this.#table.keys()) {
      const window = this.#table.get(key);
      if (window?.shares.length) this.#table.set(key, cleared(window, 0, now));
    }
  }

  #within(ready: (options: AbortOptions) => Promise<void>): Promise<void> {
    return readyWithin(ready, REQUEST_TIMEOUT_MS, this.#program.platform);
  }
}
