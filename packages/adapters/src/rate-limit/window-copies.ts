/**
 * Keeps the window of each client at the two instances that count it. A channel names the instances, and carries the copies.
 * @module
 */
import type { AbortOptions, ReliableChannel } from "hearsay";
import { CONVERGENCE_MS, HOUR_MS, RESPONSE_MS } from "hearsay/kernel";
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
/** Asks whether an instance is closing; `undefined` if it does not answer, or runs 0.7 or older. */
type AskIfClosing = (instance: string) => Promise<boolean | undefined>;

/**
 * How long a request waits for another instance. A busy instance still answers, and a client does
 * not wait long.
 */
export const REQUEST_TIMEOUT_MS: number = RESPONSE_MS;
/** How long the first requests wait for the node to find its cluster. Discovery needs half of it when all instances start together. */
const JOIN_TIMEOUT_MS = 2 * CONVERGENCE_MS;
/** Windows in one value of the channel. Parsing one value must not block the event loop. */
const COPIES_AT_ONCE = 500;

export class WindowCopies {
  readonly #program: ProgramNode;
  readonly #table: WindowTable;
  readonly #clock: WindowClock;
  readonly #channel: ReliableChannel<Notice>;
  readonly #unsent: (error: unknown) => void;
  readonly #unresponsive = new Set<string>();
  /**
   * Keys that this instance was sent although it does not count them, as by a closing instance.
   * The instances that count them may lack them, so the next handover includes them.
   */
  readonly #inherited = new Set<string>();
  /** Resolves when the other instances have handed over what this instance counts, or the channel closes. */
  readonly #handedOver: Promise<void>;
  readonly #closing = new AbortController();
  #ready: Promise<void> | undefined;
  /** This one and all others. */
  #instances: readonly string[];
  /** The most instances that have counted together before a recent loss. */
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

  /** Whether there may be other instances that this instance has not met yet. */
  get isIncomplete(): boolean {
    return !this.#knowsAll && !this.#isClosed;
  }

  /** Whether this instance has begun its last handover, which may miss the copies that follow. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Resolves when this instance can count, or has waited too long. The timeouts start with the first call. */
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

  /** How many instances count together. */
  get size(): number {
    return this.#instances.length;
  }

  /** The names of the other instances. */
  get others(): readonly string[] {
    return this.#instances.slice(1);
  }

  /** How many instances are a majority. As for maps, lost instances count for an hour, so a partitioned instance is no majority. */
  get majority(): number {
    return Math.floor(Math.max(this.size, this.#peakSize) / 2) + 1;
  }

  get #peakSize(): number {
    return this.#program.platform.now() < this.#peak.until ? this.#peak.size : 0;
  }

  /**
   * The instances that count a key and answer, in the order in which to ask them. A degraded
   * instance comes last. It still gets the copies, so its counts are current when it recovers.
   */
  answering(key: string): string[] {
    const degraded = this.#program.node.degraded();
    const rankOf = (instance: string): number =>
      Number(degraded.some(({ name, isAvoided }) => isAvoided && name === instance));
    return countingInstances(key, this.#instances)
      .filter((name) => !this.#unresponsive.has(name))
      .toSorted((a, b) => rankOf(a) - rankOf(b));
  }

  /** Leaves out an instance until it has caught up with the channel, so that further requests do not wait for it. */
  async skipUntilCaughtUp(instance: string): Promise<void> {
    if (this.#unresponsive.has(instance)) return;
    this.#unresponsive.add(instance);
    try {
      await this.#sendTo(instance, []);
      await this.#channel.flush(instance);
    } catch {
      // It is gone, and the channel reports that with `down`.
    } finally {
      this.#unresponsive.delete(instance);
    }
  }

  /** Sends the window of a key to those that count it, except for one that has it. */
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

  /** Resolves when all instances have reset all windows, or after a second. A slower one does so later. */
  resetAll(): Promise<void> {
    this.#clear();
    this.#channel.publish("reset all").catch(this.#unsent);
    return this.#within((options) => this.#channel.flush(undefined, options));
  }

  /** Hands the windows to those that count them next. From now on, this instance counts alone. */
  async close(askIfClosing: AskIfClosing): Promise<void> {
    this.#isClosed = true;
    const before = this.#replaceOthers([]);
    // The channel keeps what is published until the node knows its cluster.
    if (!this.#knowsAll) await this.#send(undefined, this.#table.keys());
    else if (this.#table.size > 0) await this.#handOverAtClose(before, askIfClosing);
    await this.#channel.close();
  }

  /**
   * An instance that is not closing after it has handled its copies includes them in its own
   * handover. The copies of any other instance also go to the next in line.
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
    this.#table.merge(key, window, this.#clock.heard(time));
    // Every instance gets the empty window of a reset.
    if (window.shares.length === 0 || this.#inherited.size >= MAX_CLIENTS) return;
    const counts = countingInstances(key, this.#instances).includes(this.#program.node.name);
    if (this.#isClosed || !counts) this.#inherited.add(key);
  }

  async #awaitHandOver(): Promise<void> {
    await this.#channel.ready();
    this.#knowsAll = true;
    // Each of the others has begun its handover when it confirms this.
    await this.#channel.publish([]);
    await this.#channel.flush();
  }

  #rebalance(): void {
    if (this.#isClosed) return;
    const before = this.#replaceOthers(this.#channel.members());
    void this.#handOver(before, this.#instances);
  }

  /** Returns the former instances. */
  #replaceOthers(others: readonly string[]): readonly string[] {
    const before = this.#instances;
    this.#instances = [this.#program.node.name, ...others];
    if (before.length > this.size && before.length >= this.#peakSize)
      this.#peak = { size: before.length, until: this.#program.platform.now() + HOUR_MS };
    return before;
  }

  /** Each instance that has a window sends it, so that it outlasts both that have counted it. */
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

  /** To one instance, or to all. */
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

  /** Skips an instance that has closed its channel: the next in line gets the windows on `down`. */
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

  /** Replaces exactly the windows that are here: another instance may have begun the next one already. */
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
