import { setImmediate as turn } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { transportConformance } from "../../../../simulator/src/conformance/index.ts";
import { pause } from "../../../../simulator/src/conformance/test/pause.ts";
import {
  TransportRecorder,
  StreamRecorder,
} from "../../../../simulator/src/conformance/transport-fixture.ts";
import { parseAddress } from "../../core/kernel/index.ts";
import { MEMORY_DATAGRAM_BYTES, MemoryNetwork, MEMORY_STREAM_BYTES } from "./memory-network.ts";

describe.each([
  ["microtasks", queueMicrotask],
  ["immediates", (callback: () => void): unknown => setImmediate(callback)],
])("a memory network on %s is a transport", (_name, defer) => {
  const network = new MemoryNetwork({ defer });
  const make = (at = "10.0.0.1:0"): ReturnType<MemoryNetwork["transport"]> => network.transport(at);
  test.each(transportConformance({ make, pause }))("$name", async ({ run }) => {
    await expect(run()).resolves.toBeUndefined();
  });
});

async function endpoint(network: MemoryNetwork, at = "10.0.0.1:0") {
  const transport = network.transport(at);
  const recorder = new TransportRecorder();
  const address = await transport.bind(recorder);
  recorder.bound = true;
  return { transport, recorder, address };
}

describe("MemoryNetwork", () => {
  test("deliveries keep their order whatever the order of `defer`", async () => {
    const waiting: (() => void)[] = [];
    const network = new MemoryNetwork({ defer: (callback) => waiting.push(callback) });
    const runAll = (): void => {
      // Backwards, as no real one would.
      while (waiting.length > 0) waiting.pop()?.();
    };
    const a = network.transport("10.0.0.1:1");
    const b = network.transport("10.0.0.2:1");
    const recorder = new TransportRecorder();
    const bound = [a.bind(new TransportRecorder()), b.bind(recorder)];
    runAll();
    await Promise.all(bound);
    const stream = a.open(parseAddress("10.0.0.2:1"), new StreamRecorder());
    for (let i = 0; i < 10; i++) {
      a.send(parseAddress("10.0.0.2:1"), Uint8Array.of(i));
      stream.write(Uint8Array.of(i));
    }
    runAll();
    expect(recorder.datagrams.map(({ bytes }) => bytes[0])).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    expect([...(recorder.accepted[0]?.bytes ?? [])]).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  test("`lose` decides which datagrams are lost, and the network counts them", async () => {
    const network = new MemoryNetwork({
      defer: queueMicrotask,
      lose: (_from, _to, bytes) => bytes[0] === 1,
    });
    const a = await endpoint(network);
    const b = await endpoint(network);
    a.transport.send(b.address, Uint8Array.of(1));
    a.transport.send(b.address, Uint8Array.of(2));
    await turn();
    expect(b.recorder.datagrams.map(({ bytes }) => bytes[0])).toEqual([2]);
    expect(network.lost).toBe(1);
  });

  test("a Buffer that is reused after send does not change what arrives", async () => {
    const network = new MemoryNetwork({ defer: queueMicrotask });
    const a = await endpoint(network);
    const b = await endpoint(network);
    const buffer = Buffer.from("before");
    a.transport.send(b.address, buffer);
    buffer.write("after!");
    await turn();
    expect(Buffer.from(b.recorder.datagrams[0]?.bytes ?? []).toString()).toBe("before");
  });

  test("a datagram over the limit is trouble for its sender", async () => {
    const network = new MemoryNetwork({ defer: queueMicrotask });
    const a = await endpoint(network);
    a.transport.send(a.address, new Uint8Array(MEMORY_DATAGRAM_BYTES + 1));
    await turn();
    expect(a.recorder.troubles).toMatchObject([{ code: "ERR_SEND" }]);
    expect(a.recorder.datagrams).toEqual([]);
  });

  test("a stream with more unsent than the limit fails with overLimit, the other side with reset", async () => {
    const network = new MemoryNetwork({ defer: queueMicrotask });
    const a = await endpoint(network);
    const b = await endpoint(network);
    const near = new StreamRecorder();
    const stream = a.transport.open(b.address, near);
    await turn();
    stream.write(new Uint8Array(MEMORY_STREAM_BYTES));
    stream.write(new Uint8Array(1));
    await turn();
    expect(near.text).toBe("opened failed:overLimit");
    expect(b.recorder.accepted[0]?.text).toBe("failed:reset");
  });

  test("an address that is no address is refused at once", () => {
    const network = new MemoryNetwork({ defer: queueMicrotask });
    expect(() => network.transport("closedPort")).toThrow(
      expect.objectContaining({ code: "ERR_ADDRESS" }),
    );
  });
});
