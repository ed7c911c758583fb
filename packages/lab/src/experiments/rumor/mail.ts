/**
 * Experiments with direct mail, and with two baselines to compare it with: a central coordinator
 * and a spanning tree.
 * @module
 */
import { branchesOf, Coordinated, DirectMail, Repaired, SpanningTree } from "hearsay/broadcast";
import {
  MAIL_DEFAULTS,
  resolveMailConfig,
  resolveTreeConfig,
  TREE_DEFAULTS,
} from "hearsay/internal";
import type { Broadcaster, MailConfig, TreeConfig } from "hearsay/broadcast";
import { NO_PEER } from "hearsay/kernel";
import type { Message, PeerId, PeerSampler } from "hearsay/kernel";
import { experiment } from "../experiment.ts";
import type { Experiment } from "../experiment.ts";
import { valuesIn, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { Epidemic, EPIDEMIC_MEASURES, EPIDEMIC_OPTIONS } from "./epidemic.ts";
import type { EpidemicProtocol } from "./epidemic.ts";

export const MAIL_OPTIONS = {
  burst: whole(0, "packets sent at once; 0 for all"),
  burstMs: whole(MAIL_DEFAULTS.burstMs, "time between two such bursts, ms", { least: 1 }),
  packetBytes: whole(MAIL_DEFAULTS.packetBytes, "size of a packet, bytes"),
  maxOrigins: whole(MAIL_DEFAULTS.maxOrigins, "origins that are remembered"),
} satisfies Record<keyof MailConfig, OptionSpec>;

const TREE_CONFIG = {
  repair: word(TREE_DEFAULTS.repair, ["ack", "nak", "none"], "how the tree repairs packet loss"),
  retryMs: whole(TREE_DEFAULTS.retryMs, "time until something is sent or requested again, ms"),
  maxTries: whole(TREE_DEFAULTS.maxTries, "maximum number of attempts"),
  maxChores: whole(
    TREE_DEFAULTS.maxChores,
    "maximum number of copies, gaps and last messages that a node waits for",
  ),
  maxKept: whole(TREE_DEFAULTS.maxKept, "maximum number of publications kept for requests"),
  maxKeptBytes: whole(TREE_DEFAULTS.maxKeptBytes, "the same limit in bytes"),
  packetBytes: whole(TREE_DEFAULTS.packetBytes, "size of a packet, bytes"),
  maxOrigins: whole(TREE_DEFAULTS.maxOrigins, "origins that are remembered"),
} satisfies Record<keyof TreeConfig, OptionSpec>;

export const TREE_OPTIONS = {
  ...TREE_CONFIG,
  branching: whole(2, "children of a node in the tree", { least: 1 }),
};

const MAIL = { ...EPIDEMIC_OPTIONS, ...MAIL_OPTIONS };
const TREE = { ...EPIDEMIC_OPTIONS, ...TREE_OPTIONS };

const COPIES: ReadonlySet<string> = new Set(["mail", "post", "copy", "leaf"]);

/**
 * Adapts a state machine for `Epidemic`, and wraps it in `Repaired` if `repairMs` is set. The
 * machine counts as quiet when it has no deadline.
 */
function protocolOf(
  make: (name: string, self: PeerId, sampler: PeerSampler) => Broadcaster<never>,
  repairMs: number,
): EpidemicProtocol {
  return {
    make: ({ name, self }, sampler) => {
      const inner = make(name, self, sampler) as never as Broadcaster<Message>;
      const repaired = repairMs > 0 && new Repaired(inner, { sampler, intervalMs: repairMs });
      return (repaired === false ? inner : repaired) as never;
    },
    copiesIn: ({ type }) => (COPIES.has(type) ? 1 : 0),
    isQuiet: ({ deadline }) => deadline === Infinity,
  };
}

export function mailConfig({
  burst,
  burstMs,
  packetBytes,
  maxOrigins,
}: ParametersOf<typeof MAIL_OPTIONS>): MailConfig {
  return resolveMailConfig({
    burst: burst === 0 ? Infinity : burst,
    burstMs,
    packetBytes,
    maxOrigins,
  });
}

export function treeConfig(parameters: ParametersOf<typeof TREE_OPTIONS>): TreeConfig {
  return resolveTreeConfig(valuesIn(TREE_CONFIG, parameters));
}

function mailEpidemic(parameters: ParametersOf<typeof MAIL>, seed: number): Epidemic {
  const config = mailConfig(parameters);
  const of = protocolOf((name, _self, sampler) => {
    return new DirectMail({ name, epoch: 1, sampler, config }) as never;
  }, parameters.repairMs);
  return new Epidemic(of, parameters, seed);
}

function coordinatedEpidemic(parameters: ParametersOf<typeof MAIL>, seed: number): Epidemic {
  const config = mailConfig(parameters);
  const of = protocolOf((name, self, sampler) => {
    const coordinator = self === 0 ? NO_PEER : (0 as PeerId);
    return new Coordinated({ name, epoch: 1, coordinator, sampler, config }) as never;
  }, parameters.repairMs);
  return new Epidemic(of, parameters, seed);
}

function treeEpidemic(parameters: ParametersOf<typeof TREE>, seed: number): Epidemic {
  const { n, branching, repairMs } = parameters;
  const config = treeConfig(parameters);
  const of = protocolOf((name, self) => {
    const branches = branchesOf(self, n, branching) as PeerId[];
    return new SpanningTree({ name, epoch: 1, branches, config }) as never;
  }, repairMs);
  return new Epidemic(of, parameters, seed);
}

const SPREAD = experiment(MAIL, {
  name: "spread",
  description: "one publication is sent to all nodes by its origin",
  lesson:
    "Direct mail is the fastest method, but one node does all the work, and lost messages are not repaired. Compare --loss 0,0.1 and --repair-ms 0,1000.",
  measures: EPIDEMIC_MEASURES,
  check: (parameters) => mailEpidemic(parameters, 1),
  run: (parameters, seed) => mailEpidemic(parameters, seed).run(),
});

const COORDINATED = experiment(MAIL, {
  name: "coordinated",
  description: "one publication goes to a coordinator, which sends it to all nodes",
  lesson: "A coordinator does the work for all senders, so all delivery stops when it crashes.",
  measures: EPIDEMIC_MEASURES,
  check: (parameters) => coordinatedEpidemic(parameters, 1),
  run: (parameters, seed) => coordinatedEpidemic(parameters, seed).run(),
});

const TREE_SPREAD = experiment(TREE, {
  name: "tree",
  description: "one publication goes down a spanning tree, which repairs packet loss by ack or nak",
  lesson:
    "A tree needs one copy per node and spreads the work, but all nodes below a crashed node are cut off.",
  measures: EPIDEMIC_MEASURES,
  check: (parameters) => treeEpidemic(parameters, 1),
  run: (parameters, seed) => treeEpidemic(parameters, seed).run(),
});

export const MAIL_EXPERIMENTS: readonly Experiment[] = [SPREAD, COORDINATED, TREE_SPREAD] as never;
