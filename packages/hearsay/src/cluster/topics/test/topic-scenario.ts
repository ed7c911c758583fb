/**
 * A scenario of topics: up to five nodes publish at the same moment, on new topics too, while nodes die and return. Every live
 * subscriber has to get each message once.
 */
import { Sfc32 } from "../../../core/kernel/index.ts";
import type { Topic } from "../../../gossip/topic/api/topic.ts";

/** Where it is played. */
export interface TopicStage {
  now(): number;
  /** Nodes that run. */
  live(): readonly string[];
  topic(node: string, name: string): Topic<number>;
  kill(node: string): void;
  /** Starts it again; `open` is called before it has a link. */
  restart(node: string, open: () => void): Promise<void>;
  sleep(ms: number): Promise<void>;
}

export interface ScenarioEnd {
  /** What must not be, a line each. */
  readonly wrong: readonly string[];
  /** The longest way of a message to a subscriber that was there all the time. */
  readonly latestMs: number;
  readonly messages: number;
}

interface Message {
  readonly sentAt: number;
  readonly publisher: string;
  readonly heard: Map<string, number>;
  /** Published as the subscribers opened the topic, so before their `ready()`. */
  readonly isEarly: boolean;
}

/** A run of a node that gets all messages. */
interface Life {
  readonly since: number;
  diedAt: number;
}

/** Rounds of publications. Each third has a new topic. */
const ROUNDS = 12;
/** A node that dies so soon after it has published may take the message with it. */
const SENT_MS = 100;
/** After which the last message must have arrived. */
const END_MS = 5000;

export async function playTopics(stage: TopicStage, seed: number): Promise<ScenarioEnd> {
  const rng = new Sfc32(seed, stage.live().length);
  const one = (): string => stage.live()[rng.below(stage.live().length)] as string;
  const wrong: string[] = [];
  const messages: Message[] = [];
  const lives = new Map(stage.live().map((name): [string, Life[]] => [name, [bornAt(0)]]));
  const open = (node: string, name: string): void => {
    stage.topic(node, name).subscribe(({ value: id }) => {
      const { heard } = messages[id] as Message;
      if (heard.has(node)) wrong.push(`${node} got message ${id} twice`);
      heard.set(node, stage.now());
    });
  };
  const publish = (publisher: string, name: string, isEarly: boolean): void => {
    const id = messages.length;
    messages.push({ sentAt: stage.now(), publisher, heard: new Map(), isEarly });
    // It may die before the links have taken the message.
    void stage
      .topic(publisher, name)
      .publish(id)
      .catch(() => {});
  };
  let dead: string | undefined;
  for (let round = 0; round < ROUNDS; round++) {
    const name = `t${Math.floor(round / 3)}`;
    if (round % 3 === 0) for (const node of stage.live()) open(node, name);
    const publishers = Array.from({ length: 1 + rng.below(5) }, one);
    for (let burst = 1 + rng.below(4); burst > 0; burst--) {
      for (const node of publishers) if (node !== dead) publish(node, name, round % 3 === 0);
      if (dead === undefined && rng.below(6) === 0) {
        dead = one();
        lastOf(lives.get(dead)).diedAt = stage.now();
        stage.kill(dead);
      }
      await stage.sleep(rng.below(4));
    }
    await stage.sleep(200 + rng.below(1500));
    if (dead === undefined || rng.below(2) === 0) continue;
    const node = dead;
    await stage.restart(node, () => open(node, name));
    lives.get(node)?.push(bornAt(stage.now()));
    dead = undefined;
  }
  await stage.sleep(END_MS);
  let latestMs = 0;
  for (const [id, { sentAt, publisher, heard, isEarly }] of messages.entries()) {
    const audience = [...lives].filter(([, runs]) => {
      const { since, diedAt } = lastOf(runs);
      return since <= sentAt && diedAt === Infinity;
    });
    const missing = audience.filter(([node]) => !heard.has(node)).map(([node]) => node);
    const diedSoon = lives.get(publisher)?.some(({ diedAt }) => {
      return diedAt >= sentAt && diedAt < sentAt + SENT_MS;
    });
    if (missing.length > 0 && !(diedSoon === true && missing.length === audience.length)) {
      const which = `${missing.length} of ${audience.length}, ${missing.slice(0, 5).join(" ")}`;
      wrong.push(`message ${id} of ${publisher} at ${sentAt.toFixed(1)} did not reach ${which}`);
    }
    // The publisher may have died before it knew all subscribers. The others' periodic repair then delivers the message.
    if (isEarly && diedSoon === true) continue;
    for (const [node] of audience) latestMs = Math.max(latestMs, (heard.get(node) ?? 0) - sentAt);
  }
  return { wrong, latestMs, messages: messages.length };
}

function lastOf(runs: readonly Life[] = []): Life {
  return runs.at(-1) as Life;
}

function bornAt(since: number): Life {
  return { since, diedAt: Infinity };
}
