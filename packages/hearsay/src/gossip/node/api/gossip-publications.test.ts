/** Back-pressure, flushes and shutdown of a publisher. The protocol is real, and the test answers for its peer. */
import { describe, expect, test } from "vitest";
import type { HearsayError } from "../../../core/kernel/index.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { storedSizeOf } from "../../broadcast/index.ts";
import type { ReliableCommand } from "../../reliable-broadcast/index.ts";
import type { Sent } from "../../../core/composition/test/outputs.ts";
import type { ReliableMessage } from "../../reliable-broadcast/wire.ts";
import { ScriptedNode, upTo } from "../../reliable-broadcast/test/scripted-node.ts";
import type { Setup } from "../../reliable-broadcast/test/scripted-node.ts";
import { GossipPublications } from "./gossip-publications.ts";

const MIB = 1 << 20;
const STOPPED = Object.assign(new Error("the node has stopped"), { code: "ERR_CLOSED" });

/** The state of a call: "waiting", "done", or the code of its error. */
interface Call {
  state: string;
}

function watch(promise: Promise<void> | undefined): Call {
  const call = { state: promise === undefined ? "done" : "waiting" };
  promise?.then(
    () => (call.state = "done"),
    ({ code }: HearsayError) => (call.state = code),
  );
  return call;
}

/** By default, the log holds 16 messages, so four messages can be unconfirmed. */
class Publisher {
  readonly clock = new SteppedClock();
  readonly node: ScriptedNode;
  readonly publications: GossipPublications;
  /** The commands that the protocol has got, with "flush" for the confirmation of a flush. */
  readonly commands: string[] = [];
  /** The first byte of each published message. */
  readonly published: (number | undefined)[] = [];
  readonly warnings: string[] = [];
  /** Whether a link has too much unsent data. */
  isCongested = false;
  timers = 0;
  readonly #stop = new AbortController();
  readonly #offers: Sent<ReliableMessage, "offer">[] = [];

  constructor({ isFirst = false, ...setup }: Setup & { isFirst?: boolean } = {}) {
    const node = (this.node = new ScriptedNode({ maxCount: 16, ...setup }));
    node.findings.isFirst = isFirst;
    const running = {
      known: node.known,
      options: { protocol: setup.hasDatagrams ? "pushpull" : "plumtree" },
      maxPayloadBytes: 64 * MIB,
      repair: node.repair,
      reliable: node.machine,
      broadcast: node.machine,
      view: {
        get size() {
          return node.view.length;
        },
      },
      machine: { isWaitedFor: () => this.isCongested },
      driver: { command: (_: string, command: ReliableCommand) => this.#command(command) },
      ports: { clock: { now: this.clock.now, wake: this.#wake.bind(this) } },
      signal: this.#stop.signal,
    };
    this.publications = new GossipPublications(running as never, ({ code }) =>
      this.warnings.push(code),
    );
  }

  /** Publishes messages, and returns the last call. */
  publish(count = 1, bytes = 1): Call {
    return upTo(count)
      .map(() => watch(this.publications.publish("t", new Uint8Array(bytes))))
      .at(-1)!;
  }

  flush(): Call {
    return watch(this.publications.flush());
  }

  handOver(): Call {
    return watch(this.publications.handOver());
  }

  async stop(): Promise<void> {
    this.#stop.abort(STOPPED);
    this.publications.close(STOPPED);
    await this.clock.advance();
  }

  /** The peer confirms the latest offer. */
  async peerConfirms(): Promise<void> {
    this.#dispatch(this.node.answer(this.#offers.at(-1)!));
    await this.clock.advance();
  }

  /** The link ends, and the peer's address refuses the next connection. */
  async peerRefuses(): Promise<void> {
    this.node.linkDown("a");
    this.#dispatch(this.node.confirm());
    this.node.linkDown("a", "refused");
    this.#dispatch(this.node.runUntil(this.clock.now()));
    await this.clock.advance();
  }

  #wake(at: number, callback: () => void): () => void {
    let isPending = true;
    const end = (): void => {
      if (isPending) this.timers--;
      isPending = false;
      cancel();
    };
    const cancel = this.clock.wake(at, () => (end(), callback()));
    this.timers++;
    return end;
  }

  #command(command: ReliableCommand): void {
    this.commands.push(command.type === "confirm" && command.isFlush ? "flush" : command.type);
    if (this.commands.length > 5000)
      throw new Error("the publisher repeats its commands endlessly");
    this.node.now = this.clock.now();
    this.#dispatch(this.node.command(command));
  }

  #dispatch(outputs: ScriptedNode): void {
    this.#offers.push(...outputs.sent("offer"));
    this.published.push(...outputs.delivered.map(({ payload }) => payload[0]));
    for (const type of outputs.eventTypes) {
      if (type === "publicationsConfirmed" || type === "noPeerLeft") this.publications.onProgress();
      if (type === "handedOver") this.publications.onHandedOver();
    }
  }
}

