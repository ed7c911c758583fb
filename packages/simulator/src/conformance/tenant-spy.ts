/**
 * Wraps the tenant under test. The spy forwards inputs and effects, and records violations of the
 * contract.
 *
 *     node ── input ──▶ spy ── input ──▶ tenant
 *      ▲                │ ▲                │
 *      └─── effects ────┘ └─── effects ────┘
 *
 * Effects have no return values, so the spy can collect the effects of an input and forward them
 * after the tenant has returned.
 * @module
 */
import {
  NEVER,
  NO_PEER,
  RecordedEffects,
  restoreState,
  saveState,
} from "../../../hearsay/src/core/kernel/index.ts";
import type {
  ExchangeId,
  ExchangeInput,
  Instant,
  Peers,
  Rng,
  Saved,
  SessionEffects,
  SessionInput,
  Tenant,
  TenantInput,
  TenantWire,
} from "../../../hearsay/src/core/kernel/index.ts";
import { writePlain } from "../../../hearsay/src/core/recording/index.ts";
import { Diagnosis, messageOf } from "./diagnosis.ts";
import { freeze } from "./plain-values.ts";
import { EffectsCheck, perform } from "./tenant-effects.ts";
import { StreamTurns } from "./tenant-streams.ts";
import type { TenantTrial } from "./tenant-trial.ts";

/**
 * A timeout that arrives this long after its deadline counts as late, which means that the node was
 * paused. The value is a quarter of the pause in the scenario.
 */
const LATE_MS = 1000;
/**
 * After this many timeouts at the same instant, the deadline counts as stuck, as in the simulator's
 * `DeadlineTimer`.
 */
const MAX_TIMEOUTS_AT_ONCE = 1000;
/**
 * A deadline above this value must come from the wall clock. It is September 2001 as a Unix time,
 * but over 30 years on a node's clock.
 */
const WALL_CLOCK_MS = 1e12;
/** The value with which received bytes are overwritten. */
const POISON = 0xa5;

export const STUCK_DEADLINE = "`deadline` stays in the past, so the node is never idle";

export class TenantSpy implements Tenant {
  readonly name: string;
  readonly #tenant: Tenant;
  readonly #node: string;
  readonly #trial: TenantTrial;
  private readonly check: EffectsCheck;
  /** The streams into which the trial has injected a failure. */
  private readonly broken = new Set<ExchangeId>();
  private readonly turns = new StreamTurns();
  #timeoutsAtOnce = 0;

  constructor(tenant: Tenant, node: string, peers: Peers, trial: TenantTrial) {
    this.name = tenant.name;
    this.#tenant = tenant;
    this.#node = node;
    this.#trial = trial;
    this.check = new EffectsCheck(tenant.wire, peers, trial);
  }

  get wire(): TenantWire {
    return this.#tenant.wire;
  }

  get deadline(): Instant {
    return this.#tenant.deadline;
  }

