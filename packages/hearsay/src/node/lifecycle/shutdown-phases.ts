/**
 * The phases of `close`, `leave` and `stop`. Phases run in order. The steps of a phase run
 * concurrently, and the phase ends when each step has finished or timed out. After the last phase,
 * or after an error, `close` and `stop` close the sockets.
 * @see docs/production.md#shutdown
 * @module
 */
import { RESPONSE_MS, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Cutoff } from "./deadline.ts";
import type { ShutdownMethod } from "./shutdown-run.ts";
import type { ShutdownSteps, StepName } from "./shutdown-steps.ts";

/** A timeout in milliseconds from the start of a step. */
type Timeout = number | ((steps: ShutdownSteps) => number);

/**
 * A step and its timeouts. `close`, `leave` and `stop` each run the step only if the row has a
 * timeout for that method.
 */
interface Row extends Readonly<Partial<Record<ShutdownMethod, Timeout>>> {
  readonly step: StepName;
}

interface Phase {
  /** The cutoff of the phase. It applies to all three methods, once `close` has been called. */
  readonly until: Cutoff;
  readonly rows: readonly Row[];
  /** Whether the phase also runs on a node that has not started. */
  readonly runsUnstarted?: true;
  /**
   * Whether each step reads all members. In a large cluster, `leave` then yields to the event loop
   * before each step.
   */
  readonly readsAllMembers?: true;
}

/**
 * A step with this timeout is limited only by the cutoff, or by a timeout of the work itself, such
 * as `stopWithinMs`.
 */
const UNLIMITED = Infinity;

/**
 * A voter that exits without leaving its ring can cost the other members their quorum, so the node
 * waits until the cutoff if the ring is working.
 */
const leavingRings: Timeout = ({ hasLease }) => (hasLease ? UNLIMITED : RESPONSE_MS);
/**
 * A node without a lease gets only the time that `leaveRings` has not used, so that it does not
 * wait twice.
 */
const afterRings: Timeout = ({ leftWithoutLeaseMs }) => leftWithoutLeaseMs ?? RESPONSE_MS;
const writes: Timeout = ({ joinMs }) => joinMs + RESPONSE_MS;
/** This timeout is short, because nodes that stop without leaving often stop at the same time. */
const lastWrites: Timeout = ({ joinMs }) => joinMs + ROUND_TRIP_MS;

export const SHUTDOWN_PHASES: readonly Phase[] = [
  {
    until: "work",
    runsUnstarted: true,
    rows: [
      { step: "preventStart", stop: UNLIMITED },
      { step: "endHandlers", close: UNLIMITED },
      { step: "findSuccessor", close: UNLIMITED, leave: UNLIMITED },
      { step: "endJobs", close: UNLIMITED, leave: UNLIMITED, stop: UNLIMITED },
      { step: "runHooks", close: UNLIMITED, stop: 2000 },
      // Earlier writes must not wait for a stuck job, because the platform may kill the process
      // sooner.
      { step: "flushEarlierWrites", close: UNLIMITED },
    ],
  },
  {
    until: "flush",
    rows: [
      { step: "flushPublications", close: UNLIMITED },
      { step: "flushSessions", close: UNLIMITED },
      { step: "flushChannels", close: UNLIMITED },
      { step: "handOverMaps", close: UNLIMITED },
    ],
  },
  { until: "flush", rows: [{ step: "copyMapsAgain", close: UNLIMITED }] },
  // Finish a join in flight, so that a seed that learns of this node also learns of its leave.
  { until: "flush", rows: [{ step: "awaitJoin", close: ROUND_TRIP_MS }] },
  // From this phase until the leave is announced, requests for this node's keys have to wait, so
  // these phases are short.
  {
    until: "laterWork",
    rows: [
      { step: "giveUpKeys", close: UNLIMITED, leave: UNLIMITED },
      { step: "awaitHandlers", close: RESPONSE_MS },
    ],
  },
  {
    until: "rings",
    readsAllMembers: true,
    rows: [
      { step: "leaveRings", close: leavingRings, leave: RESPONSE_MS },
      { step: "flushPublications", close: RESPONSE_MS, leave: RESPONSE_MS },
      { step: "flushSessions", close: RESPONSE_MS },
      { step: "flushChannels", close: RESPONSE_MS },
      { step: "flushWrites", close: RESPONSE_MS },
      { step: "flushWritesWhileSending", leave: writes },
    ],
  },
  // Flush again, because map updates can still commit until the node has left their rings.
  { until: "rings", rows: [{ step: "flushWrites", close: afterRings, leave: RESPONSE_MS }] },
  { until: "rings", rows: [{ step: "copyMapsAgain", leave: RESPONSE_MS }] },
  { until: "intent", rows: [{ step: "announceIntent", close: UNLIMITED, leave: UNLIMITED }] },
  { until: "leave", rows: [{ step: "announceLeave", close: UNLIMITED, leave: UNLIMITED }] },
  {
    until: "leave",
    rows: [
      { step: "reportMissedSuccessors", close: UNLIMITED, leave: UNLIMITED },
      { step: "reportUnconfirmed", leave: UNLIMITED },
      { step: "sendLastResponses", close: UNLIMITED, leave: 10_000 },
    ],
  },
  {
    until: "lastMessages",
    rows: [
      { step: "leaveRings", stop: RESPONSE_MS },
      { step: "flushPublications", close: RESPONSE_MS, stop: RESPONSE_MS },
      { step: "closeChannels", close: RESPONSE_MS, stop: RESPONSE_MS },
      { step: "flushSessions", close: RESPONSE_MS },
    ],
  },
  { until: "lastWrites", rows: [{ step: "flushLastWrites", close: lastWrites, stop: lastWrites }] },
  {
    until: "snapshots",
    rows: [
      { step: "reportUnconfirmed", close: UNLIMITED, stop: UNLIMITED },
      { step: "preventStart", close: UNLIMITED, stop: UNLIMITED },
      // A node that was ready has already withdrawn, in a hook.
      { step: "withdrawFromDiscovery", close: UNLIMITED, stop: UNLIMITED },
      { step: "saveSnapshots", close: UNLIMITED, stop: UNLIMITED },
    ],
  },
];
