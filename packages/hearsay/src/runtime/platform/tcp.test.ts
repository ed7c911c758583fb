import net, { connect, createServer, Socket } from "node:net";
import type { AddressInfo, TcpNetConnectOpts } from "node:net";
import { setImmediate as turn } from "node:timers/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { addressPort, parseAddress } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import type { StreamAcceptor, StreamListener, TransportStream } from "../host/transport.ts";
import { TcpStreams } from "./tcp.ts";
import type { TcpOptions } from "./tcp.ts";

const FREE = "127.0.0.1:0";

class Heard implements StreamListener {
  stream: TransportStream | undefined;
  readonly events: string[] = [];
  received = 0;

  opened(): void {
    this.events.push("opened");
  }
  chunk(bytes: Uint8Array): void {
    this.received += bytes.length;
  }
  writable(): void {
    this.events.push("writable");
  }
  ended(): void {
    this.events.push("ended");
  }
  failed(reason: string): void {
    this.events.push(reason);
  }
}

class Door implements StreamAcceptor {
  readonly accepted: Heard[] = [];
  readonly troubles: Error[] = [];

  accept(stream: TransportStream): StreamListener {
    const received = new Heard();
    received.stream = stream;
    this.accepted.push(received);
    return received;
  }

  trouble(error: Error): void {
    this.troubles.push(error);
  }
}

async function bound(options: Partial<TcpOptions> = {}) {
  const transport = new TcpStreams({ bind: FREE, ...options });
  onTestFinished(() => transport.close());
  const door = new Door();
  return { transport, door, address: await transport.bind(door) };
}

function dial(transport: TcpStreams, to: Address): Heard {
  const received = new Heard();
  received.stream = transport.open(to, received);
  return received;
}

/** Waits until no socket is left, and the last one has had its turn to tell of its end. */
async function closed(transport: TcpStreams): Promise<void> {
  await vi.waitFor(() => expect(transport.openStreams).toBe(0));
  await turn();
  await turn();
}

/** A peer that is not a hearsay node: it accepts, and then does what the test says. */
async function unknownPeer(onSocket: (socket: Socket) => void): Promise<Address> {
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, onSocket);
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return parseAddress(`127.0.0.1:${(server.address() as AddressInfo).port}`);
}

test("small writes of a turn go together, but after a lone write the first goes at once", async () => {
  const { transport, door, address } = await bound();
  const near = dial(transport, address);
  await vi.waitFor(() => expect(near.events).toEqual(["opened"]));
  const write = vi.spyOn(Socket.prototype, "write");
  onTestFinished(() => write.mockRestore());
  const sizes = () => write.mock.calls.splice(0).map(([bytes]) => bytes.length);
  const turns: number[][][] = [];
  await turn();
  for (const count of [3, 1, 1, 3, 3]) {
    for (let i = 0; i < count; i++) near.stream?.write(Uint8Array.of(i));
    const atOnce = sizes();
    await new Promise((resolve) => process.nextTick(resolve));
    turns.push([atOnce, sizes()]);
    await turn();
  }
  expect(turns.map((one) => one.join(" then "))).toEqual([
    " then 3",
    " then 1",
    "1 then ",
    "1 then 2",
    " then 3",
  ]);
  await vi.waitFor(() => expect(door.accepted[0]?.received).toBe(11));
});

test("small writes are not reported as writable until a slow peer has read them", async () => {
  const sockets: Socket[] = [];
  const address = await unknownPeer((socket) => sockets.push(socket));
  const near = dial((await bound()).transport, address);
  await vi.waitFor(() => expect([...near.events, sockets.length]).toEqual(["opened", 1]));
  const piece = new Uint8Array(4096);
  let sent = 0;
  // Until the system's buffers are full, which takes a few megabytes.
  for (; near.events.splice(0).length > 0 && sent < 1 << 28; sent += 16 * piece.length) {
    for (let i = 0; i < 16; i++) near.stream?.write(piece);
    await turn();
  }
  expect(sent).toBeLessThan(1 << 28);
  let received = 0;
  sockets[0]?.on("data", ({ length }) => (received += length)).resume();
  await vi.waitFor(() => expect([...near.events, received]).toEqual(["writable", sent]));
  sockets[0]?.destroy();
});

