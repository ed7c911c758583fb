/**
 * The services that all rings of a node share. `Rings` implements this interface.
 * @module
 */
import type { MemberView } from "../../../gossip/swim/index.ts";
import type { Groups } from "../../agreement/api/groups.ts";
import type { EventBuffer } from "../../../runtime/events/emitter.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import type { RowTicks } from "../../agreement/api/row-ticks.ts";
import type { NodeRequests } from "../../../cluster/requests/api/node-requests.ts";
import type { ReportedHalt } from "../../../cluster/diagnosis/api/index.ts";
import type { CoordinationHost } from "../../agreement/api/coordination-host.ts";
import type { Lasting } from "../../../runtime/events/lasting-troubles.ts";

export interface RingContext {
  readonly self: string;
  readonly host: CoordinationHost;
  readonly clock: Clock;
  readonly groups: Groups;
  readonly rowTicks: RowTicks | undefined;
  readonly buffer: EventBuffer;
  readonly joinTime: { readonly isAway: boolean };
  readonly haltMs: number;
  readonly idleOwners: { noteUse(ring: UsedRing, use: keyof RingUse): void };
  forget(ring: { readonly name: string }): void;
  visibleMembers(): readonly MemberView[];
  reportHalt(message: string, why: string, lasting: Lasting): void;
}

/** How a ring has been used since it was opened. */
export interface RingUse {
  /** The program has called `isMine`. */
  asksIsMine: boolean;
  /** The program, or a request, has called `owner` or `owners`. */
  namesOwners: boolean;
  /** The handler with the ring's name has received a request for a key. */
  servesKeys: boolean;
  /** An idle owner has been reported. */
  isReported: boolean;
}

/** The part of a `Ring` that the check for idle owners needs. */
export interface UsedRing {
  readonly name: string;
  readonly options: { readonly isStrict: boolean };
  readonly members: readonly string[];
  readonly use: RingUse;
}

/** The context for components that send requests to other members. */
export interface AskingContext extends RingContext {
  /** Returns the node's requests, or `undefined` with the option `requests: false`. */
  readonly requests: () => NodeRequests | undefined;
}

/** A halt of this node, which therefore needs no member name. */
export type OwnHalt = Omit<ReportedHalt, "member">;
