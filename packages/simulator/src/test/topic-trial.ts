/**
 * A trial of topics: nodes publish, subscribe and close topics, and a history outside the cluster notes who got what.
 *
 * Its checkers are named in errors: `repeated`, `reordered`, `lost` (published after `ready`, and neither delivered nor reported),
 * `reported` (said to be lost, though a reachable log has it, or more than was published).
 */
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { planTrial } from "../campaign/trial-plan.ts";
import type { Trial } from "../campaign/trial.ts";
import type { VirtualCluster } from "../programs/virtual-cluster.ts";
import type { VirtualPlatform } from "../programs/virtual-platform.ts";

/** What all trials of a campaign have done, to show that it was not idle. */
export interface TopicTally {
  delivered: number;
  relayed: number;
  missed: number;
}

interface Message {
  readonly id: number;
  readonly topic: string;
  readonly publisher: HearsayNode;
}

interface Subscription {
  readonly node: HearsayNode;
  readonly topic: string;
  /** The first message that is owed to it. */
  firstId: number;
  isClosed: boolean;
  readonly got: Set<number>;
  readonly missed: Map<string, number>;
  /** The part of `missed` that was reported while the publisher seemed dead, as in a partition. */
  readonly abandoned: Map<string, number>;
}

const TOPICS = ["all", "some", "few"];
const LINE_STREAM = 122;
/** At this size, the first messages of a few nodes fill a line of 256 kbit/s. */
const PADDED_BYTES = 2000;

class TopicHistory {
  isFinished = false;
  readonly messages: Message[] = [];
  readonly subscriptions: Subscription[] = [];
  readonly broken: string[] = [];

  throwIfBroken(): void {
    if (this.broken.length > 0) throw new Error(this.broken[0]);
  }

  /** A message is owed while its publisher lives, or a subscriber that has it. */
  fault(living: ReadonlySet<HearsayNode>, hasWholeLog: boolean): string | undefined {
    const open = this.subscriptions.filter((one) => living.has(one.node) && !one.isClosed);
    const isKept = ({ id, publisher }: Message): boolean => {
      return living.has(publisher) || (hasWholeLog && open.some(({ got }) => got.has(id)));
    };
    for (const { node, topic, firstId, got, missed, abandoned } of open) {
      const lacking = this.messages.filter((one) => one.topic === topic && !got.has(one.id));
      for (const origin of new Set(lacking.map(({ publisher }) => publisher.name))) {
        const its = lacking.filter(({ publisher }) => publisher.name === origin);
        const owed = its.filter((one) => one.id >= firstId && isKept(one));
        const reported = missed.get(origin) ?? 0;
        const where = `of ${origin} on ${topic} at ${node.name}`;
        if (owed.length > reported) return `lost: ${owed.map(({ id }) => id).join(" ")} ${where}`;
        const mayBeGone = its.filter(({ publisher }) => !hasWholeLog || !living.has(publisher));
        const allowed = Math.min(its.length, mayBeGone.length + (abandoned.get(origin) ?? 0));
        if (reported > allowed) return `reported: ${reported} ${where}`;
      }
    }
    return undefined;
  }
}

/**
 * With an odd seed the logs are short, so that messages are lost. Every third seed has zones.
 * @param hasLines whether messages are large, and bulk data crosses a slow line in the end
 */
export function topicTrial(seed: number, tally: TopicTally, hasLines = false): Trial {
  const history = new TopicHistory();
  const hasWholeLog = seed % 2 === 0;
  return {
    options: (name) => ({
      topics: hasWholeLog ? {} : { repair: { maxCount: 20 } },
      tags: seed % 3 === 0 ? { zone: `${Number(name.slice(1)) % 3}` } : {},
    }),
    network: { latencyMs: [0.5, 1 + (seed % 20)] },
    program: (node, platform) => void act(node, platform, history, tally, hasLines),
    always: () => history.throwIfBroken(),
    check: async (cluster: VirtualCluster) => {
      await cluster.sleep("2s");
      history.isFinished = true;
      const fault = (): string | undefined => history.fault(new Set(cluster.nodes), hasWholeLog);
      // A segment that was sent under heavy loss can take 200 s: see `campaign/plan.ts`.
      for (let i = 0; i < 120; i++) {
        await cluster.sleep("2s");
        if (fault() === undefined) break;
      }
      history.throwIfBroken();
      if (fault() !== undefined) throw new Error(fault());
    },
  };
}

