/**
 * Hooks with which an application decides which nodes become members.
 *
 * The machine calls them synchronously, and their answers are part of its behaviour: an answer must
 * depend on the arguments alone, be quick, and not throw. With a hook that uses the clock or a
 * database, a recording cannot be replayed. A refusal is counted, and the refused node is not
 * informed.
 * @see memberlist's AliveDelegate and MergeDelegate
 * @module
 */
import { formatAddress } from "../../../core/kernel/index.ts";
import type { Address } from "../../../core/kernel/index.ts";
import type { ExchangeFailure } from "./exchange/state-check.ts";
import type { RemoteState } from "./exchange/state-stream.ts";
import { tagsOf } from "./members/member.ts";
import type { MemberView } from "./members/member.ts";
import { channelsIn } from "./tags.ts";
import { NODE_STATE } from "./wire.ts";

/** A node's claims about itself, before they are accepted. */
export type Candidate = Pick<
  MemberView,
  "name" | "address" | "incarnation" | "tags" | "meta" | "versions" | "channels"
>;

/** Functions of the application that decide which nodes may join. */
export interface MembershipHooks {
  /**
   * Decides whether a node may be a member. Called whenever news of it would be accepted: when it
   * joins, changes its tags, moves or refutes. If you refuse a present member, it is gone after a
   * while. @default yes
   */
  readonly admit?: ((candidate: Candidate) => boolean) | undefined;
  /**
   * Decides whether another cluster may merge with this one. Called with its living members when
   * this node joins it or it joins this node, and with a single unknown node that a stranger
   * reports. Not called between members. `false` makes the join fail. @default yes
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

/** The veto on a received state, if there is one. */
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
