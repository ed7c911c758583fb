/**
 * Runs the scenario on real loopback sockets, with all nodes created by `createNode` in one
 * process.
 * @module
 */
import { monitorEventLoopDelay, performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { crc32, PlainEnvelope, udpTcp } from "hearsay/internal";
import type { Address } from "hearsay/kernel";
import type {
  StreamListener,
  Transport,
  TransportListener,
  TransportStream,
} from "hearsay/runtime";
import { Meter } from "../experiments/meter.ts";
import { DetectionTimes } from "./scenario.ts";
import type { Step, Scenario, RunCounts } from "./scenario.ts";

const BIND = "127.0.0.1:0";
/** The sampling interval for the event-loop delay. Sampling at this rate adds little load. */
const LATENESS_RESOLUTION_MS = 20;
/** The percentile of the event-loop delay that is reported. */
const HIGH_PERCENTILE = 99;
const NS_PER_MS = 1e6;

/**
 * The results, with the event-loop delay, because results from a busy machine are not comparable.
 */
export interface SocketRunCounts extends RunCounts {
  /** The 99th percentile of the event-loop delay. */
  readonly lateMs: number;
}

export async function runOnSockets(
  scenario: Scenario,
  signal: AbortSignal,
): Promise<SocketRunCounts | undefined> {
  const lateness = monitorEventLoopDelay({ resolution: LATENESS_RESOLUTION_MS });
  lateness.enable();
  const meter = new Meter();
  const detections = new DetectionTimes();
  const nodes = new Map<string, HearsayNode>();
  const began = performance.now();
  const now = (): number => performance.now() - began;
  const act = async (step: Step): Promise<void> => {
    detections.begin(step, now());
    if (step.act === "crash") return nodes.get(step.node)?.stop();
    if (step.act === "leave") return void (await nodes.get(step.node)?.leave());
    const node = createNode({
      name: step.node,
      bind: BIND,
      // The variables of a real cluster must not change the experiment.
      advertise: BIND,
      seeds: [],
      secret: false,
      preset: "lan",
      tcpOnly: false,
      closeOnSignals: false,
      transport: new MeteredTransport(meter, step.node),
      // Disable the protocols that the simulated nodes lack, because each `alive` message would
      // list their channel ids.
      topics: false,
      maps: false,
      state: false,
      aggregates: false,
    });
    nodes.set(step.node, node);
    for (const type of ["fail", "leave"] as const) {
      node.on(type, ({ member }) => detections.record(step.node, type, member.name, now()));
    }
    await node.start();
    const first = nodes.get("n0");
    if (step.act === "join" && first !== undefined) await node.join(first.address);
  };
  /** Operations that the scenario does not wait for. */
  const begun: Promise<void>[] = [];
  try {
    for (const step of scenario.steps) {
      await sleep(Math.max(0, step.atMs - now()), undefined, { signal });
      const done = act(step);
      begun.push(done);
      if (step.act === "start") await done;
    }
    await sleep(Math.max(0, scenario.seconds * 1000 - now()), undefined, { signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  lateness.disable();
  const lateMs = lateness.percentile(HIGH_PERCENTILE) / NS_PER_MS - LATENESS_RESOLUTION_MS;
  const { packets, packetBytes, streamBytes, messages } = meter;
  const counts = { messages: Object.fromEntries(messages), packets, packetBytes, streamBytes };
  await Promise.allSettled(begun);
  await Promise.all([...nodes.values()].map((node) => node.stop()));
  return signal.aborted ? undefined : { ...counts, ...detections.times, lateMs };
}

/** UDP and TCP, with counters for everything that is sent. */
class MeteredTransport implements Transport {
  readonly #inner: Transport = udpTcp({ bind: BIND });
  readonly #envelope = new PlainEnvelope(crc32);
  readonly #meter: Meter;
  readonly #node: string;

  constructor(meter: Meter, node: string) {
    this.#meter = meter;
    this.#node = node;
  }

  bind(listener: TransportListener): Promise<Address> {
    return this.#inner.bind({
      datagram: (from, bytes) => listener.datagram(from, bytes),
      accept: (stream, from) => listener.accept(this.#metered(stream), from),
      trouble: (error) => listener.trouble(error),
    });
  }

  send(to: Address, bytes: Uint8Array): void {
    this.#meter.packet(this.#node, this.#envelope.open(bytes), bytes.length);
    this.#inner.send(to, bytes);
  }

  open(to: Address, listener: StreamListener): TransportStream {
    return this.#metered(this.#inner.open(to, listener));
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  #metered(stream: TransportStream): TransportStream {
    return {
      write: (bytes) => {
        this.#meter.stream(bytes.length);
        stream.write(bytes);
      },
      finish: () => stream.finish(),
      abort: () => stream.abort(),
    };
  }
}
