/**
 * The current call of `NodeMachine.handle`. It delivers inputs to tenants, and queues any further
 * inputs that the tenants cause.
 *
 *     deliver ──no tenant is running──▶ handled immediately
 *        └──────a tenant is running───▶ queue ──the tenant returns──▶ handled in order
 *
 * No tenant is ever re-entered, and the queue is empty before `handle` returns.
 * @module
 */
import { describeThrown, HearsayError, invariant, NEVER } from "../kernel/index.ts";
import type { DirectoryEffects, DirectoryInput, Instant, PeerId, Rng } from "../kernel/index.ts";
import type { SessionInput, Tenant, TenantInput } from "../kernel/index.ts";
import type { Command, NodeEvent, UpperEffects, UpperTenant } from "../kernel/index.ts";
import type { NodeEffects } from "./host.ts";
import type { NodeObserver } from "./observer.ts";
import type { Drops } from "./stats.ts";

/**
 * The maximum number of inputs that the protocols of a node send each other in one step. More
 * inputs mean that the protocols are in an endless loop: the input is dropped, and a `trouble`
 * event reports a bug.
 */
const MAX_PENDING_INPUTS = 1 << 22;

type Input =
  | TenantInput
  | { readonly type: "event"; readonly event: NodeEvent }
  | { readonly type: "session"; readonly update: SessionInput }
  | { readonly type: "release"; readonly peer: PeerId }
  | { readonly type: "directory"; readonly update: DirectoryInput };

interface Pending {
  readonly tenant: number;
  readonly input: Input;
}

/** A node reuses one instance of this class for all calls. */
export class NodeCall {
  now: Instant = NEVER;
  rng!: Rng;
  host!: NodeEffects;
  /** Set only in a simulation that is traced. @internal */
  observer: NodeObserver | undefined;
  /**
   * The earliest deadline of all tenants. It is cached, because every input reads it and few inputs
   * change it.
   */
  deadline: Instant;
  /** The effects object of each tenant, by tenant index. */
  readonly effects: (DirectoryEffects & UpperEffects)[] = [];
  /**
   * The application-defined tenants. An error in such a tenant is reported with the tenant's name.
   */
  readonly own: readonly Tenant[] | undefined;
  readonly #drops: Drops;
  readonly #tenants: readonly Tenant[];
  readonly #upper: UpperTenant | undefined;
  /** The index of the tenant that implements `releaseMessages`, or -1. */
  readonly #holder: number;
  /** Each tenant's deadline. It only changes while the tenant handles an input. */
  readonly #deadlines: Float64Array;
  readonly #pending: Pending[] = [];
  /** Whether `#pending` has entries. It is cached, because every input checks it. */
  #hasPending = false;
  #draining = false;

  constructor(tenants: readonly Tenant[], drops: Drops, own?: readonly Tenant[]) {
    this.own = own;
    this.#drops = drops;
    this.#tenants = tenants;
    this.#upper = tenants.find((tenant): tenant is UpperTenant => "interestIn" in tenant);
    this.#holder = tenants.findIndex((tenant) => tenant.releaseMessages !== undefined);
    this.#deadlines = Float64Array.from(tenants, ({ deadline }) => deadline);
    this.deadline = this.#earliest();
  }