describe("limits", () => {
  test("streams beyond maxAcceptedStreams are reset and counted, and accepted again later", async () => {
    const { transport, door, address } = await bound({ maxAcceptedStreams: 2 });
    const dialer = await bound();
    const ears = [0, 1, 2, 3].map(() => dial(dialer.transport, address));
    const failed = (): Heard[] => ears.filter(({ events }) => events.includes("reset"));
    await vi.waitFor(() => expect(failed()).toHaveLength(2));
    expect(door.accepted).toHaveLength(2);
    expect(transport.troubles.get("acceptedStreams")).toBe(2);
    expect(door.troubles).toHaveLength(1);
    expect(door.troubles[0]?.message).toContain("maxAcceptedStreams");
    for (const ear of ears) ear.stream?.abort();
    await vi.waitFor(() => expect(transport.openStreams).toBe(0));
    const again = dial(dialer.transport, address);
    await vi.waitFor(() => expect(door.accepted).toHaveLength(3));
    expect(again.events).toEqual(["opened"]);
  });

  test("more unsent than maxUnsentBytes fails the stream with overLimit, the other side with reset", async () => {
    const { door, address } = await bound();
    const dialer = await bound({ maxUnsentBytes: 1 << 20 });
    const near = dial(dialer.transport, address);
    await vi.waitFor(() => expect(door.accepted).toHaveLength(1));
    near.stream?.write(new Uint8Array(1_000));
    near.stream?.write(new Uint8Array(2 << 20));
    expect(near.events).toEqual(["opened"]);
    near.stream?.write(new Uint8Array(1));
    await vi.waitFor(() => expect(door.accepted[0]?.events.at(-1)).toBe("reset"));
    expect(near.events).toEqual(["opened", "overLimit"]);
    expect(dialer.transport.openStreams).toBe(0);
  });

  test("a peer that ends and never reads does not hold our bytes beyond lingerMs", async () => {
    const at = await unknownPeer((socket) => {
      socket.on("error", () => {});
      socket.end();
    });
    const { transport } = await bound({ lingerMs: 100 });
    const near = dial(transport, at);
    await vi.waitFor(() => expect(near.events).toEqual(["opened", "ended"]));
    near.stream?.write(new Uint8Array(24 << 20));
    const finishedAt = performance.now();
    near.stream?.finish();
    expect(transport.openStreams).toBe(1);
    await vi.waitFor(() => expect(transport.openStreams).toBe(0), { interval: 5 });
    expect(performance.now() - finishedAt).toBeGreaterThan(30);
    expect(near.events).toEqual(["opened", "ended"]);
  });
});

describe("what the network does is heard, never thrown", () => {
  test("a reset right behind data is no end", async () => {
    const { transport, door, address } = await bound();
    const socket = connect({ host: "127.0.0.1", port: addressPort(address) });
    await new Promise((resolve) => socket.on("connect", resolve));
    await vi.waitFor(() => expect(door.accepted).toHaveLength(1));
    socket.write(new Uint8Array(8 << 20));
    socket.resetAndDestroy();
    await vi.waitFor(() => expect(door.accepted[0]?.events).not.toEqual([]));
    await closed(transport);
    expect(door.accepted[0]?.events).toEqual(["reset"]);
  });

  test.each(["127.0.0.1:0", "[::ffff:127.0.0.1]:1"])("a dial to %s is refused", async (to) => {
    const { transport } = await bound();
    const near = dial(transport, parseAddress(to));
    await vi.waitFor(() => expect(near.events).toEqual(["refused"]));
    expect(transport.openStreams).toBe(0);
  });

  test("a dial that the system connects to itself is refused, and frees the port", async () => {
    const { transport } = await bound();
    const gone = await bound();
    await gone.transport.close();
    // The system chooses this source port by chance, about once in some thousand dials.
    const spy = vi.spyOn(net, "connect").mockImplementationOnce((options: unknown) => {
      const dialed = options as TcpNetConnectOpts;
      return net.createConnection({ ...dialed, localPort: dialed.port });
    });
    onTestFinished(() => spy.mockRestore());
    const near = dial(transport, gone.address);
    near.stream?.write(Uint8Array.of(1));
    await vi.waitFor(() => expect(near.events).not.toEqual([]));
    expect(spy).toHaveBeenCalledOnce();
    expect(near.events).toEqual(["refused"]);
    await closed(transport);
    expect([near.events, near.received]).toEqual([["refused"], 0]);
    expect((await bound({ bind: gone.address })).address).toBe(gone.address);
  });

  test("a peer that goes away while we write fails the stream once", async () => {
    const at = await unknownPeer((socket) => {
      socket.on("error", () => {});
      socket.once("data", () => socket.destroy());
      socket.resume();
    });
    const { transport } = await bound();
    const near = dial(transport, at);
    const timer = setInterval(() => near.stream?.write(new Uint8Array(100_000)), 1);
    onTestFinished(() => clearInterval(timer));
    await vi.waitFor(() => expect(near.events).toContain("reset"));
    await closed(transport);
    expect(near.events.filter((event) => event === "reset")).toHaveLength(1);
    expect(transport.openStreams).toBe(0);
  });

  test("no socket is left after exchanges and aborts in every phase", async () => {
    const server = await bound();
    const { transport } = await bound();
    for (let round = 0; round < 60; round++) {
      const near = dial(transport, server.address);
      near.stream?.write(new Uint8Array(round * 1_000));
      const steps = [
        (): void => near.stream?.abort(),
        (): unknown => setImmediate(() => near.stream?.abort()),
        (): void => {
          near.stream?.finish();
          setImmediate(() => near.stream?.abort());
        },
        // Real time: an abort is right at any moment.
        (): unknown => setTimeout(() => near.stream?.abort(), 5),
      ];
      steps[round % steps.length]?.();
    }
    await vi.waitFor(() => {
      // On a busy machine some arrive late.
      for (const far of server.door.accepted) {
        far.stream?.finish();
        far.stream?.abort();
      }
      expect(transport.openStreams + server.transport.openStreams).toBe(0);
    });
  });
});

