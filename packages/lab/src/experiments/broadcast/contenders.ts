/**
 * The broadcast protocols that can be compared, with the options of each.
 * @module
 */
import {
  branchesOf,
  Coordinated,
  DirectMail,
  Flood,
  Plumtree,
  RumorMongering,
  SpanningTree,
} from "hearsay/broadcast";
import type { Broadcaster, RumorConfig } from "hearsay/broadcast";
import { resolveRumorConfig } from "hearsay/internal";
import { NO_PEER } from "hearsay/kernel";
import type { Message, PeerId } from "hearsay/kernel";
import type { CrowdContext } from "hearsay/sim";
import { FIXED_LINKS } from "../crowd/graphs.ts";
import { whole } from "../option-table.ts";
import type { OptionTable, ParametersOf } from "../option-table.ts";
import { PLUMTREE_OPTIONS, plumtreeConfig } from "../plumtree/plumtree.ts";
import { MAIL_OPTIONS, mailConfig, TREE_OPTIONS, treeConfig } from "../rumor/mail.ts";
import { RUMOR_OPTIONS, rumorConfig } from "../rumor/rumor.ts";

const ROUNDS = {
  cycleMs: whole(200, "time between two rounds of gossip, ms", { least: 1, most: 600_000 }),
  fanout: RUMOR_OPTIONS.fanout,
};
const LINKS = { degree: whole(4, "links of a node, to random nodes", { least: 2, most: 64 }) };
const RUMOR = { ...ROUNDS, ...RUMOR_OPTIONS };
const PLUMTREE = {
  ...LINKS,
  unmeasured: whole(2, "broadcasts that build the tree before the measurement", { most: 1000 }),
  ...PLUMTREE_OPTIONS,
};

/** The options of all protocols. Options with the same name have the same meaning. */
export const CONTENDER_OPTIONS = { ...RUMOR, ...PLUMTREE, ...MAIL_OPTIONS, ...TREE_OPTIONS };

type Parameters = ParametersOf<typeof CONTENDER_OPTIONS> & { readonly n: number };

export interface Contender {
  /** The options that affect this protocol. A protocol with `degree` sends on links. */
  readonly options: OptionTable;
  /** Returns the factory for the protocols of all nodes, which share their configuration. */
  protocols(parameters: Parameters): (context: CrowdContext) => Broadcaster<Message>;
}

function contender<Config, M extends Message>(
  options: OptionTable,
  configOf: (parameters: Parameters) => Config,
  make: (context: CrowdContext, config: Config, parameters: Parameters) => Broadcaster<M>,
): Contender {
  return {
    options,
    protocols: (parameters) => {
      const config = configOf(parameters);
      return (context) => make(context, config, parameters) as unknown as Broadcaster<Message>;
    },
  };
}

function rumors({ name, oracle }: CrowdContext, config: RumorConfig): RumorMongering {
  return new RumorMongering({ name, epoch: 1, sampler: oracle, config });
}

/** The SI model: a node never stops spreading the message, so it needs no feedback. */
function endless(direction: RumorConfig["direction"]): Contender {
  const configOf = ({ cycleMs, fanout }: Parameters): RumorConfig =>
    resolveRumorConfig({ direction, fanout, intervalMs: cycleMs, response: "blind", k: Infinity });
  return contender(ROUNDS, configOf, rumors);
}

export const CONTENDERS = {
  push: endless("push"),
  pull: endless("pull"),
  pushpull: endless("pushpull"),
  rumor: contender(RUMOR, rumorConfig, rumors),
  flood: contender(
    LINKS,
    () => ({ epoch: 1, overlay: FIXED_LINKS }),
    ({ name }, options) => new Flood({ name, ...options }),
  ),
  plumtree: contender(
    PLUMTREE,
    plumtreeConfig,
    ({ name }, config) => new Plumtree({ name, epoch: 1, overlay: FIXED_LINKS, config }),
  ),
  mail: contender(
    MAIL_OPTIONS,
    mailConfig,
    ({ name, oracle }, config) => new DirectMail({ name, epoch: 1, sampler: oracle, config }),
  ),
  coordinated: contender(MAIL_OPTIONS, mailConfig, ({ name, self, oracle }, config) => {
    const coordinator = self === 0 ? NO_PEER : (0 as PeerId);
    return new Coordinated({ name, epoch: 1, coordinator, sampler: oracle, config });
  }),
  tree: contender(TREE_OPTIONS, treeConfig, ({ name, self }, config, { n, branching }) => {
    const branches = branchesOf(self, n, branching) as PeerId[];
    return new SpanningTree({ name, epoch: 1, branches, config });
  }),
} satisfies Record<string, Contender>;