  /** The tenant's state, as text. */
  get state(): string {
    return writePlain(this.#tenant.save?.());
  }

  handle(input: TenantInput, now: Instant, rng: Rng, effects: SessionEffects): void {
    if ("exchange" in input) this.#onStream(input, now, rng, effects);
    else this.#pass(input, now, rng, effects);
    const { earlyTimeouts } = this.#trial.options;
    if (now < this.deadline && this.#trial.happens(earlyTimeouts)) this.#timeoutEarly(now);
  }

  handleSession(input: SessionInput, now: Instant, rng: Rng, effects: SessionEffects): void {
    const asked = new RecordedEffects();
    this.#tenant.handleSession?.(input, now, rng, asked);
    for (const effect of asked.take()) {
      if (!this.check.check(effect, false)) continue;
      this.#trial.log.push(`${now} ms, ${this.#node}, ${input.type}: ${writePlain(effect)}`);
      perform(effect, effects);
    }
  }

  /**
   * Saves the tenant with its own method, because that method is under test and the tenant may be
   * an object literal.
   */
  save(): Saved {
    return [needed(this.#tenant, "save").call(this.#tenant), saveState(this)];
  }

  restore(saved: Saved): void {
    const [tenant, own] = saved as [Saved, Saved];
    needed(this.#tenant, "restore").call(this.#tenant, tenant);
    restoreState(this, own);
  }

  /**
   * Forwards a stream input to the tenant, or sometimes replaces the input with a failure of the
   * stream.
   */
  #onStream(input: ExchangeInput, now: Instant, rng: Rng, effects: SessionEffects): void {
    const { exchange, type } = input;
    if (this.broken.has(exchange)) return;
    const mayFail = type !== "accepted" && type !== "failed";
    if (mayFail && this.#trial.happens(this.#trial.options.failures)) {
      this.broken.add(exchange);
      effects.abort(exchange);
      return this.#pass({ type: "failed", exchange, reason: "reset" }, now, rng, effects);
    }
    if (type === "failed" && input.reason === "timedOut" && this.turns.isDue(exchange)) {
      const what = `stream ${exchange} was neither finished nor aborted, and has timed out`;
      this.#trial.breach("exchanges", what);
    }
    this.turns.input(input);
    this.#pass(input, now, rng, effects);
  }

  #pass(input: TenantInput, now: Instant, rng: Rng, effects: SessionEffects): void {
    const { log } = this.#trial;
    const due = this.deadline;
    const asked = new RecordedEffects();
    this.#lend(input, (lent) => {
      this.#call(lent, now, rng, asked);
      const isTimeout = input.type === "timeout";
      if (isTimeout) this.#checkDeadline(due, now);
      else this.#timeoutsAtOnce = 0;
      for (const effect of asked.take()) {
        if (!this.check.check(effect, isTimeout && now - due >= LATE_MS)) continue;
        if ("message" in effect) {
          this.#trial.answer(effect.message, input.type === "message" ? input.message : undefined);
        }
        this.turns.effect(effect);
        log.push(`${now} ms, ${this.#node}, ${input.type}: ${writePlain(effect)}`);
        perform(effect, effects);
      }
    });
  }

  #call(input: TenantInput, now: Instant, rng: Rng, effects: SessionEffects): void {
    let result: unknown;
    try {
      result = this.#tenant.handle(input, now, rng, effects);
    } catch (error) {
      const isUnknownPeer = input.type === "message" && input.peer === NO_PEER;
      const sender = isUnknownPeer ? ", whose `peer` is `NO_PEER`" : "";
      const what = `handle threw on the input "${input.type}"${sender}: ${messageOf(error)}`;
      throw new Error(what, { cause: error });
    }
    if (result instanceof Promise) {
      throw new Diagnosis("handle returned a promise", "`handle` is async; wait with `deadline`");
    }
    const { deadline } = this;
    if (deadline === NEVER || deadline < WALL_CLOCK_MS) return;
    throw new Diagnosis(
      `the deadline is ${deadline} at ${now} ms, so no timeout will arrive`,
      "`deadline` is unset or comes from `Date.now()`; use `later(now, ms)` or `NEVER`",
    );
  }

  /**
   * Passes an input to `use`. The tenant may use received bytes only while it handles them, so the
   * spy can overwrite them afterwards.
   */
  #lend(input: TenantInput, use: (lent: TenantInput) => void): void {
    const { freezes, poisons } = this.#trial.options;
    if (input.type === "message" && freezes === true) freeze(input.message);
    if (input.type !== "chunk") return use(input);
    const bytes = input.bytes.slice();
    use({ type: "chunk", exchange: input.exchange, bytes });
    if (poisons === true) bytes.fill(POISON);
  }

  #timeoutEarly(now: Instant): void {
    const breach = (what: string): void => {
      this.#trial.breach("earlyTimeout", `a timeout before the deadline ${what}`);
    };
    const before = this.#snapshot();
    const asked = new RecordedEffects();
    const rng: Rng = {
      below: () => (breach("draws random numbers"), 0),
      unit: () => (breach("draws random numbers"), 0),
      fork: () => (breach("draws random numbers"), rng),
    };
    this.#tenant.handle({ type: "timeout" }, now, rng, asked);
    const [first] = asked.take();
    if (first !== undefined) breach(`causes ${writePlain(first)}`);
    const after = this.#snapshot();
    if (after !== before) breach(`changes the tenant from\n  ${before}\nto\n  ${after}`);
  }

  #snapshot(): string {
    return `${this.deadline} ${this.state}`;
  }

  #checkDeadline(due: Instant, now: Instant): void {
    const isStuck = now >= due && !(this.deadline > now);
    this.#timeoutsAtOnce = isStuck ? this.#timeoutsAtOnce + 1 : 0;
    if (this.#timeoutsAtOnce < MAX_TIMEOUTS_AT_ONCE) return;
    const what = `after ${MAX_TIMEOUTS_AT_ONCE} timeouts at ${now} ms the deadline is ${this.deadline}`;
    this.#trial.breach("deadline", what);
    throw new Diagnosis(what, STUCK_DEADLINE);
  }
}

function needed<Method extends "save" | "restore">(
  tenant: Tenant,
  method: Method,
): NonNullable<Tenant[Method]> {
  const found = tenant[method];
  if (found === undefined) {
    throw new Diagnosis(
      `${tenant.name} has no method ${method}: add it, or pass \`isSavable: false\``,
    );
  }
  return found;
}
