/** Frames of sessions are input like any other, and sessions are state like any other. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { Sfc32 } from "../../kernel/index.ts";
import { HearsayNode } from "../../../node/node.ts";
import { resolveNodeOptions } from "../../../node/options/resolve-options.ts";
import type { Transport, TransportStream } from "../../../runtime/host/transport.ts";
import { between } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Changes a byte in some frames of sessions and relays that are written to dialed streams. */
function damaging(inner: Transport, rng: Sfc32, count: () => void): Transport {
  const damage = (stream: TransportStream): TransportStream => ({
    ...stream,
    write: (bytes) => {
      if (((bytes[4] ?? 0) & 0xfe) !== 0xe4 || rng.below(5) > 0) return stream.write(bytes);
      const copy = bytes.slice();
      copy[5 + rng.below(Math.min(copy.length - 5, 48))] = rng.below(2)
        ? rng.below(6)
        : rng.below(256);
      count();
      stream.write(copy);
    },
  });
  return {
    bind: (listener) => inner.bind(listener),
    send: (to, bytes) => inner.send(to, bytes),
    open: (to, listener) => damage(inner.open(to, listener)),
    close: () => inner.close(),
  };
}

/** With this seed, an answer turns into the end of a stream. */
const STRAY_END = 519_135_700;

test.each(seeds(1, 50, [STRAY_END]))(
  "damaged frames cause no bug, and every call ends: seed %i",
  async (seed) => {
    const rng = new Sfc32(seed);
    let damaged = 0;
    const cluster = new VirtualCluster({
      seed,
      makeNode: (options, ports) => {
        const transport: typeof ports.transport = (...where) => {
          return damaging(ports.transport(...where), rng, () => damaged++);
        };
        return new HearsayNode(resolveNodeOptions(options), { ...ports, transport });
      },
    });
    const bugs: Error[] = [];
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"], {}, (node) => {
        node.on("trouble", ({ error }) => void ("code" in error || bugs.push(error)));
        node.handle("echo", (value) => value);
      });
      const channels = nodes.map((node) => node.channel("c"));
      cluster.links.block("tcp", between(["a"], ["b"]));
      for (let i = 0; i < 60; i++) {
        for (const channel of channels) void channel.publish(i);
        const to = "abc"[i % 3] as string;
        await Promise.allSettled(
          nodes.map((one) => one.requestTo(to, "echo", i, { timeoutMs: 1500 })),
        );
      }
    });
    expect(bugs).toEqual([]);
    expect(damaged).toBeGreaterThan(10);
  },
);
