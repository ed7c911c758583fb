/**
 * A ring that is open at this node: connects it with the group in which its members agree, and watches for a halt.
 * @module
 */
import type { Halt } from "../../agreement/index.ts";
import { HearsayError } from "../../kernel/index.ts";
import { hasTags } from "../../ownership/index.ts";
import type { Group } from "../agreement/group.ts";
import type { Groups } from "../agreement/groups.ts";
import type { EventBuffer } from "../events/emitter.ts";
import type { Clock } from "../host/clock.ts";
import type { NodeRequests } from "../requests/node-requests.ts";
import { runsOnce } from "../singles/ticks.ts";
import { HaltWatch } from "./halt-watch.ts";
import type { OwnHalt } from "./halts.ts";
import { LeasedViewSource } from "./leased-view-source.ts";
import { GossipViewSource } from "./view-source.ts";
import type { ViewSource, ViewSourcePorts } from "./view-source.ts";
import { Ring } from "./ring.ts";
import type { ResolvedRingOptions } from "./ring-options.ts";
import { ringViewOf } from "./ring-view.ts";
import type { RingView } from "./ring-view.ts";

export interface OpenRingPorts extends ViewSourcePorts {
  readonly clock: Clock;
  readonly groups: Groups;
  /** A halt is reported after this time. */
  readonly haltMs: number;
  isRunning(): boolean;
  isAway(): boolean;
  requests(): NodeRequests | undefined;
  trouble(error: Error): void;
  /** A halt is about to be reported. */
  halted(): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

export interface RingUse {
  /** Under `all`, how long a new owner waits for the earlier one to learn of it. */
  readonly settleMs: number;
  /**
   * Called when the program closes it. `undefined` for the default ring of requests, which has no
   * group.
   */
  readonly closed: (() => void) | undefined;
}

export class OpenRing {
  readonly ring: Ring;
  /** Whether only jobs or locks have opened it. They do not ask for the owners of keys. */
  isImplicit = false;
  users = 0;
  readonly #ports: OpenRingPorts;
  readonly #source: ViewSource;
  readonly #group: Group | undefined;
  readonly #watch: HaltWatch;
  #isWarned = false;
  #isOver = false;

  constructor(name: string, options: ResolvedRingOptions, use: RingUse, ports: OpenRingPorts) {
    const { self, clock, isRunning, onError, buffer } = ports;
    const group = use.closed && ports.groups.open(name, options);
    const isLeased = group !== undefined && options.rule !== "all";
    const source = isLeased
      ? new LeasedViewSource(group, options, ports)
      : new GossipViewSource(options, use.settleMs, ports);
    this.#ports = ports;
    this.#group = group;
    this.#source = source;
    this.#watch = new HaltWatch(clock, ports.haltMs, (forMs) => this.#report(forMs));
    this.ring = new Ring(name, options, {
      self,
      source,
      group,
      isRunning,
      isAway: () => !isLeased && ports.isAway(),
      once: (key, asked) => runsOnce(group as Group, key, asked, ports),
      at: (when, callback) => clock.wake(when, callback),
      close: () => {
        this.#isOver = true;
        this.#watch.set(false);
        group?.close();
        use.closed?.();
      },
      onError,
      buffer,
    });
    group?.watch(() => {
      source.expire();
      this.refresh();
    });
  }

  get view(): RingView {
    return ringViewOf(this.ring.group, this.#halt, this.#watch.forMs);
  }

  /** Once it is reported as a trouble. */
  get lastingHalt(): OwnHalt | undefined {
    const halt = this.#watch.isReported ? this.#halt : undefined;
    return halt && { kind: "ring", name: this.ring.name, ...halt, forMs: this.#watch.forMs };
  }

  expire(): void {
    this.#source.expire();
  }

  /** Informs the watchers of what has changed. */
  refresh(): void {
    if (this.#isOver || !this.#ports.isRunning()) return;
    const { rule } = this.ring.options;
    if (typeof rule === "number" && !this.#isWarned) this.#checkQuorum(rule);
    this.#watch.set(this.#halt !== undefined);
    this.ring.refresh();
  }

  end(error: Error): void {
    this.#isOver = true;
    this.#watch.set(false);
    this.ring.end(error);
  }

  get #halt(): Halt | undefined {
    if (this.#group?.isHalted === true) return this.#group.halt;
    const source = this.#source;
    return source instanceof LeasedViewSource && !this.isImplicit ? source.oldPeerHalt : undefined;
  }

  #report(forMs: number): void {
    const halt = this.#halt;
    if (halt === undefined) return;
    this.#ports.halted();
    const since = `has halted here for ${Math.round(forMs / 1000)} s`;
    const message = `ring ${this.ring.name} ${since}: ${halt.words}. ${halt.cure}`;
    this.#ports.trouble(new HearsayError("ERR_HALTED", message, { received: halt.why }));
  }

  /** Warns if a partition could leave a quorum on both sides: a split brain. */
  #checkQuorum(quorum: number): void {
    const { name, options } = this.ring;
    const { length } = this.#ports.visibleMembers().filter((member) => {
      return (member.state === "alive" || member.state === "suspect") && hasTags(member, options);
    });
    if (length < 2 * quorum) return;
    this.#isWarned = true;
    const least = Math.floor(length / 2) + 1;
    const message =
      `ring ${name} has ${length} members and the quorum ${quorum}: when the network is cut, two sides can have it. ` +
      `Set at least ${least} on all nodes`;
    const details = { option: "policy.quorum", expected: `at least ${least}`, received: quorum };
    this.#ports.trouble(new HearsayError("ERR_OPTION", message, details));
  }
}