/** The size of a payload that takes so many bytes in the log. */
const taking = (bytes: number) => bytes - storedSizeOf(undefined);
const withCode = (code: string) => expect.objectContaining({ code });

describe("publish()", () => {
  test("copies the payload, so that the caller can reuse its buffer", async () => {
    const publisher = new Publisher();
    const buffer = Buffer.alloc(1);
    for (const value of upTo(6)) watch(publisher.publications.publish("t", buffer.fill(value)));
    await publisher.peerConfirms();
    expect(publisher.published).toEqual(upTo(6));
    const { messages } = publisher.node
      .fetch([{ origin: "self", epoch: 1, numbers: [1, 6] }])
      .only("fetched");
    expect(messages.map(({ topic, payload }) => [topic, payload?.[0]])).toEqual(
      upTo(6).map((value) => ["t", value]),
    );
  });

  test("refuses a payload that is too large", () => {
    const publisher = new Publisher();
    expect(() => publisher.publish(1, 64 * MIB + 1)).toThrow(withCode("ERR_MESSAGE_TOO_LARGE"));
    expect(publisher.commands).toEqual([]);
  });

  test.for([{ maxCount: 16 }, { maxCount: 1000, maxBytes: 16_000 }])(
    "asks for a confirmation at an eighth of the log, and waits at a quarter: %j",
    async (limits) => {
      const publisher = new Publisher(limits);
      const calls = upTo(7).map(() => publisher.publish(1, taking(1000)));
      const waiting = () => calls.filter(({ state }) => state === "waiting").length;
      expect(waiting()).toBe(3);
      await publisher.clock.advance(100);
      expect(publisher.commands.splice(0)).toEqual([
        "publish",
        "publish",
        "confirm",
        "publish",
        "publish",
      ]);
      await publisher.peerConfirms();
      expect(publisher.commands).toEqual(["confirm", "publish", "publish"]);
      expect([waiting(), publisher.publications.count, publisher.timers]).toEqual([1, 6, 1]);
    },
  );

  test("waits if the message would evict an unconfirmed message, and no smaller message overtakes it", async () => {
    const publisher = new Publisher({ maxBytes: 16_000 });
    publisher.publish(1, taking(1000));
    const calls = [publisher.publish(1, taking(15_001)), publisher.publish()];
    expect(publisher.commands).toEqual(["publish", "confirm"]);
    await publisher.peerConfirms();
    expect(calls).toEqual([{ state: "done" }, { state: "waiting" }]);
  });

  test("accepts a message that fills the whole log", () => {
    expect(new Publisher({ maxBytes: 16_000 }).publish(1, taking(16_000)).state).toBe("done");
  });

  test.for([
    [false, 256],
    [true, 64],
  ] as const)(
    "begins with a smaller window for rumors (%s): %i messages",
    ([hasDatagrams, count]) => {
      const publisher = new Publisher({ maxCount: 1024, hasDatagrams });
      publisher.publish(260);
      expect(publisher.published).toHaveLength(count);
    },
  );

  test("with rumors waits at a quarter of a small log too", () => {
    const publisher = new Publisher({ hasDatagrams: true });
    publisher.publish(9);
    expect(publisher.published).toHaveLength(4);
  });

  test("with rumors widens the window after a confirmation, up to a quarter of the log's bytes", async () => {
    const publisher = new Publisher({ maxCount: 4096, maxBytes: MIB, hasDatagrams: true });
    publisher.publish(100);
    await publisher.peerConfirms();
    expect(publisher.published).toHaveLength(100);

    const large = new Publisher({ maxCount: 4096, maxBytes: MIB, hasDatagrams: true });
    large.publish(33);
    await large.peerConfirms();
    expect([
      large.publish(1, taking(MIB / 4 - storedSizeOf(new Uint8Array(1)))),
      large.publish(),
    ]).toEqual([{ state: "done" }, { state: "waiting" }]);
  });

  test("waits while a link is congested, and checks every 20 ms", async () => {
    const publisher = new Publisher();
    publisher.isCongested = true;
    const call = publisher.publish();
    await publisher.clock.advance(50);
    publisher.publications.release();
    publisher.isCongested = false;
    await publisher.clock.advance(9);
    expect(call.state).toBe("waiting");
    await publisher.clock.advance(1);
    expect([call.state, publisher.timers]).toEqual(["done", 0]);
  });

  test("queues up to 64 MiB, and counts no message that was rejected or published", async () => {
    const publisher = new Publisher({ view: [], remembered: ["a"], linked: ["a"] });
    publisher.publish(4);
    await publisher.clock.advance(60_000);
    const calls = [publisher.publish()];
    await publisher.clock.advance(20);
    calls.push(publisher.publish(2, 100));
    await publisher.peerConfirms();
    expect(calls).toEqual([{ state: "ERR_QUEUE_FULL" }, { state: "done" }]);

    publisher.isCongested = true;
    publisher.publish(1, 64 * MIB - 1);
    expect(() => publisher.publish(1, 2)).toThrow(withCode("ERR_QUEUE_FULL"));
    expect(publisher.publish(1, 1).state).toBe("waiting");
  });

  test("queues up to 65,536 messages", () => {
    const publisher = new Publisher();
    const empty = new Uint8Array(0);
    publisher.isCongested = true;
    for (let i = 0; i < 65_536; i++) void publisher.publications.publish("t", empty);
    expect(() => publisher.publish()).toThrow(withCode("ERR_QUEUE_FULL"));
  });
});

