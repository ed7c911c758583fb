/**
 * The toolkit protocols behind `topics=randomLinks` and `topics=hyparview`: Plumtree with repair,
 * on an overlay. `createNode` does not use this combination; see `shared-topic.ts` for the protocol
 * that it uses.
 * @module
 */
import { Plumtree } from "../../../hearsay/src/gossip/plumtree/index.ts";
import { Repaired } from "../../../hearsay/src/gossip/repair/index.ts";
import type {
  PlumtreeConfig,
  PlumtreeOptions,
} from "../../../hearsay/src/gossip/plumtree/index.ts";
import type { Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import { HYPARVIEW, HyParView } from "../../../hearsay/src/gossip/hyparview/index.ts";
import { RANDOM_LINKS, RandomLinks } from "../../../hearsay/src/gossip/random-links/index.ts";
import type { NodeContext } from "../world/node-spec.ts";

export type TopicOverlay = typeof RANDOM_LINKS | typeof HYPARVIEW;

/** The values of `topics=`. */
export type TopicProtocol = "pubsub" | TopicOverlay;

export const TOPIC_PROTOCOLS: ReadonlySet<string> = new Set<TopicProtocol>([
  "pubsub",
  RANDOM_LINKS,
  HYPARVIEW,
]);

/** These settings suit links with a latency of a few milliseconds. */
const PLUMTREE: Partial<PlumtreeConfig> = {
  trees: "each",
  announceEveryMs: 50,
  graftAfterMs: 1000,
  replaceParent: true,
};

/**
 * Creates the overlay, which is active from the start, and the broadcast tree on top of the
 * overlay.
 */
export function topicTenants(
  overlay: TopicOverlay,
  { name, address, peers, epoch: startedAt }: NodeContext,
  { sampler }: Membership,
): readonly Tenant[] {
  const links =
    overlay === HYPARVIEW
      ? new HyParView({ self: { name, address }, peers, sampler, config: { swapMs: 20_000 } })
      : new RandomLinks({ peers, sampler, awake: true });
  const neighbours = links instanceof HyParView ? links.active : links.neighbours;
  const epoch = Math.max(0, startedAt);
  const kept: PlumtreeOptions["kept"] = (id) => repaired.log.get(id);
  const tree = new Plumtree({ name, epoch, overlay, config: PLUMTREE, peers, kept });
  const repaired = new Repaired(tree, { sampler: neighbours, overlay });
  return [links as Tenant, repaired as Tenant];
}
