/**
 * Compares broadcast protocols. For one seed, all protocols have the same publisher, the same
 * crashed nodes and the same time, and are measured in the same way.
 *
 *     open the links ──▶ unmeasured broadcasts ──▶ crashes ──▶ publish ──▶ spreadMs
 *
 * @module
 */
import { Repaired } from "hearsay/broadcast";
import type { Delivered } from "hearsay/broadcast";
import { randomRegular, shuffle } from "hearsay/internal";
import { Sfc32 } from "hearsay/kernel";
import type { Message, PeerId } from "hearsay/kernel";
import { Crowd } from "hearsay/sim";
import { CommandError, expected } from "@hearsay/terminal";
import { CrowdTraffic } from "../crowd/crowd-traffic.ts";
import { summary } from "../../figures/statistics.ts";
import { anyOf } from "../crowd/crowd-options.ts";
import { FixedLinks } from "../crowd/graphs.ts";
import { experiment } from "../experiment.ts";
import type { Sample } from "../experiment.ts";
import { number, share, span, whole, word } from "../option-table.ts";
import type { ParametersOf } from "../option-table.ts";
import { CONTENDER_OPTIONS, CONTENDERS } from "./contenders.ts";
import type { Contender } from "./contenders.ts";

const REPAIR = "+repair";
const NAMES = Object.keys(CONTENDERS);
/** The shortest retransmission timeout of TCP on Linux. */
const RETRANSMIT_MS = 200;
/** The size of the crowd that is built only to validate the parameters. */
const FEW = 100;

const OPTIONS = {
  protocol: {
    ...word(
      "push",
      [...NAMES, ...NAMES.map((name) => name + REPAIR)],
      "the broadcast: push, pull and pushpull never stop (SI), a rumor does (SIR), and +repair adds anti-entropy",
    ),
    hint: "SIR is rumor; SI is push, pull or pushpull",
    sweep: NAMES.flatMap((name) => (name === "mail" ? [name, name + REPAIR] : [name])),
  },
  n: whole(1000, "nodes", { least: 2, most: 1_000_000 }),
  loss: share(0, "probability that a message is lost; links send a lost message again"),
  latencyMs: span([5, 15], "latency of a message, random in this range, ms"),
  killShare: share(0, "share of the nodes that crash just before the broadcast"),
  payloadBytes: whole(100, "size of the payload, bytes", { most: 65_000 }),
  spreadMs: number(10_000, "length of the measurement, ms", { least: 1, most: 3_600_000 }),
  repairMs: whole(1000, "time between two comparisons of logs with +repair, ms", { least: 1 }),
  ...CONTENDER_OPTIONS,
};

type Parameters = ParametersOf<typeof OPTIONS>;

const MEASURES = {
  reach: "share of the live nodes that got the message",
  meanMs: "mean time until a node got the message, ms",
  lastMs: "time until the last delivery, ms",
  hops: "mean hops from the publisher to a node",
  messages: "messages per node, in the whole measurement",
  untilLast: "messages per node, until the last delivery",
  bytes: "bytes per node, without packet headers",
  redundancy: "copies of the payload per node reached, beyond the first",
  busiest: "messages that the busiest node sent",
  ms: "time since the publication, ms",
  within: "share of the live nodes that have the message",
} as const;

export const COMPARISON = experiment(OPTIONS, {
  name: "compare",
  description: "one message spreads with each protocol, on the same network with the same faults",
  lesson:
    "Mail and trees send one copy to each node, and miss nodes after a loss or a crash unless they repair it. Gossip and flooding survive both, and pay with redundant copies.",
  measures: MEASURES,
  plots: [{ kind: "curve", title: "Reach over time", x: "ms", y: "within" }],
  ignores: ({ protocol }, option) =>
    option === "repairMs"
      ? !protocol.endsWith(REPAIR)
      : option in CONTENDER_OPTIONS && !(option in contenderOf(protocol).options),
  check: (parameters) => {
    const { n, killShare } = parameters;
    if (Math.round(killShare * n) > n - 2) {
      throw expected("--kill-share", "a share that leaves a publisher and a receiver", killShare);
    }
    return new Comparison({ ...parameters, n: Math.min(n, FEW) }, 1);
  },
  run: (parameters, seed) => new Comparison(parameters, seed).run(),
});

function contenderOf(protocol: string): Contender {
  return CONTENDERS[protocol.replace(REPAIR, "") as keyof typeof CONTENDERS];
}

class Comparison {
  readonly #parameters: Parameters;
  readonly #crowd: Crowd;
  /** Chooses the publisher and the crashes. No protocol draws from it, so all get the same ones. */
  readonly #faults: Sfc32;
  readonly #traffic = new CrowdTraffic((node) => this.#crowd.tenant(node, 0));
  readonly #sent: Uint32Array;
  /** The time from the publication to each delivery at another node, in ascending order. */
  readonly #times: number[] = [];
  readonly #hops: number[] = [];
  /** The measured publication, once its publisher has delivered it. */
  #measured: { readonly number: number; readonly at: number } | undefined;
  #isMeasuring = false;
  #messages = 0;
  #untilLast = 0;
  #copies = 0;