describe("with a full window, a node with seeds", () => {
  test("rejects its queue a minute after its last publication if it has no peer", async () => {
    const publisher = new Publisher({ view: [] });
    await publisher.clock.advance(5000);
    const calls = [publisher.publish(5), publisher.publish()];
    await publisher.clock.advance(59_999);
    expect(calls[0]?.state).toBe("waiting");
    await publisher.clock.advance(1);
    expect(calls).toEqual([{ state: "ERR_QUEUE_FULL" }, { state: "ERR_QUEUE_FULL" }]);
    await publisher.clock.advance(100);
    expect(publisher.timers).toBe(0);
    expect([publisher.published.length, publisher.warnings]).toEqual([4, []]);
  });

  test("keeps waiting while it has a peer", async () => {
    const publisher = new Publisher();
    publisher.publish(4);
    await publisher.clock.advance(60_000);
    const call = publisher.publish();
    await publisher.clock.advance(100);
    expect(call.state).toBe("waiting");
  });

  test("continues after all peers have exited only for a flush", async () => {
    const publisher = new Publisher();
    const call = publisher.publish(6);
    await publisher.peerRefuses();
    const flush = publisher.flush();
    await publisher.clock.advance(100);
    expect([call.state, flush.state]).toEqual(["waiting", "waiting"]);
    await publisher.peerRefuses();
    await publisher.peerRefuses();
    expect([call.state, flush.state]).toEqual(["done", "done"]);
    expect(publisher.publish().state).toBe("waiting");
  });
});

test("a message that waits only for a congested link is not rejected", async () => {
  const publisher = new Publisher({ view: [] });
  publisher.isCongested = true;
  await publisher.clock.advance(60_000);
  const call = publisher.publish();
  await publisher.clock.advance(100);
  expect(call.state).toBe("waiting");
  publisher.isCongested = false;
  await publisher.clock.advance(20);
  expect(call.state).toBe("done");
});

describe("with a full window, a first node", () => {
  test("does not wait before it has had a peer", () => {
    expect(new Publisher({ isFirst: true, view: [] }).publish(20).state).toBe("done");
  });

  test("waits until its peers have exited", async () => {
    const publisher = new Publisher({ isFirst: true });
    const call = publisher.publish(20);
    expect(call.state).toBe("waiting");
    await publisher.peerRefuses();
    expect([call.state, publisher.warnings]).toEqual(["done", []]);
  });

  test("waits a minute for lost peers, warns once, and waits again after a peer has returned", async () => {
    const publisher = new Publisher({ isFirst: true, remembered: ["a"] });
    publisher.node.view = [];
    const call = publisher.publish(10);
    await publisher.clock.advance(59_999);
    expect([call.state, publisher.warnings]).toEqual(["waiting", []]);
    await publisher.clock.advance(21);
    expect([call.state, publisher.warnings]).toEqual(["done", ["ERR_TIMEOUT"]]);

    publisher.node.view = ["a"];
    const next = publisher.publish();
    await publisher.peerConfirms();
    publisher.node.view = [];
    await publisher.clock.advance(100);
    expect(next.state).toBe("waiting");
  });
});

