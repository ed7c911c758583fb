/**
 * A trial of sessions: nodes send values on a channel and ask each other, while their links break and are evicted.
 *
 * A history outside the cluster notes what was sent, what arrived, and what the senders were told. Its checkers are named in errors:
 * `repeated`, `reordered`, `lost`, `ran` (a request that was said not to have run), and in a mild trial `failed`.
 */
import { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { RequestError } from "../../../hearsay/src/cluster/requests/api/request-error.ts";
import { resolveNodeOptions } from "../../../hearsay/src/node/options/resolve-options.ts";
import type { Ports } from "../../../hearsay/src/runtime/host/clock.ts";
import type {
  StreamListener,
  Transport,
  TransportStream,
} from "../../../hearsay/src/runtime/host/transport.ts";
import type { Trial } from "../campaign/trial.ts";
import { between } from "../network/place.ts";
import type { VirtualCluster } from "../programs/virtual-cluster.ts";
import type { VirtualPlatform } from "../programs/virtual-platform.ts";

interface Value {
  readonly id: number;
  /** The value before it to the same member, unless the sender was told of an end in between. */
  readonly after: number | undefined;
  readonly padding: string;
}

/** What all trials of a campaign have done, to show that it was not idle. */
export interface Tally {
  values: number;
  requests: number;
  breaks: number;
  endings: number;
  relays: number;
}

class SessionHistory {
  count = 0;
  isFinished = false;
  /** The caller of each request that has not settled. */
  readonly open: Map<number, HearsayNode> = new Map();
  readonly broken: string[] = [];
  /** Values that must still arrive, with the process that has sent them. */
  readonly owed = new Map<number, HearsayNode>();
  readonly arrived = new Set<number>();
  readonly ran = new Set<number>();
  readonly neverRan = new Set<number>();

  arrive({ id, after }: Value, latest: number): void {
    if (this.arrived.has(id)) this.broken.push(`repeated: value ${id}`);
    else if (id < latest) this.broken.push(`reordered: value ${id} came after ${latest}`);
    else if (after !== undefined && !this.arrived.has(after)) this.gaps.push([after, id]);
    this.arrived.add(id);
    this.owed.delete(id);
  }

  /** A value, and the one behind it that came without it. */
  readonly gaps: [number, number][] = [];

  run(id: number): void {
    if (this.ran.has(id)) this.broken.push(`repeated: request ${id}`);
    if (this.neverRan.has(id)) this.broken.push(`ran: request ${id}`);
    this.ran.add(id);
  }

  throwIfBroken(): void {
    if (this.broken.length > 0) throw new Error(this.broken[0]);
  }
}

/**
 * In a `mild` trial no process is lost, so nothing may fail: links break and are evicted, and one pair is cut. In a `wild` one, nodes
 * also end right after they have sent.
 */
export function sessionTrial(seed: number, mood: "mild" | "wild", tally: Tally): Trial {
  const history = new SessionHistory();
  const streams = new Map<string, Set<() => void>>();
  const failed = (what: string): void => {
    if (mood === "mild") history.broken.push(`failed: ${what}`);
  };
  let isCut = false;
  return {
    options: {
      requests: { maxMembers: 1 + (seed % 3) },
      composition: seed % 2 === 0 ? { maxFrameBytes: 8192 } : {},
    },
    network: { latencyMs: [0.5, 1 + (seed % 20)] },
    makeNode: (options, ports) => {
      const breakable = new Set<() => void>();
      streams.set(options.name, breakable);
      const transport: Ports["transport"] = (...where) => {
        return withBreaks(ports.transport(...where), breakable);
      };
      const node = new HearsayNode(resolveNodeOptions(options), { ...ports, transport });
      clocks.set(node, ports.clock);
      return node;
    },
    program: (node, platform) => {
      const breakOne = (): void => {
        const all = [...(streams.get(node.name) ?? [])];
        all[Math.floor(platform.random() * all.length)]?.();
        tally.breaks += Math.min(all.length, 1);
      };
      // One seed stays, or the others would not find each other again.
      const mayEnd = mood === "wild" && node.name !== "n1";
      void talk({ node, platform, history, tally, failed, breakOne, mayEnd });
    },
    always: (cluster) => {
      history.throwIfBroken();
      if (mood === "wild" || isCut) return;
      isCut = true;
      cluster.setTimeout(
        () => cluster.links.block("tcp", between(["n1"], ["n2"])),
        (397 * seed) % 3000,
      );
      cluster.setTimeout(() => cluster.links.unblock(), 16_000);
    },
    check: async (cluster) => {
      await cluster.sleep(mood === "mild" ? "18s" : "1s");
      history.isFinished = true;
      await settle(cluster, history);
    },
  };
}

async function settle(cluster: VirtualCluster, history: SessionHistory): Promise<void> {
  // What a process had not flushed when it was killed is gone with it.
  const owed = (): number[] => {
    const living = new Set(cluster.nodes);
    const isOwed = (node: HearsayNode): boolean => living.has(node) || closed.has(node);
    return [...history.owed].filter(([, node]) => isOwed(node)).map(([id]) => id);
  };
  const open = (): number =>
    [...history.open.values()].filter((node) => clocks.get(node)?.isEnded !== true).length;
  const isQuiet = (): boolean => open() === 0 && owed().length === 0;
  await cluster.until(isQuiet, { within: "90s" }).catch(() => {});
  history.throwIfBroken();
  const [gap] = history.gaps;
  if (gap !== undefined) throw new Error(`lost: value ${gap[0]}, though ${gap[1]} arrived`);
  if (!isQuiet()) throw new Error(`lost: ${open()} requests, and values ${owed().join(" ")}`);
}

/** Nodes whose `close` has ended without a trouble, and not by a kill. */
const closed = new WeakSet<HearsayNode>();

/** The clock of a node tells whether its process was killed, so that its calls never settle. */
const clocks = new WeakMap<HearsayNode, Ports["clock"]>();

const UNCONFIRMED = /^channel values: (\S+) has not confirmed the last (\d+) /u;

interface Talker {
  readonly node: HearsayNode;
  readonly platform: VirtualPlatform;
  readonly history: SessionHistory;
  readonly tally: Tally;
  readonly mayEnd: boolean;
  failed(what: string): void;
  breakOne(): void;
}

async function talk(talker: Talker): Promise<void> {
  const { node, platform, history, tally, failed } = talker;
  const sent = new Map<string, number[]>();
  const latest = new Map<string, number>();
  let isClean = true;
  let isEnded = false;
  const noteLoss = (member: string, lost: number): void => {
    failed(`${node.name} has lost ${member}`);
    for (const id of lost === 0 ? [] : (sent.get(member) ?? []).slice(-lost)) {
      history.owed.delete(id);
    }
    sent.delete(member);
  };
  const channel = node.channel<Value>("values", {
    message: (value, from) => {
      history.arrive(value, latest.get(from) ?? 0);
      latest.set(from, value.id);
    },
    down: noteLoss,
  });
  node.on("trouble", ({ error }) => {
    if ((error as RequestError).code === "ERR_LINK_BROKEN") tally.relays++;
    else isClean = false;
    // `down` only follows `up`. The loss of values that were sent after `down` is a `trouble` event.
    const [, member, lost] = UNCONFIRMED.exec(error.message) ?? [];
    if (member !== undefined) noteLoss(member, Number(lost));
  });
  node.handle("work", async ({ id }: Value) => {
    history.run(id);
    await platform.sleep(id % 50);
    return id;
  });
  const value = (after?: number): Value => {
    const size = platform.random() < 0.03 ? 5000 : 10;
    return { id: ++history.count, after, padding: "x".repeat(size) };
  };
  const send = (to: string): void => {
    const ids = sent.get(to) ?? [];
    const one = value(ids.at(-1));
    const isLarge = platform.random() < 0.005;
    sent.set(to, [...ids, one.id]);
    history.owed.set(one.id, node);
    tally.values++;
    channel.send(to, isLarge ? { ...one, padding: "x".repeat(200_000) } : one).catch(() => {
      history.owed.delete(one.id);
      isEnded = true;
    });
  };
  const ask = async (to: string): Promise<void> => {
    const one = value();
    const isHasty = platform.random() < 0.2;
    history.open.set(one.id, node);
    tally.requests++;
    try {
      const answer = await node.requestTo(to, "work", one, { timeoutMs: isHasty ? 15 : 10_000 });
      if (answer !== one.id) history.broken.push(`reordered: the answer to ${one.id}`);
    } catch (error) {
      if (!isHasty) failed(String(error));
      if (error instanceof RequestError && !error.mayHaveRun) history.neverRan.add(one.id);
      if (history.neverRan.has(one.id) && history.ran.has(one.id))
        history.broken.push(`ran: ${one.id}`);
    }
    history.open.delete(one.id);
  };
  for (let step = 0; !history.isFinished; step++) {
    if (isEnded) return;
    await platform.sleep(step < 60 ? 200 * platform.random() : 1000 * platform.random());
    const members = channel.members();
    const to = members[Math.floor(platform.random() * members.length)];
    if (to === undefined) continue;
    for (let count = 1 + 4 * platform.random(); count >= 1; count--) send(to);
    void ask(to);
    if (platform.random() < 0.15) platform.setTimeout(talker.breakOne, 10 * platform.random());
    if (!talker.mayEnd || platform.random() > 0.01 || step > 40) continue;
    tally.endings++;
    await node.close();
    if (isClean) closed.add(node);
    return;
  }
}

/** A transport whose streams can be reset, as a firewall or a proxy does. */
function withBreaks(inner: Transport, breakable: Set<() => void>): Transport {
  const watch = (stream: () => TransportStream, listener: StreamListener): StreamListener => {
    const reset = (): void => {
      breakable.delete(reset);
      stream().abort();
      listener.failed("reset");
    };
    breakable.add(reset);
    return {
      ...listener,
      ended: () => (breakable.delete(reset), listener.ended()),
      failed: (reason) => (breakable.delete(reset), listener.failed(reason)),
    };
  };
  return {
    bind: (listener) =>
      inner.bind({
        datagram: (from, bytes) => listener.datagram(from, bytes),
        trouble: (error) => listener.trouble(error),
        accept: (stream, from) => watch(() => stream, listener.accept(stream, from)),
      }),
    send: (to, bytes) => inner.send(to, bytes),
    open: (to, listener) => {
      const stream: TransportStream = inner.open(
        to,
        watch(() => stream, listener),
      );
      return stream;
    },
    close: () => inner.close(),
  };
}
