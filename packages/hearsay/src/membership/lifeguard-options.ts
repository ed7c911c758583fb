/**
 * Options of Lifeguard and of plain SWIM's parts: each part has a switch, because papers and users
 * compare them.
 *
 * With all switches off, it is plain SWIM on memberlist's wire. Nodes with different switches work
 * together, but the node with the shortest timeouts decides when a member is dead.
 * @see docs/protocols/lifeguard.md, switches
 * @module
 */

export interface LifeguardOptions {
  /**
   * Local health: a node that seems to be slow itself probes up to this many times more slowly. 1
   * turns it off. Sensible: 8. @default 8
   */
  readonly awarenessMaxMultiplier: number;
  /**
   * Whether local health scales the probe timeout too, as in the paper, or the interval only, as in
   * memberlist. @default true
   */
  readonly awarenessScalesTimeout: boolean;
  /**
   * Whether relays report a member that does not answer them. A missing report is a sign that this
   * node is slow. @default true
   */
  readonly nacks: boolean;
  /**
   * Whether a suspicion starts with `suspicionMaxTimeoutMult` times its shortest timeout, and
   * shrinks as other members confirm it. Without, it has the shortest timeout. @default true
   */
  readonly confirmations: boolean;
  /** Longest timeout of a suspicion, as a multiple of the shortest. Sensible: 6. @default 6 */
  readonly suspicionMaxTimeoutMult: number;
  /** Whether a ping to a suspect contains the suspicion. @default true */
  readonly buddy: boolean;
  /**
   * Whether a suspect gets the suspicion several times in its last `probeIntervalMs`, and nodes
   * answer old accusations at once. An addition of hearsay. @default true
   */
  readonly lastCall: boolean;
  /** Whether a member that has not answered is also pinged over TCP. @default true */
  readonly tcpPing: boolean;
  /** Whether a node that was itself late gives other members more time. @default true */
  readonly selfDistrust: boolean;
  /**
   * Ms by which a timer may be late before the node counts itself as late: more than a busy process
   * needs, less than the probe timeout. Sensible: half of `probeTimeoutMs`, up to 500. @default 250
   */
  readonly lateWakeUpMs: number;
  /**
   * SWIM's suspicion (§4.2). Without it, a member that does not answer is dead at once. @default
   * true
   */
  readonly suspicion: boolean;
  /**
   * SWIM's dissemination by infection (§4.1). Without it, a node sends its news once to every
   * member. @default true
   */
  readonly piggyback: boolean;
}

/**
 * All of Lifeguard, for a local network. 8 and 6 are memberlist's `AwarenessMaxMultiplier` and
 * `SuspicionMaxTimeoutMult`. `lateWakeUpMs` is our choice: half the probe timeout.
 */
export const LIFEGUARD: LifeguardOptions = {
  awarenessMaxMultiplier: 8,
  awarenessScalesTimeout: true,
  nacks: true,
  confirmations: true,
  suspicionMaxTimeoutMult: 6,
  buddy: true,
  lastCall: true,
  tcpPing: true,
  selfDistrust: true,
  lateWakeUpMs: 250,
  suspicion: true,
  piggyback: true,
};
