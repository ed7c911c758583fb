/**
 * What a host needs of its world; the same for all hosts.
 * @module
 */
import type { NodeInput, PeerTable } from "../../composition/index.ts";
import type { NodeEvent } from "../../kernel/index.ts";
import type { FirstNodeCounts } from "./node-counts.ts";
import type { NodeEnvelopes } from "./node-spec.ts";
import type { VirtualTcp } from "../network/tcp.ts";
import type { Timeline } from "../time/timeline.ts";
import type { Trace } from "./trace.ts";
import type { VirtualUdp } from "../network/udp.ts";
import type { WorldSend } from "./world-options.ts";

export interface HostSurroundings {
  readonly timeline: Timeline;
  readonly udp: VirtualUdp;
  readonly tcp: VirtualTcp;
  readonly nodeCounts: FirstNodeCounts;
  /** The envelopes of a node; called once for each. */
  envelopes(node: string): NodeEnvelopes;
  /** The peer table for a run that starts now. */
  peers(): PeerTable;
  /** Wall-clock ms of the world since 1970. */
  epochMs(): number;
  /** Writes a trace, if the world has one. */
  readonly trace: Trace | undefined;
  /** Whether each run has a peer table of its own. */
  readonly ownPeers: boolean;
  /** Called when the machine has handled an input. */
  stepped(node: string, input: NodeInput["type"]): void;
  /** Called when the machine sends a packet or dials, if the world has an observer. */
  readonly sent: ((sent: WorldSend) => void) | undefined;
  /** Called when a tenant reports an event. */
  record(node: string, event: NodeEvent): void;
}
