/**
 * Measures the choice of gossip targets: how often a node contacts a dead member or a seed in
 * addition to a live member.
 * @see apache/cassandra, Gossiper
 * @module
 */
import { NO_PEER, Sfc32 } from "hearsay/kernel";
import type { Address, PeerId, Peers } from "hearsay/kernel";
import { GossipTargets } from "hearsay/internal";
import { experiment } from "../experiment.ts";
import type { Sample } from "../experiment.ts";
import { whole } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";

const OPTIONS = {
  live: whole(20, "live members besides the node itself", { most: 100_000 }),
  dead: whole(5, "dead members", { most: 4096 }),
  seeds: whole(3, "seeds: first live members, then dead ones", { most: 100_000 }),
  rounds: whole(100_000, "rounds of gossip", { least: 1, most: 100_000_000 }),
} satisfies Record<string, OptionSpec>;

type Parameters = ParametersOf<typeof OPTIONS>;

function run({ live, dead, seeds, rounds }: Parameters, seed: number): Sample {
  const rng = new Sfc32(seed, 6);
  const isDead = (peer: PeerId): boolean => peer >= live;
  const addressOf = (peer: PeerId): Address => `${peer}` as Address;
  const peers: Pick<Peers, "at" | "addressOf" | "retain"> = {
    at: (address) => Number(address) as PeerId,
    addressOf,
    retain: () => {},
  };
  const targets = new GossipTargets({
    peers: peers as Peers,
    sampler: {
      size: live,
      sample: () => (live === 0 ? [] : [rng.below(live) as PeerId]),
    },
    understands: (peer) => peer !== NO_PEER,
  });
  for (let i = 0; i < dead; i++) targets.died((live + i) as PeerId);
  targets.seeds = Array.from({ length: seeds }, (_, i) => addressOf(i as PeerId));
  let [toDead, toSeed] = [0, 0];
  for (let round = 0; round < rounds; round++) {
    const first = targets.live(rng);
    for (const peer of targets.others(first, rng)) {
      if (isDead(peer)) toDead++;
      else toSeed++;
    }
  }
  return { toDead: [toDead / rounds], toSeed: [toSeed / rounds] };
}

export const TARGETS = experiment(OPTIONS, {
  name: "targets",
  description: "a node chooses its peers, round by round",
  measures: {
    toDead: "share of rounds in which it contacts a dead member",
    toSeed: "share of rounds in which it also contacts a live seed",
  },
  run,
});
