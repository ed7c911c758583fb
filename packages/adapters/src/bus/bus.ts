/**
 * A bus between the instances of a program: each message arrives once, and in the order of its sender.
 *
 *     instance a ──greeting──▶ every live member ──▶ those with the same bus answer, and are instances
 *                ──parcel 1, 2, …──▶ instance b    some parcels are under way to each instance; what is sent meanwhile
 *                                                  goes into the next one
 *
 * A connection that breaks under two living instances loses nothing: the parcel is sent again, and its number shows whether it had
 * arrived. An instance is gone when it cannot be reached or is declared dead, and with it what waits for it. When it can be
 * reached again, it is greeted anew.
 *
 * All instances get each message straight from its sender. That suits some dozens of them.
 * @module
 */
import { randomUUID } from "node:crypto";
import type { HearsayNode, ReceivedRequest } from "hearsay";
import type { Platform } from "../node/platform.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { Inbound, Outbound, readHeader, withHeader } from "./parcels.ts";

/** Callbacks of a bus. */
export interface BusListener {
  /** An instance is there; what is sent from now on reaches it. */
  up(instance: string): void;
  /** An instance is gone, with all that it has not answered. */
  down(instance: string): void;
  message(message: Uint8Array, from: string): void;
}

/** What instances say to each other: JSON, for it is short. */
type Greeting = { readonly run: string };

/** An instance as this one sees it. */
interface Instance {
  /** Its present run: a restarted process has another one. */
  readonly run: string;
  /** Of this acquaintance: parcels are numbered anew in the next one. */
  readonly session: string;
  readonly outbound: Outbound;
  isFlushing: boolean;
  /** Parcels that it has not confirmed. */
  underWay: number;
  /** Parcels that were sent to it. */
  sent: number;
}

/** What has come from an instance. */
interface Sender {
  readonly session: string;
  readonly inbound: Inbound;
  received: number;
  /** Parcels that came before those that they follow: a connection broke, and was opened anew. */
  readonly early: Map<number, Uint8Array>;
}

/** Bytes of one parcel: small enough to let others pass on the same connection. */
const PARCEL_BYTES: number = 256 << 10;
/** Parcels to an instance that it has not confirmed. */
const MOST_UNDER_WAY = 32;
/** Parcels are confirmed together: after so many of one sender, or after a moment, which spares the sender most wake-ups. */
const CONFIRM_AFTER = 8;
const CONFIRM_AFTER_MS = 10;
/** What may wait for one instance. One that takes nothing for so long is given up, and greeted anew. */
const MOST_WAITING_BYTES: number = 64 << 20;
/** How long an instance may take to answer a greeting or a parcel, ms. The cluster detects dead members sooner. */
const PATIENCE_MS = 60_000;
/** How long an instance is listened to before it is greeted again, ms. */
const LISTEN_MS = 86_400_000;
/** Pause before a live member that was lost is greeted again, ms. */
const GREET_AGAIN_MS = 1000;
/** Lost instances whose last parcel is remembered: one that was only cut off goes on after it. */
const MOST_LOST_SENDERS = 1000;
/** How long a bus that ends waits until the other instances have its last messages, ms. */
const FINISH_MS = 2000;

export class Bus {
  readonly #node: HearsayNode;
  readonly #platform: Platform;
  readonly #name: string;
  readonly #listener: BusListener;
  readonly #run: string = randomUUID();
  readonly #instances = new Map<string, Instance>();
  readonly #senders = new Map<string, Sender>();
  /** Members that are being greeted, or listened to. */
  readonly #greeted = new Map<string, AbortController>();
  /** Ends the answers to greetings. */
  readonly #held = new Set<() => void>();
  /** What confirms the parcels of a sender. */
  readonly #unconfirmed = new Map<string, (() => void)[]>();
  /** By member: settles when it has answered a greeting, or will not. */
  readonly #answered = new Map<string, Promise<void>>();
  readonly #ends: (() => void)[];
  /** Cancel timers. */
  readonly #timers = new Set<() => void>();
  #isClosed = false;
  #hasPublished = false;
  /** Called when a parcel is confirmed, or an instance is lost. */
  #onProgress: (() => void)[] = [];