  constructor(parameters: Parameters, seed: number) {
    const { protocol, n, degree, loss, latencyMs, repairMs } = parameters;
    const contender = contenderOf(protocol);
    const make = contender.protocols(parameters);
    const hasLinks = "degree" in contender.options;
    const graph = hasLinks ? randomRegular(n, Math.min(degree, n - 1), new Sfc32(seed, 2)) : [];
    this.#parameters = parameters;
    this.#faults = new Sfc32(seed, 1);
    this.#sent = new Uint32Array(n);
    this.#crowd = new Crowd({
      seed,
      size: n,
      loss,
      latencyMs,
      retransmitMs: RETRANSMIT_MS,
      tenants: (context) => {
        const inner = make(context);
        const repair = { sampler: context.oracle, intervalMs: repairMs };
        return [
          protocol.endsWith(REPAIR) ? new Repaired(inner, repair) : inner,
          new FixedLinks((graph[context.self] ?? []) as readonly PeerId[]),
        ];
      },
      onMessage: (from, _to, message) => {
        if (this.#isMeasuring) this.#onMessage(from, message);
      },
      onEvent: (_node, event) => {
        if (this.#isMeasuring && event.type === "delivered") this.#onDelivered(event as Delivered);
      },
    });
  }

  run(): Sample {
    const { protocol, n, killShare, latencyMs, spreadMs, unmeasured } = this.#parameters;
    const crowd = this.#crowd;
    const publisher = anyOf(crowd, this.#faults);
    const others = crowd.live.filter((node) => node !== publisher);
    shuffle(others, this.#faults);
    // A link opens within one round trip.
    crowd.run(2 * latencyMs[1]);
    const earlier = "unmeasured" in contenderOf(protocol).options ? unmeasured : 0;
    for (let count = 0; count < earlier; count++) {
      this.#publish(publisher);
      crowd.run(spreadMs);
    }
    for (const node of others.slice(0, Math.round(killShare * n))) crowd.kill(node);
    this.#isMeasuring = true;
    this.#publish(publisher);
    crowd.run(spreadMs);
    if (this.#measured === undefined) {
      throw new CommandError(
        `${protocol} refused the message, which does not fit into a packet; lower --payload-bytes`,
      );
    }
    return this.#sample();
  }

  #publish(node: PeerId): void {
    const payload = new Uint8Array(this.#parameters.payloadBytes);
    const publish = { type: "publish", topic: "t", payload };
    this.#crowd.command(node, this.#crowd.tenant(node, 0).name, publish);
  }

  #onMessage(from: PeerId, message: Message): void {
    this.#messages++;
    this.#sent[from] = (this.#sent[from] as number) + 1;
    this.#copies += copiesIn(message);
    this.#traffic.count(from, message);
  }

  #onDelivered({ number: sequence, hops }: Delivered): void {
    const { now } = this.#crowd;
    if (this.#measured === undefined) this.#measured = { number: sequence, at: now };
    // A repair can deliver an unmeasured publication at any time.
    else if (sequence === this.#measured.number) {
      this.#times.push(now - this.#measured.at);
      this.#hops.push(hops);
      this.#untilLast = this.#messages;
    }
  }

  #sample(): Sample {
    const times = this.#times;
    const live = this.#crowd.live.length;
    const ms = logarithmicTimes(this.#parameters.spreadMs);
    // A broadcast that reaches no other node has no latency, hops or redundancy.
    const ifReached = (value: number): number[] => (times.length > 0 ? [value] : []);
    return {
      reach: [(1 + times.length) / live],
      meanMs: ifReached(summary(times).mean),
      lastMs: times.slice(-1),
      hops: ifReached(summary(this.#hops).mean),
      messages: [this.#messages / live],
      untilLast: ifReached(this.#untilLast / live),
      bytes: [this.#traffic.bytes / live],
      redundancy: ifReached(this.#copies / times.length - 1),
      busiest: [this.#sent.reduce((most, count) => Math.max(most, count))],
      ms,
      within: ms.map((end) => (2 + times.findLastIndex((time) => time <= end)) / live),
    };
  }
}

/** Counts the payloads in a message, including those in its lists of rumors or publications. */
function copiesIn(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  if ("payload" in value) return 1;
  const lists = Object.values(value).filter((field) => Array.isArray(field));
  return lists.flat().reduce((sum: number, item) => sum + copiesIn(item), 0);
}

/** Returns round times up to `endMs`, because the protocols differ by orders of magnitude. */
function logarithmicTimes(endMs: number): number[] {
  const times: number[] = [];
  for (let decade = 1; decade < endMs; decade *= 10) {
    times.push(...[1, 1.5, 2, 3, 5, 7].map((step) => step * decade));
  }
  return [...times.filter((time) => time < endMs), endMs];
}
