/**
 * The rings that durable maps had before they were durable. Such a ring is found in this node's
 * vote files, or is still run by replicas without the option `durable`.
 * @see coordination/database/protocol/old-votes.ts
 * @module
 */
import { CONVERGENCE_MS, LazyMap } from "../../../core/kernel/index.ts";
import { storedRingOf } from "../../agreement/protocol/index.ts";
import { GROUP_PREFIX } from "../../updates/protocol/index.ts";
import type { VoterFile } from "../../agreement/api/voter-file.ts";
import { noop } from "../../../runtime/noop.ts";
import { resolveRingOptions } from "../../agreement/api/ring-options.ts";
import type { ResolvedRingOptions } from "../../agreement/api/ring-options.ts";
import type { RingPolicy } from "../../../runtime/options/policy-option.ts";
import type { MapUpdates } from "../../updates/api/map-updates.ts";
import type { UpdatingNode } from "../../updates/api/own-updates.ts";

interface OldRing {
  readonly file: VoterFile | undefined;
  /** The policy with which the program has opened the durable map. */
  readonly given: ResolvedRingOptions | undefined;
  /** The policy of the ring. */
  rule: string;
  isResumed: boolean;
  isConfirming: boolean;
}

export class OldRings {
  readonly #node: UpdatingNode;
  readonly #updates: MapUpdates;
  readonly #rings = new LazyMap<string, OldRing>();

  constructor(node: UpdatingNode, updates: MapUpdates) {
    this.#node = node;
    this.#updates = updates;
  }

  /**
   * Resolves with the bootstrap time of the map's ring, if this node has stored a replicated state
   * of that ring. Waits while the disk is unreadable.
   */
  async find(store: string, given: ResolvedRingOptions | undefined): Promise<number | undefined> {
    const file = this.#node.rings.groups.storedVotes(GROUP_PREFIX + store);
    if (file === undefined) return undefined;
    const ring = { file, given, rule: "", isResumed: false, isConfirming: false };
    this.#rings.set(store, ring);
    const bytes = await file.readPatiently();
    const stored = bytes && storedRingOf(GROUP_PREFIX + store, bytes);
    ring.rule = stored?.rule ?? "";
    return stored?.foundedMs;
  }

  /** Whether other replicas run a ring with a policy in which this node can vote. */
  findRunning(store: string, given: ResolvedRingOptions | undefined): boolean {
    if (this.#rings.get(store)?.isResumed === true) return false;
    const rule = this.#node.rings.groups.announcedRule(GROUP_PREFIX + store) ?? "all";
    if (rule === "all" || (rule === "arbiter" && given?.rule !== rule)) return false;
    const file = this.#rings.get(store)?.file;
    this.#rings.set(store, { file, given, rule, isResumed: false, isConfirming: false });
    return true;
  }

  /**
   * Whether this node's vote file may have updates that its snapshot lacks, and no running ring has
   * confirmed them.
   */
  hasUnclaimedVotes(store: string): boolean {
    const { groups } = this.#node.rings;
    const ring = GROUP_PREFIX + store;
    return groups.hasCrashedLedger(ring) && groups.announcedRule(ring) === undefined;
  }

  /**
   * Joins the old ring. If this node is the ring's leader, calls `confirmed` once the plain store
   * has all committed updates.
   */
  resume(store: string, confirmed: (() => void) | undefined): void {
    const ring = this.#rings.get(store);
    if (ring === undefined) return;
    const { given, rule } = ring;
    if (!ring.isResumed) {
      ring.isResumed = true;
      const policy = (Number(rule) > 0 ? { quorum: Number(rule) } : rule) as RingPolicy;
      const isSame = String(given?.rule) === rule;
      this.#updates.opened(store, isSame ? given : resolveRingOptions({ policy }));
    }
    if (confirmed === undefined || ring.isConfirming || !this.#updates.isLeader(store)) return;
    ring.isConfirming = true;
    // Errors are ignored, because the state machine asks again after a failure.
    void this.#updates
      .of(store)
      .read("", { timeoutMs: CONVERGENCE_MS, signal: undefined, ttlMs: undefined })
      .then(() => {
        if (this.#rings.get(store) === ring && this.#updates.isLeader(store)) confirmed();
      }, noop)
      .finally(() => (ring.isConfirming = false));
  }

  /** Leaves the ring, and deletes its replicated state if the database has imported its updates. */
  end(store: string, isImported: boolean): void {
    const ring = this.#rings.get(store);
    this.#rings.delete(store);
    if (ring === undefined) return;
    if (isImported)
      this.#node.rings.groups.command({ type: "discard", ring: GROUP_PREFIX + store });
    if (isImported && !ring.isResumed) ring.file?.delete();
    ring.file?.end();
    if (ring.isResumed) this.#updates.closed(store);
  }
}