  /** The node may not have started yet. `name` is that of the bus: instances with the same one hear each other. */
  constructor(
    { node, platform }: Pick<ProgramNode, "node" | "platform">,
    name: string,
    listener: BusListener,
  ) {
    this.#node = node;
    this.#platform = platform;
    this.#name = name;
    this.#listener = listener;
    const gone = ({ member }: { readonly member: { readonly name: string } }): void => {
      this.#lose(member.name);
    };
    this.#ends = [
      node.handle<Greeting, Greeting>(`${name} greeting`, (greeting, request) => {
        return this.#answer(greeting, request);
      }),
      node.handle<Uint8Array>(`${name} parcel`, (parcel, { from }) => {
        const run = this.#receive(parcel, from);
        return this.#confirmation(from).then(() => run);
      }),
      node.on("join", ({ member, isSelf }) => {
        if (isSelf === true) this.#greetAll();
        else void this.#greet(member.name);
      }),
      node.on("fail", gone),
      node.on("leave", gone),
    ];
    this.#greetAll();
  }

  /** Resolves when this node knows its cluster, and all members have said whether they are instances; or after a time. */
  metWithin(ms: number): Promise<void> {
    return this.#within(ms, this.#meetAll());
  }

  /** The other instances. */
  get instances(): Iterable<string> {
    return this.#instances.keys();
  }

  has(instance: string): boolean {
    return this.#instances.has(instance);
  }

  /** To all other instances. */
  publish(message: Uint8Array): void {
    this.#hasPublished = true;
    for (const name of this.#instances.keys()) this.send(name, message);
  }

  /** To one of them; nothing happens if it is gone. */
  send(name: string, message: Uint8Array): void {
    const instance = this.#instances.get(name);
    if (instance === undefined || this.#isClosed) return;
    instance.outbound.push(message);
    if (instance.outbound.bytes > MOST_WAITING_BYTES) return this.#giveUp(name);
    if (instance.isFlushing) return;
    instance.isFlushing = true;
    // What is sent in the same turn goes into the same parcel.
    process.nextTick(() => this.#flush(name, instance));
  }

  /** Closes the bus when the other instances have all messages, or after a time. */
  async finish(): Promise<void> {
    // Frameworks send their last message in this turn.
    await new Promise((resolve) => setImmediate(resolve));
    await this.#within(FINISH_MS, this.#allDelivered());
    this.close();
  }

  close(): void {
    this.#isClosed = true;
    for (const end of this.#ends) end();
    for (const release of this.#held) release();
    for (const cancel of this.#timers) cancel();
    this.#instances.clear();
  }

  async #within(ms: number, work: Promise<void>): Promise<void> {
    let cancel = (): void => {};
    const patience = new Promise<void>((resolve) => {
      cancel = this.#platform.setTimeout(resolve, ms);
    });
    // A node that does not start says so by itself.
    await Promise.race([work.catch(() => {}), patience]);
    cancel();
  }

  async #allDelivered(): Promise<void> {
    // A script can end before it has met the others. Its listener sends them what they have missed.
    if (this.#hasPublished) await this.#meetAll();
    const isBusy = ({ outbound, underWay }: Instance): boolean => outbound.bytes + underWay > 0;
    while ([...this.#instances.values()].some(isBusy)) {
      await new Promise<void>((resolve) => this.#onProgress.push(resolve));
    }
  }

  #progress(): void {
    for (const resolve of this.#onProgress.splice(0)) resolve();
  }

  async #meetAll(): Promise<void> {
    await this.#node.ready();
    this.#greetAll();
    await Promise.all(this.#answered.values());
  }

  #greetAll(): void {
    let members: ReturnType<HearsayNode["members"]> = [];
    try {
      members = this.#node.members();
    } catch {
      // It has not started: the event `join` names the members later.
    }
    for (const { name, state } of members) {
      if (name !== this.#node.name && (state === "alive" || state === "suspect")) {
        void this.#greet(name);
      }
    }
  }

  /**
   * Asks a member whether it is an instance, and goes on to hear that it is: the answer ends when its bus is closed, and breaks off
   * when its process dies.
   */
  async #greet(name: string): Promise<void> {
    if (this.#isClosed || this.#greeted.has(name)) return;
    const controller = new AbortController();
    this.#greeted.set(name, controller);
    let answered = (): void => {};
    this.#answered.set(name, new Promise((resolve) => (answered = resolve)));
    const greeting = { run: this.#run };
    const options = { timeoutMs: LISTEN_MS, signal: controller.signal };
    let isBroken = false;
    let code = "";
    do {
      try {
        const answers = this.#node.streamFrom<Greeting>(
          name,
          `${this.#name} greeting`,
          greeting,
          options,
        );
        for await (const { run } of answers) {
          this.#meet(name, run);
          answered();
        }
        isBroken = false;
      } catch (error) {
        code = codeOf(error);
        // The connection may have broken under a process that lives.
        isBroken = code === "ERR_UNANSWERED" || code === "ERR_TIMEOUT";
      }
    } while (isBroken && !this.#isClosed);
    this.#greeted.delete(name);
    this.#answered.delete(name);
    answered();
    this.#lose(name);
    // A member that has no such bus greets this instance when it opens one.
    if (code !== "ERR_NO_HANDLER" && code !== "ERR_PEER_INCAPABLE") this.#greetLater(name);
  }

  /** Answers a greeting, and holds the answer open as long as this bus is. */
  async *#answer({ run }: Greeting, { from, signal }: ReceivedRequest): AsyncGenerator<Greeting> {
    this.#meet(from, run);
    yield { run: this.#run };
    await new Promise<void>((resolve) => {
      this.#held.add(resolve);
      signal.addEventListener("abort", () => {
        this.#held.delete(resolve);
        resolve();
      });
    });
  }

  #greetLater(name: string): void {
    const cancel = this.#platform.setTimeout(() => {
      this.#timers.delete(cancel);
      if (this.#isAlive(name)) void this.#greet(name);
    }, GREET_AGAIN_MS);
    this.#timers.add(cancel);
  }

  #isAlive(name: string): boolean {
    if (this.#isClosed) return false;
    try {
      const state = this.#node.member(name)?.state;
      return state === "alive" || state === "suspect";
    } catch {
      return false;
    }
  }

  #meet(name: string, run: string): void {
    const known = this.#instances.get(name);
    if (this.#isClosed || known?.run === run) return;
    if (known !== undefined) this.#lose(name);
    const outbound = new Outbound();
    this.#instances.set(name, {
      run,
      session: randomUUID(),
      outbound,
      isFlushing: false,
      underWay: 0,
      sent: 0,
    });
    this.#listener.up(name);
    void this.#greet(name);
  }

  #lose(name: string): void {
    if (!this.#instances.delete(name)) return;
    const lost = [...this.#senders.keys()].filter((from) => from !== name && !this.has(from));
    for (const from of lost.slice(0, -MOST_LOST_SENDERS)) this.#senders.delete(from);
    this.#listener.down(name);
    this.#progress();
  }

  /** An instance that takes no messages begins anew: what waits for it is lost. */
  #giveUp(name: string): void {
    this.#lose(name);
    this.#greeted.get(name)?.abort();
  }

  /** Sends what waits, as far as the instance has answered what was sent before. */
  #flush(name: string, instance: Instance): void {
    instance.isFlushing = false;
    while (instance.outbound.bytes > 0 && instance.underWay < MOST_UNDER_WAY) {
      const parcel = withHeader(
        instance.session,
        ++instance.sent,
        instance.outbound.take(PARCEL_BYTES),
      );
      instance.underWay++;
      void this.#deliver(name, instance, parcel);
    }
  }

  async #deliver(name: string, instance: Instance, parcel: Uint8Array): Promise<void> {
    let run: string | undefined;
    try {
      const options = { timeoutMs: PATIENCE_MS, retry: true };
      run = await this.#node.requestTo<string>(name, `${this.#name} parcel`, parcel, options);
    } catch {
      // The instance is gone, as far as this one can tell.
    }
    instance.underWay--;
    this.#progress();
    if (this.#instances.get(name) !== instance) return;
    if (run === instance.run) this.#flush(name, instance);
    else this.#giveUp(name);
  }

  /** Resolves when the parcels of a sender are to be confirmed. */
  #confirmation(from: string): Promise<void> {
    return new Promise((resolve) => {
      const waiting = this.#unconfirmed.get(from) ?? [];
      if (waiting.push(resolve) === 1) {
        this.#unconfirmed.set(from, waiting);
        this.#platform.setTimeout(() => this.#confirm(from, waiting), CONFIRM_AFTER_MS);
      } else if (waiting.length >= CONFIRM_AFTER) this.#confirm(from, waiting);
    });
  }

  #confirm(from: string, waiting: readonly (() => void)[]): void {
    if (this.#unconfirmed.get(from) !== waiting) return;
    this.#unconfirmed.delete(from);
    for (const resolve of waiting) resolve();
  }

  /** Returns our own run: the sender compares it with the one that it has met. */
  #receive(parcel: Uint8Array, from: string): string {
    const { session, number, bytes } = readHeader(parcel);
    let sender = this.#senders.get(from);
    if (sender?.session !== session) {
      // What came before is lost, as this process did not exist then: the sender must begin anew.
      if (number > MOST_UNDER_WAY) return "";
      sender = { session, inbound: new Inbound(), received: 0, early: new Map() };
      this.#senders.set(from, sender);
    }
    if (number > sender.received) sender.early.set(number, bytes);
    for (;;) {
      const next = sender.early.get(sender.received + 1);
      if (next === undefined) return this.#run;
      sender.early.delete(++sender.received);
      for (const message of sender.inbound.push(next)) this.#listener.message(message, from);
    }
  }
}

function codeOf(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "";
}
