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
import type { Rosters } from "./rosters.ts";

export interface RingContext {
  readonly self: string;
  readonly host: CoordinationHost;
  readonly clock: Clock;
  readonly groups: Groups;
  readonly rowTicks: RowTicks | undefined;
  readonly buffer: EventBuffer;
  readonly joinTime: { readonly isAway: boolean };
  readonly haltMs: number;
  readonly workers: { among(members: readonly MemberView[], ring: string): readonly MemberView[] };
  readonly rosters: Pick<Rosters, "membersOf">;
  /** Notifies the watchers of a ring in a microtask. */
  refreshSoon(ring: { refresh(): void }): void;
  forget(ring: { readonly name: string }): void;
  visibleMembers(): readonly MemberView[];
  reportHalt(message: string, why: string, lasting: Lasting): void;
}

/** The context for components that send requests to other members. */
export interface AskingContext extends RingContext {
  /** Returns the node's requests, or `undefined` with the option `requests: false`. */
  readonly requests: () => NodeRequests | undefined;
}

/** A halt of this node, which therefore needs no member name. */
export type OwnHalt = Omit<ReportedHalt, "member">;
