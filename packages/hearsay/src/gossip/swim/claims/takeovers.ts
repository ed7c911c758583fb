/**
 * Verifies a _takeover_: a claim that a known member has a new address and a higher incarnation.
 *
 *     claim ──▶ an inquiry at the old address ──answered──▶ a conflict: two nodes have one name
 *                                             └─otherwise─▶ the member has moved
 *
 * A process that returns at another address is an ordinary restart. Waiting until its old entry is
 * dead and forgotten would keep it out of the cluster for minutes. But a second process with the
 * same name must not replace a process that is still running. If the old address refuses
 * connections, the inquiry takes three round trips, so a restart on a new port takes milliseconds.
 *
 * For this node's own name, the claimed address is pinged. If this node's clock was set back while
 * it was down, other members report its old address with a higher incarnation.
 * @see docs/protocols/healing.md, moves and conflicts
 * @module
 */
import { LazyMap, Throttle } from "../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { Inquiries } from "../probing/inquiries.ts";
import type { ClaimSource } from "../reasons.ts";
import type { Alive } from "../wire.ts";

export type TakeoversConfig = Pick<MembershipConfig, "probeTimeoutMs" | "probeIntervalMs">;

/**
 * The number of pings to the old address. More pings make a wrongly accepted move rarer, but each
 * ping delays a restart by a probe timeout.
 */
const PINGS = 3;
/**
 * The number of members whose claimed new address is verified at the same time. Further members
 * wait for their next claim (`takeoverWaits`). The limit bounds the pings that forged claims can
 * cause.
 */
const MAX_TAKEOVERS = 64;
/**
 * The number of probe intervals between two verifications of the same claim, because gossip repeats
 * a claim for a few intervals.
 */
const QUIET_INTERVALS = 5;

export interface Takeover {
  readonly claim: Alive;
  /** The address in the claim. */
  readonly claimed: Address;
  /** The address that is pinged. */
  readonly asked: Address;
  readonly source: ClaimSource;
}

export class Takeovers {
  readonly #config: TakeoversConfig;
  readonly #inquiries: Inquiries;
  private readonly byName = new LazyMap<string, Takeover>();
  private readonly begun: Throttle;

  /** `verified` learns whether a node with the claimed name has answered at the pinged address. */
  constructor(
    config: TakeoversConfig,
    inquiries: Inquiries,
    verified: (takeover: Takeover, isAnswered: boolean) => void,
  ) {
    this.#config = config;
    this.#inquiries = inquiries;
    this.begun = new Throttle(QUIET_INTERVALS * config.probeIntervalMs, MAX_TAKEOVERS);
    inquiries.listen("takeovers", (name, finding) => {
      const takeover = this.byName.get(name) as Takeover;
      this.byName.delete(name);
      verified(takeover, finding === "answered");
    });
  }

  /**
   * Starts a verification, unless this name is already being verified. Returns false if the claim
   * has to wait, because it was verified recently or because too many claims were verified
   * recently.
   */
  verify(takeover: Takeover, now: Instant): boolean {
    const { claim, claimed, asked: address } = takeover;
    const name = claim.node;
    if (this.byName.has(name)) return true;
    if (!this.begun.passes(`${name} ${claimed}`, now)) return false;
    this.byName.set(name, takeover);
    // This node's own name needs no dial, because stale gossip about it delays nothing.
    const dials = address === claimed ? 0 : 1;
    const pauseMs = this.#config.probeTimeoutMs;
    this.#inquiries.start({ inquirer: "takeovers", name, address, pings: PINGS, dials, pauseMs });
    return true;
  }

  /** The claim about this name that is being verified, if any. */
  claimOf(name: string): Alive | undefined {
    return this.byName.get(name)?.claim;
  }
}