/** The usual faults of a seed, among which up to three commands set or remove a line. */
export function planWithLines(seed: number, nodes: readonly [number, number]): string {
  const rng = new Sfc32(seed, LINE_STREAM);
  const [first = "", ...faults] = planTrial(seed, { nodes }).trim().split("\n");
  const size = Number(/\.\.n(\d+)/u.exec(first)?.[1]);
  const command = (rate: string): string => `line n${1 + rng.below(size)} ${rate}`;
  const rates = ["64kbit", "256kbit queue 50ms", "256kbit queue 2s", "2mbit", "off"];
  for (let left = rng.below(3); left > 0; left--)
    faults.splice(rng.below(faults.length), 0, command(rates[rng.below(rates.length)] as string));
  return [first, command("256kbit"), "run 5s", ...faults].join("\n");
}

async function act(
  node: HearsayNode,
  platform: VirtualPlatform,
  history: TopicHistory,
  tally: TopicTally,
  isPadded: boolean,
): Promise<void> {
  const open = new Map<string, Subscription>();
  /** Over all subscriptions of this process: a topic that is opened again repeats nothing. */
  const seen = new Set<number>();
  const latest = new Map<HearsayNode, Map<string, number>>();
  const subscribe = (topic: string): void => {
    const [got, missed] = [new Set<number>(), new Map<string, number>()];
    const abandoned = new Map<string, number>();
    const one: Subscription = {
      node,
      topic,
      firstId: Infinity,
      isClosed: false,
      got,
      missed,
      abandoned,
    };
    const take = (id: number): void => {
      const { publisher } = history.messages[id] as Message;
      const last = latest.get(publisher) ?? new Map<string, number>();
      if (seen.has(id)) history.broken.push(`repeated: ${id} at ${node.name}`);
      else if (id < (last.get(topic) ?? 0)) history.broken.push(`reordered: ${id} at ${node.name}`);
      latest.set(publisher, last.set(topic, id));
      seen.add(id);
      got.add(id);
    };
    open.set(topic, one);
    history.subscriptions.push(one);
    node.topic<number | string>(topic).subscribe(
      ({ value, hops }) => {
        take(Number(value));
        tally.delivered++;
        if (hops > 1) tally.relayed++;
      },
      {
        onMissed: ({ origin, count }) => {
          missed.set(origin, (missed.get(origin) ?? 0) + count);
          tally.missed += count;
          const isLive = node
            .members()
            .some(({ name, state }) => name === origin && state !== "dead");
          if (!isLive) abandoned.set(origin, (abandoned.get(origin) ?? 0) + count);
        },
      },
    );
    const isReady = (): void => void (one.firstId = history.messages.length);
    node.topic(topic).ready().then(isReady, ignore);
  };
  const toggle = (topic: string): void => {
    const one = open.get(topic);
    if (one === undefined) return subscribe(topic);
    one.isClosed = open.delete(topic);
    void node.topic(topic).close();
  };
  node.on("trouble", ignore);
  subscribe("all");
  if (platform.random() < 0.6) subscribe("some");
  for (let step = 0; !history.isFinished; step++) {
    await platform.sleep((step < 20 ? 300 : 3000) * platform.random());
    if (history.isFinished) return;
    const topic = TOPICS[Math.floor(platform.random() * TOPICS.length)] as string;
    if (topic !== "all" && platform.random() < 0.2) toggle(topic);
    for (let count = 1 + 3 * platform.random(); count >= 1; count--) {
      const id = history.messages.length;
      const message = { id, topic, publisher: node };
      history.messages.push(message);
      // A node that has left takes no more.
      const refused = (): void => void (message.topic = "");
      const value = isPadded ? `${id}`.padEnd(PADDED_BYTES) : id;
      node.topic<number | string>(topic).publish(value).catch(refused);
    }
  }
}

function ignore(): void {}
