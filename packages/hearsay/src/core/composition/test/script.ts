/**
 * The clock and the log of a machine that a test drives. For a protocol, use the subclass
 * `Scripted`; this class alone suits a part that is not a tenant.
 *
 * A step is one call by the test, with all timeouts and reactions that the call causes. The
 * queries of `Outputs` exist for three lists of effects:
 *
 *     node.sent("ack")           the latest step
 *     node.log.sent("ack")       what `take` and `clear` have not removed yet
 *     node.history.sent("ack")   everything since the start
 */
import { Sfc32 } from "../../kernel/index.ts";
import type { Instant, Message, NodeEvent, Rng } from "../../kernel/index.ts";
import { Outputs, withHidden } from "./outputs.ts";
import type { Output, Sent } from "./outputs.ts";

export abstract class Script<
  Machine extends { readonly deadline: Instant },
  M extends Message = Message,
  E extends NodeEvent = NodeEvent,
  Name = string,
> extends Outputs<M, E, Name> {
  machine!: Machine;
  rng: Rng = new Sfc32(1);
  readonly log = new Outputs<M, E, Name>();
  readonly history = new Outputs<M, E, Name>();
  /** Replace it to share the time with other parts of a test. */
  protected clock = { now: 0 };
  /** Raise it for a machine that splits work with timers that are due at once. */
  protected maxWakeUpsAtOnce = 1;
  readonly #reactions: (() => unknown)[] = [];
  #depth = 0;

  /** Wakes the machine, whether or not a timer is due. */
  abstract timeout(): unknown;

  get now(): Instant {
    return this.clock.now as Instant;
  }

  set now(ms: number) {
    this.clock.now = ms;
  }

  /** Lets time pass, and wakes the machine at each deadline. */
  run(ms: number): this {
    return this.runUntil(this.now + ms);
  }

  runUntil(end: number): this {
    return this.step(() => {
      this.#react();
      for (let wakeUps = 0; this.machine.deadline <= end;) {
        this.now = Math.max(this.now, this.machine.deadline);
        this.timeout();
        wakeUps = this.machine.deadline <= this.now ? wakeUps + 1 : 0;
        if (wakeUps >= this.maxWakeUpsAtOnce) throw new Error("a timer is still due");
        this.#react();
      }
      this.now = end;
    });
  }

  /** Lets time pass while the process is blocked, so that no timer fires. */
  pause(ms: number): this {
    this.now += ms;
    return this;
  }

  /** Wakes the machine once, at this time, however early or late that is. */
  wakeAt(ms: number): this {
    this.now = ms;
    return this.step(() => this.timeout());
  }

  /** Empties the log, and returns its lines that match. */
  take(pattern = /./): string[] {
    return new Outputs(this.log.effects.splice(0)).lines.filter((line) => pattern.test(line));
  }

  /** Removes only the messages, events and other effects of these types from the log. */
  takeOnly(...kinds: string[]): Outputs<M, E, Name> {
    return this.takeWhere(({ kind }) => kinds.includes(kind));
  }

  /** Like `takeOnly`, but returns the messages and events themselves. */
  takeValues(...kinds: string[]): { readonly type: string }[] {
    return this.takeOnly(...kinds).effects.map((effect) => {
      if ("message" in effect) return Object.assign({ to: effect.to }, effect.message);
      return "event" in effect ? effect.event : "input" in effect ? effect.input : effect;
    });
  }

  /** Removes the messages of one type from the log: those to one peer, or all of them. */
  takeSent<T extends M["type"]>(type: T, to?: Name): Sent<M, T, Name>[] {
    return this.takeWhere((one) => one.kind === type && one.to === (to ?? one.to)).sent(type);
  }

  takeWhere(matches: (output: Output<M, Name>) => boolean): Outputs<M, E, Name> {
    const taken = this.log.effects.filter(matches);
    this.log.effects = this.log.effects.filter((output) => !matches(output));
    return new Outputs(taken);
  }

  /** The times of the log's effects that have this type or this line. */
  timesOf(what: string): number[] {
    return this.log.effects.flatMap(({ kind, line, at }) =>
      kind === what || line === what ? at : [],
    );
  }

  clear(): this {
    this.log.effects = [];
    return this;
  }

  /** Makes one step of several calls. */
  step(work: () => unknown): this {
    if (this.#depth++ === 0) this.effects = [];
    try {
      work();
      if (this.#depth === 1) this.finishStep();
    } finally {
      this.#depth--;
    }
    return this;
  }

  protected finishStep(): void {
    this.#react();
  }

  /** Queues a reaction of a scripted peer, which runs within the step and before the next timer. */
  protected react(reaction: () => unknown): void {
    this.#reactions.push(reaction);
  }

  /** Adds a line to the log. */
  protected note(line: string): void {
    this.append(withHidden({ type: "note" }, { at: this.now, line, kind: "note" }) as never);
  }

  protected append(output: Output<M, Name>): void {
    for (const { effects } of [this, this.log, this.history]) effects.push(output);
  }

  #react(): void {
    while (this.#reactions.length > 0) this.#reactions.shift()!();
  }
}
