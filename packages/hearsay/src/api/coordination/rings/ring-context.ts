/**
 * What all rings of a node share. `Rings` implements it.
 * @module
 */
import type { MemberView } from "../../../protocols/membership/swim/index.ts";
import type { Groups } from "../agreement/groups.ts";
import type { EventBuffer } from "../../events/emitter.ts";
import type { Clock } from "../../host/clock.ts";
import type { RowTicks } from "../agreement/row-ticks.ts";
import type { NodeRequests } from "../../requests/node-requests.ts";
import type { SubsystemHost } from "../../runtime/subsystem-host.ts";
import type { ReportedHalt } from "../../../protocols/membership/diagnosis/index.ts";

export interface RingContext {
  readonly self: string;
  readonly host: SubsystemHost;
  readonly clock: Clock;
  readonly groups: Groups;
  readonly rowTicks: RowTicks | undefined;
  readonly buffer: EventBuffer;
  readonly joinTime: { readonly isAway: boolean };
  readonly haltMs: number;
  forget(ring: { readonly name: string }): void;
  visibleMembers(): readonly MemberView[];
  reportHalt(message: string, why: string): void;
}

/** For the parts of rings that send requests to other members. */
export interface AskingContext extends RingContext {
  /** `undefined` with the option `requests: false`. */
  readonly requests: () => NodeRequests | undefined;
}

/** A halt, without the member that has it. */
export type OwnHalt = Omit<ReportedHalt, "member">;
