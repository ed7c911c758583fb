/**
 * The agreement group formed by the replicas of one map. The group's leader owns all keys of the
 * map.
 *
 * The group has the policy and the tags of the ring "hearsay.maps", and starts with the first
 * update on any replica. With a policy, it starts only on nodes where that ring may act, so a
 * partition causes no split brain. A map with its own policy does not wait for that ring: its group
 * starts when the map is opened.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { NoOwnerReason, Refused } from "../../../cluster/ownership/index.ts";
import { GROUP_PREFIX } from "../protocol/index.ts";
import { UPDATE_REQUESTS } from "../../../cluster/requests/protocol/index.ts";
import type { Group } from "../../agreement/api/group.ts";
import { HaltWatch } from "../../rings/api/halt-watch.ts";
import type { ResolvedRingOptions } from "../../agreement/api/ring-options.ts";
import { ringViewOf } from "../../rings/api/ring-view.ts";
import type { RingView } from "../../rings/api/ring-view.ts";
import type { Rings } from "../../rings/api/rings.ts";
import { shownName } from "../../../gossip/maps/api/map-reports.ts";

export class MapGroup {
  readonly group: Group;
  /** The name of the policy, in the form that update requests carry. */
  readonly rule: string;
  readonly #rings: Rings;
  readonly #name: string;
  /** Whether the group takes its options from the ring "hearsay.maps". */
  readonly #followsRing: boolean;
  readonly #watch: HaltWatch;
  #asked = 0;

  constructor(store: string, options: ResolvedRingOptions, followsRing: boolean, rings: Rings) {
    this.#rings = rings;
    this.#followsRing = followsRing;
    this.#name = JSON.stringify(shownName(store));
    this.rule = String(options.rule);
    this.group = rings.groups.open(GROUP_PREFIX + store, options, followsRing || !this.hasPolicy);
    this.#watch = new HaltWatch(rings.clock, rings.haltMs, (forMs) => this.#report(forMs));
    this.group.watch(() => this.#review());
    if (this.hasPolicy && !this.group.isClosed) rings.others.add(this);
  }

  /** The status of the group, or `undefined` before the first update. */
  get view(): RingView | undefined {
    const { group } = this;
    if (group.state?.isDormant !== false) return undefined;
    return ringViewOf(group, this.#watch.forMs);
  }

  get hasPolicy(): boolean {
    return this.rule !== "all";
  }

  /**
   * Returns the member to which an update should be sent.
   * @param waitMs how long the call may wait
   * @throws HearsayError `ERR_NO_OWNER`, with the reason
   */
  ownerOf(waitMs: number): string {
    const rings = this.#rings;
    const { self } = rings;
    const { group } = this;
    const refusal = this.wake();
    if (refusal !== undefined) throw this.#noOwner(refusal);
    const { state, leader } = group;
    if (leader !== undefined && (leader !== self || !group.isClosed)) return leader;
    if (state?.replicated !== undefined || state?.awaited !== undefined) throw this.#halted(waitMs);
    // A node that may not bootstrap the group asks the other members in turn, until a replica
    // bootstraps it.
    const others = group.isEligible ? [] : rings.followed(UPDATE_REQUESTS).members;
    const other = others[this.#asked++ % others.length];
    if (other !== undefined) return other;
    throw this.#noOwner({ why: "notAgreed", words: group.halt.words });
  }

  /**
   * Starts agreement with the other replicas. If updates are not allowed on this node, returns the
   * reason instead.
   */
  wake(): Refused<NoOwnerReason> | undefined {
    const isGuarded = this.#followsRing && this.hasPolicy && !this.group.isClosed;
    const refusal = isGuarded ? this.#rings.followed(UPDATE_REQUESTS).refusal : undefined;
    if (refusal === undefined) this.group.wake();
    return refusal;
  }

  #review(): void {
    const { group } = this;
    this.#watch.set(this.hasPolicy && group.isHalted);
    if (group.isClosed) this.#rings.others.delete(this);
  }

  /**
   * Returns the error for a call on a halted group. A map with its own policy cannot distinguish a
   * partition from an election, so the error lets the call keep waiting, unless the halt has
   * already lasted longer than the call's timeout.
   */
  #halted(waitMs: number): HearsayError {
    const { why, words, cure, missing } = this.group.halt;
    if (missing.length === 0) return this.#noOwner({ why: "notAgreed", words });
    const mayPass = !this.#followsRing && this.#watch.forMs < waitMs;
    return this.#noOwner({ why: mayPass ? "notAgreed" : why, words: `${words}. ${cure}` });
  }

  #noOwner({ why, words }: Refused<NoOwnerReason>): HearsayError {
    const message = `map ${this.#name} has no leader that this node can use: ${words}`;
    return new HearsayError("ERR_NO_OWNER", message, { received: why });
  }

  #report(forMs: number): void {
    // If the ring "hearsay.maps" is halted too, it reports the halt itself.
    const ring = this.#rings.find(UPDATE_REQUESTS);
    if (this.#followsRing && ring?.group.isHalted !== false) return;
    const { halt } = this.group;
    const { why, words, cure } = halt;
    const since = `have been unavailable on this node for ${Math.round(forMs / 1000)} s`;
    const message = `updates of map ${this.#name} ${since}: ${words}. ${cure}`;
    const error = new HearsayError("ERR_HALTED", message, { received: why });
    this.#rings.host.trouble(error, this.#watch.lasting("maps", this.#name, halt));
  }
}