  /** Whether the application has supplied the tenant with this index. */
  isOwn(tenant: number): boolean {
    return this.own?.includes(this.#tenants[tenant] as Tenant) === true;
  }

  deadlineOf(tenant: number): Instant {
    return this.#deadlines[tenant] as Instant;
  }

  /** Reads the deadlines of restored tenants. */
  restored(): void {
    for (const [i, { deadline }] of this.#tenants.entries()) this.#deadlines[i] = deadline;
    this.deadline = this.#earliest();
  }

  begin(now: Instant, rng: Rng, host: NodeEffects): void {
    invariant(!this.#draining, "a host called the node back from inside an effect");
    this.now = now;
    this.rng = rng;
    this.host = host;
  }

  /** Delivers the input at once, or queues it while a tenant is running. */
  deliver(tenant: number, input: Input): void {
    if (this.#draining) {
      invariant(
        this.#pending.length < MAX_PENDING_INPUTS,
        "tenants signal each other in an endless loop",
      );
      this.#pending.push({ tenant, input });
      this.#hasPending = true;
      return;
    }
    this.#draining = true;
    try {
      this.#handle(tenant, input);
      if (this.#hasPending) this.#drain();
    } finally {
      this.#drained();
    }
  }

  /** Like `deliver`, but for an event of a session. */
  deliverSession(tenant: number, update: SessionInput): void {
    this.deliver(tenant, { type: "session", update });
  }

  /**
   * Called when a tenant has posted a message. Releases the messages that another tenant is
   * delaying for the same peer, because the new message must not overtake them.
   */
  posted(tenant: number, peer: PeerId): void {
    const holder = this.#holder;
    if (holder < 0 || holder === tenant || this.#tenants[holder]?.holdsMessages !== true) return;
    this.deliver(holder, { type: "release", peer });
  }

  /** Delivers an input to `handleDirectory` of all tenants except the sender. */
  deliverDirectory(sender: number, update: DirectoryInput): void {
    for (const [i, tenant] of this.#tenants.entries()) {
      if (i !== sender && tenant.handleDirectory) this.deliver(i, { type: "directory", update });
    }
  }

  deliverCommand(tenant: string, command: Command): void {
    const index = this.#tenants.findIndex(({ name }) => name === tenant);
    this.deliver(index, { type: "command", command });
  }

  /** Delivers an event to the upper tenant, to the host, or to both. */
  notify(event: NodeEvent): void {
    const upper = this.#upper;
    const interest = upper?.interestIn(event);
    if (interest !== "alone") this.host.notify(event);
    if (upper && interest) this.deliver(this.#tenants.indexOf(upper), { type: "event", event });
  }

  /** Queues all inputs that `work` delivers, and handles them when it has returned. */
  batch(work: () => void): void {
    if (this.#draining) return work();
    this.#draining = true;
    try {
      work();
      this.#drain();
    } finally {
      this.#drained();
    }
  }

  #drained(): void {
    if (this.#hasPending) this.#pending.length = 0;
    this.#hasPending = false;
    this.#draining = false;
  }

  /** Handles the queued inputs, including any that are queued during the loop. */
  #drain(): void {
    for (let i = 0; i < this.#pending.length; i++) {
      const { tenant, input } = this.#pending[i] as Pending;
      this.#handle(tenant, input);
    }
  }

  /** Counts a dropped message or a rejected operation under `reason`. */
  drop(reason: string, tenant?: number): void {
    this.observer?.dropped(reason, tenant);
    this.#drops.add(reason);
  }

  #handle(tenant: number, input: Input): void {
    const effects = this.effects[tenant] as DirectoryEffects & UpperEffects;
    const machine = this.#tenants[tenant] as Tenant;
    const { now, rng } = this;
    this.observer?.input(tenant, input);
    try {
      if (input.type === "session") machine.handleSession?.(input.update, now, rng, effects);
      else if (input.type === "directory")
        machine.handleDirectory?.(input.update, now, rng, effects);
      else if (input.type === "event") this.#upper?.handleEvent(input.event, now, effects);
      else if (input.type === "release") machine.releaseMessages?.(input.peer, now, effects);
      else machine.handle(input, now, rng, effects);
    } catch (cause) {
      // A `HearsayError` keeps its code. A `DecodeError`, for example, rejects a stream.
      if (cause instanceof HearsayError || this.own?.includes(machine) !== true) throw cause;
      const message = `the protocol "${machine.name}" threw on the input "${input.type}": ${describeThrown(cause).message}`;
      throw new HearsayError("ERR_HANDLER", message, { cause });
    } finally {
      const { deadline } = machine;
      if (deadline !== this.#deadlines[tenant]) {
        this.#deadlines[tenant] = deadline;
        this.deadline = this.#earliest();
      }
    }
  }

  #earliest(): Instant {
    const deadlines = this.#deadlines;
    let earliest: number = NEVER;
    for (let i = 0; i < deadlines.length; i++) {
      if ((deadlines[i] as number) < earliest) earliest = deadlines[i] as number;
    }
    return earliest as Instant;
  }
}
