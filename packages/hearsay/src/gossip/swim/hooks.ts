/**
 * Hooks with which an application decides which nodes become members.
 *
 * The state machine calls the hooks synchronously, and their results affect its behaviour. A hook
 * must therefore depend only on its arguments, return quickly, and not throw. If a hook uses the
 * clock or a database, a recording cannot be replayed. A refusal is counted, and the refused node
 * is not informed.
 * @see memberlist's AliveDelegate and MergeDelegate
 * @module
 */
import { formatAddress } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import type { ExchangeFailure } from "./exchange/state-check.ts";
import type { RemoteState } from "./exchange/state-stream.ts";
import { tagsOf } from "./members/member.ts";
import type { MemberView } from "./members/member.ts";
import { channelsIn } from "./tags.ts";
import { NODE_STATE } from "./wire.ts";

/** What a node announces about itself before it is admitted. */
export type Candidate = Pick<
  MemberView,
  "name" | "address" | "incarnation" | "tags" | "meta" | "versions" | "channels"
>;

/** Callbacks that decide which nodes may join. */
export interface MembershipHooks {
  /**
   * Decides whether a node may be a member. It is called before gossip about the node is accepted:
   * when the node joins, changes its tags or address, or refutes a suspicion. If you reject a
   * current member, that member is removed after a while.
   * @default every node is admitted
   */
  readonly admit?: ((candidate: Candidate) => boolean) | undefined;
  /**
   * Decides whether another cluster may merge with this cluster; `false` makes the join fail. It is
   * called with the other cluster's live members when either side joins the other, and with a
   * single unknown node that a non-member reports. It is not called for exchanges between members.
   * @default every merge is admitted
   */
  readonly admitMerge?: ((candidates: readonly Candidate[], from: Address) => boolean) | undefined;
}

export function candidateOf(
  claim: Pick<MemberView, "name" | "incarnation" | "versions"> & {
    readonly meta: Uint8Array | undefined;
  },
  address: Address,
): Candidate {
  const { name, incarnation, versions } = claim;
  const meta = claim.meta ?? new Uint8Array(0);
  const channels = channelsIn(meta);
  return { name, address, incarnation, tags: tagsOf(meta), meta, versions, channels };
}

/** Returns a failure if `admitMerge` rejects the state that was received in a join. */
export function mergeVeto(
  state: RemoteState,
  from: Address,
  { admitMerge }: MembershipHooks,
): ExchangeFailure | undefined {
  if (!state.join || admitMerge === undefined) return undefined;
  const candidates = state.rows.flatMap((row) => {
    const address = formatAddress(row.addr, row.port);
    const isAlive = row.state === NODE_STATE.alive && address !== undefined;
    return isAlive ? [candidateOf(row, address)] : [];
  });
  return admitMerge(candidates, from) ? undefined : { reason: "vetoed" };
}