describe("flush()", () => {
  test("resolves at once if nothing is unconfirmed", async () => {
    const publisher = new Publisher();
    const flush = publisher.flush();
    await publisher.clock.advance();
    expect([flush.state, publisher.commands]).toEqual(["done", []]);
  });

  test("asks once, and does not wait for later messages", async () => {
    const publisher = new Publisher();
    publisher.publish();
    const flush = publisher.flush();
    publisher.publish();
    publisher.publications.release();
    await publisher.clock.advance(100);
    expect([flush.state, publisher.commands]).toEqual(["waiting", ["publish", "flush", "publish"]]);
    await publisher.peerConfirms();
    expect(flush.state).toBe("done");
  });

  test("covers the queued messages, and makes each request for a confirmation a flush", async () => {
    const publisher = new Publisher();
    publisher.publish(9);
    publisher.commands.length = 0;
    const flush = publisher.flush();
    for (let i = 0; i < 9 && flush.state === "waiting"; i++) await publisher.peerConfirms();
    expect([flush.state, publisher.node.machine.log.confirmed]).toEqual(["done", 9]);
    expect(publisher.commands).not.toContain("confirm");
  });

  test("asks for a confirmation when a congested link lets the message go", async () => {
    const publisher = new Publisher();
    publisher.isCongested = true;
    publisher.publish();
    publisher.flush();
    publisher.isCongested = false;
    await publisher.clock.advance(20);
    expect(publisher.commands).toEqual(["publish", "flush"]);
  });

  test("does not wait for messages that were rejected", async () => {
    const publisher = new Publisher({ view: [], remembered: ["a"], linked: ["a"] });
    publisher.publish(4);
    await publisher.clock.advance(60_000);
    const calls = [publisher.publish(), publisher.flush()];
    await publisher.clock.advance(20);
    await publisher.peerConfirms();
    expect(calls).toEqual([{ state: "ERR_QUEUE_FULL" }, { state: "done" }]);
  });

  test("resolves when no peer is left, but checks that again each time", async () => {
    const publisher = new Publisher();
    publisher.publish();
    for (let i = 0; i < 2; i++) {
      const flush = publisher.flush();
      await publisher.clock.advance();
      expect(flush.state).toBe("waiting");
      await publisher.peerRefuses();
      expect(flush.state).toBe("done");
    }
  });

  test("resolves at once on a node without seeds and peers", async () => {
    const publisher = new Publisher({ isFirst: true, isStandalone: true, view: [] });
    publisher.publish();
    const flush = publisher.flush();
    await publisher.clock.advance();
    expect(flush.state).toBe("done");
  });
});

describe("at shutdown", () => {
  test.for(["peerConfirms", "peerRefuses"] as const)(
    "the hand-over and a flush resolve after %s",
    async (outcome) => {
      const publisher = new Publisher();
      publisher.publish();
      const calls = [publisher.flush(), publisher.handOver()];
      await publisher.clock.advance();
      expect(publisher.commands).toEqual(["publish", "flush", "close"]);
      expect(calls).toEqual([{ state: "waiting" }, { state: "waiting" }]);
      await publisher[outcome]();
      expect(calls).toEqual([{ state: "done" }, { state: "done" }]);
    },
  );

  test("queued messages are published before the protocol closes", async () => {
    const publisher = new Publisher();
    publisher.publish(5);
    const call = publisher.handOver();
    for (let i = 0; i < 5 && call.state === "waiting"; i++) await publisher.peerConfirms();
    expect([call.state, publisher.published.length, publisher.commands.at(-1)]).toEqual([
      "done",
      5,
      "close",
    ]);
  });

  test("a stop rejects all waiting calls and later flushes, and leaves no timer", async () => {
    const publisher = new Publisher();
    publisher.publish(4);
    const calls = [
      publisher.handOver(),
      publisher.flush(),
      publisher.publish(),
      publisher.publish(),
    ];
    await publisher.stop();
    calls.push(publisher.flush());
    await publisher.clock.advance();
    expect(calls.map(({ state }) => state)).toEqual(calls.map(() => "ERR_CLOSED"));
    expect(publisher.timers).toBe(0);
  });
});