describe("bind says what is wrong and what to do", () => {
  test("an address of another machine", async () => {
    const transport = new TcpStreams({ bind: "203.0.113.1:0" });
    await expect(transport.bind(new Door())).rejects.toMatchObject({
      code: "ERR_ADDRESS_UNAVAILABLE",
      message: expect.stringMatching(/TCP 203\.0\.113\.1:0.*no such address/),
    });
    await transport.close();
  });

  test("closed meanwhile", async () => {
    const transport = new TcpStreams({ bind: FREE });
    const binding = transport.bind(new Door());
    const closing = transport.close();
    await expect(binding).rejects.toMatchObject({ code: "ERR_STATE" });
    await closing;
  });
});

describe("a stream that encrypts", () => {
  /** A record is its plaintext and one more byte. */
  async function sealing() {
    const { transport, door, address } = await bound();
    const dialed = dial(transport, address);
    await vi.waitFor(() => expect([dialed.events, door.accepted.length]).toEqual([["opened"], 1]));
    const stream = dialed.stream as TransportStream;
    const records: number[] = [];
    const write = (...sizes: number[]): void => {
      for (const size of sizes) stream.write(new Uint8Array(size));
    };
    write(7);
    stream.sealWith?.({
      seal({ length }) {
        records.push(length);
        return new Uint8Array(length + 1);
      },
    });
    return { stream, records, write, other: door.accepted[0] as Heard };
  }

  test("combines small writes, keeps their order, and has an empty record only at its end", async () => {
    const { stream, records, write, other } = await sealing();
    write(1, 2, 5000, 0, 6000, 3, 4);
    stream.finish();
    expect(records).toEqual([3, 5000, 6000, 7, 0]);
    await vi.waitFor(() => expect(other.events).toContain("ended"));
    expect(other.received).toBe(7 + 11_010 + 5);
  });

  test("does not reuse the buffer of a record that waits for a slow reader", async () => {
    const { transport } = await bound();
    const sockets: Socket[] = [];
    const dialed = dial(transport, await unknownPeer((socket) => sockets.push(socket)));
    await vi.waitFor(() => expect([dialed.events, sockets.length]).toEqual([["opened"], 1]));
    const stream = dialed.stream as TransportStream;
    const buffers = new Set<ArrayBufferLike>();
    stream.sealWith?.({
      seal(plain, allocate = (size) => new Uint8Array(size)) {
        const sealed = allocate(plain.length);
        sealed.set(plain);
        buffers.add(sealed.buffer);
        return sealed;
      },
    });
    // The total exceeds what the system buffers for a peer that does not read.
    const sent = Array.from({ length: 200 }, (_, i) => Buffer.alloc(60_000, i));
    for (const bytes of sent) {
      stream.write(bytes);
      await turn();
    }
    expect(buffers.size).toBeLessThan(sent.length);
    stream.finish();
    const received = Buffer.concat(await (sockets[0] as Socket).toArray());
    expect(received.equals(Buffer.concat(sent))).toBe(true);
  });

  test.for<[string, number[][], number[]]>([
    ["many small writes", [[1, 1, 1, 1, 1]], [1, 4]],
    ["two flushes in one iteration", [[1], [2]], [1, 2]],
  ])("collects the writes of whole iterations for a while after %s", async ([, ticks, first]) => {
    const { records, write } = await sealing();
    const iteration = async (...writes: number[][]): Promise<number[]> => {
      for (const sizes of writes) {
        write(...sizes);
        await new Promise((resolve) => process.nextTick(resolve));
      }
      await turn();
      return records.splice(0);
    };
    await turn();
    expect(await iteration(...ticks)).toEqual(first);
    expect(await iteration([10], [20])).toEqual([30]);
    for (let i = 0; i < 8; i++) expect(await iteration([5])).toEqual([5]);
    expect(await iteration([10], [20])).toEqual([10, 20]);
  });
});
