/** Nodes under fake timers, on hosts whose addresses and name server the test controls. */
import { onTestFinished, vi } from "vitest";
import { parseIp, Sfc32 } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";
import type { Clock, Ports, Resolver } from "../../runtime/host/clock.ts";
import { MemoryNetwork } from "../../runtime/host/memory-network.ts";
import type { Transport, TransportStream } from "../../runtime/host/transport.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
import { HearsayNode } from "../node.ts";
import type { NodeOptions } from "../options/node-options.ts";
import { troublesOf } from "./troubles.ts";

const clock: Clock = {
  now: () => performance.now() as Instant,
  epochSeconds: () => 1,
  afterIo: (callback) => queueMicrotask(callback),
  wake(at, callback) {
    // Real time: none passes, because the timers are fake.
    const timer = setTimeout(callback, Math.min(Math.ceil(at - performance.now()), 1e9));
    return () => clearTimeout(timer);
  },
};

export async function pass(ms: number): Promise<void> {
  await vi.advanceTimersByTimeAsync(ms);
}

/**
 * The nth node is reached at 10.0.0.n. `hosts` are the addresses that its system lists, and may change.
 * With `warn`, which gets the process warnings, the node has no listener of `trouble`. After
 * `silence`, it sends nothing, like a lost host.
 */
type Launch = (
  hosts: string[],
  options?: Partial<NodeOptions>,
  warn?: Ports["warn"],
) => Promise<{ node: HearsayNode; troubles: string[]; silence: () => void }>;

export function fakeHosts(
  lookUp: Resolver["resolve"] = () => Promise.reject(new Error("no network")),
): { launch: Launch } {
  vi.useFakeTimers();
  const network = new MemoryNetwork({ defer: (task) => queueMicrotask(task) });
  const nodes: HearsayNode[] = [];
  onTestFinished(async () => {
    await Promise.all([...nodes.map((node) => node.stop()), pass(1000)]);
    vi.useRealTimers();
  });
  const launch: Launch = async (hosts, options, warn) => {
    const n = nodes.length + 1;
    let isSilent = false;
    const transport = (): Transport => {
      const real = network.transport(`10.0.0.${n}:7946`);
      const muted = (stream: TransportStream): TransportStream => ({
        write: (bytes) => (isSilent ? undefined : stream.write(bytes)),
        finish: () => (isSilent ? undefined : stream.finish()),
        abort: () => (isSilent ? undefined : stream.abort()),
      });
      return {
        bind: (listener) =>
          real.bind({
            datagram: (...args) => listener.datagram(...args),
            trouble: (error) => listener.trouble(error),
            accept: (stream, from) => listener.accept(muted(stream), from),
          }),
        send: (to, bytes) => (isSilent ? undefined : real.send(to, bytes)),
        open: (to, listener) => muted(real.open(to, listener)),
        close: () => real.close(),
      };
    };
    const node = new HearsayNode(resolveNodeOptions({ name: `n${n}`, ...options }), {
      clock,
      rng: new Sfc32(n),
      resolver: {
        resolve: async (seed, port) =>
          parseIp(seed) ? [`${seed}:${port}` as Address] : lookUp(seed, port),
      },
      advertisable: () => `${hosts[0] ?? "127.0.0.1"}:7946` as Address,
      ownHosts: () => ["127.0.0.1", ...hosts],
      transport,
      ...(warn && { warn }),
    });
    nodes.push(node);
    const troubles = warn ? [] : troublesOf(node);
    void node.start();
    await pass(10);
    return { node, troubles, silence: () => void (isSilent = true) };
  };
  return { launch };
}
