/** A network without the key records streams, replays them, and redirects offers. */
import { afterEach, describe, expect, test, vi } from "vitest";
import { HostEffects } from "../../../runtime/driver/host-effects.ts";
import { HearsayNode } from "../../../node/node.ts";
import { resolveNodeOptions } from "../../../node/options/resolve-options.ts";
import type { Transport } from "../../../runtime/host/transport.ts";
import type { Address, StreamId } from "../../kernel/index.ts";
import {
  bytesOf,
  hasHandshake,
  replay,
  Wiretap,
} from "../../../../../simulator/src/test/wiretap.ts";
import type { TappedStream } from "../../../../../simulator/src/test/wiretap.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const SECRET = "c2VjcmV0LW9mLXRoZS1yZXBsYXlzLTAxMjM0NTY3ODk";
/** Far larger than any member list here, so the size of a stream shows whether it has carried data. */
const PADDING = "x".repeat(20_000);
const KINDS = ["channel", "message", "request", "topic"];

/** Nodes whose names are in `old` start without the handshake. `ran` has each call of a listener. */
function site(old: Set<string>) {
  const tap = new Wiretap();
  const ran: string[] = [];
  const made = {
    outsider: undefined as Transport | undefined,
    isMute: false,
  };
  const cluster = new VirtualCluster({
    network: { latencyMs: [1, 3] },
    makeNode(options, { noise, ...ports }) {
      const own = old.has(options.name) ? ports : { ...ports, noise: noise! };
      const tapped = tap.on(options.name, own);
      const transport: typeof ports.transport = (...where) => {
        if (options.name === "outsider") return (made.outsider = ports.transport(...where));
        const inner = tapped.transport(...where);
        return {
          ...inner,
          send: (to, bytes) => void (made.isMute || inner.send(to, bytes)),
        };
      };
      // Only a node that admits peers without the handshake can be misled into the old format.
      // Watches would bring a restarted member's tags too soon for the tests of stale tags.
      const lenient = { ...options, requireHandshake: false, membership: { watches: false } };
      return new HearsayNode(resolveNodeOptions(lenient), { ...own, transport });
    },
  });
  const channels = new Map<string, { send(to: string, text: string): Promise<unknown> }>();
  const program = (node: HearsayNode): void => {
    const note = (kind: string, text: unknown) =>
      void ran.push(`${kind} ${node.name} ${String(text).split(" ")[0]}`);
    node.handle("work", (text) => note("request", text));
    node.on("message", ({ payload }) => note("message", new TextDecoder().decode(payload)));
    channels.set(node.name, node.channel("c", { message: (text) => note("channel", text) }));
    // With history, a restarted node gets earlier messages again by design.
    node.topic("t", { history: false }).subscribe(({ value }) => note("topic", value));
  };
  let count = 0;
  /** Sends data of each kind, and ignores failures. */
  const talk = async (from: string, to: string): Promise<void> => {
    const [node, text] = [cluster.node(from), `${++count} ${PADDING}`];
    void Promise.allSettled([
      node.requestTo(to, "work", text, { timeoutMs: 2000 }),
      node.send(to, new TextEncoder().encode(text), { reliable: true }),
      channels.get(from)!.send(to, text),
      node.topic("t").publish(text),
    ]);
    await cluster.sleep("3s");
  };
  const form = async (names: readonly string[]): Promise<void> => {
    await cluster.form(names, { secret: SECRET }, program);
    await cluster.launch({ name: "outsider" });
    await cluster.sleep("3s");
  };
  /** Resolves with the bytes that each stream was answered with. */
  const replayAll = async (streams = tap.streams.filter(({ isDialed }) => isDialed)) => {
    const answers: number[] = [];
    for (const one of streams)
      answers.push(await replay(one, made.outsider!, () => cluster.sleep(50)));
    return answers;
  };
  return { cluster, tap, ran, made, program, talk, form, replayAll };
}

const kindsOf = (calls: readonly string[]) =>
  [...new Set(calls.map((call) => call.split(" ")[0]))].toSorted();
const repeated = (calls: readonly string[]) => calls.filter((call, i) => calls.indexOf(call) !== i);
/** Streams that have carried data which the cluster key alone decrypts. */
const exposed = (streams: readonly TappedStream[]) =>
  streams.filter((one) => !hasHandshake(one) && bytesOf(one.sent) > PADDING.length);

/** Only a link carries more than one padding. */
const linksOf = (name: string, streams: readonly TappedStream[]) =>
  streams.filter(
    ({ node, isDialed, sent }) => node === name && isDialed && bytesOf(sent) > 2 * PADDING.length,
  );
const closedPort = (address: Address) => address.replace(/:\d+$/u, ":1") as Address;

afterEach(() => void vi.restoreAllMocks());

describe("a network that replays whole streams", () => {
  async function scenario(old: readonly string[], steps = ["later", "a", "b", "both"]) {
    const { cluster, ran, talk, form, replayAll } = site(new Set(old));
    await cluster.run(
      async () => {
        await form(["a", "b"]);
        for (const step of steps) {
          await talk("a", "b");
          await talk("b", "a");
          if (step === "later") {
            await replayAll();
            await cluster.sleep("1m");
          }
          if (step === "both") await cluster.kill("b");
          for (const name of ["a", "b"])
            if (step === name || step === "both") await cluster.restart(name);
          // Before the members have new links, and after that.
          for (const wait of [0, 5000]) {
            await cluster.sleep(wait);
            await replayAll();
          }
        }
      },
      { within: "2h" },
    );
    return ran;
  }

  test("runs no handler twice: at once, later, and after restarts of either side", async () => {
    const ran = await scenario([]);
    expect(repeated(ran)).toEqual([]);
    for (const kind of ["channel", "message", "request"]) {
      expect(
        ran.filter((call) => call.startsWith(kind)),
        kind,
      ).toHaveLength(8);
    }
    expect(kindsOf(ran)).toEqual(KINDS);
  });

  test("runs handlers twice without the handshake", async () => {
    // Requests, channels and topics also have sequence numbers of their own.
    expect(kindsOf(repeated(await scenario(["a", "b"], ["later"])))).toEqual(["message"]);
  });
});

describe("no downgrade", () => {
  /** Sends each second dial of `a` to `b`, beginning with the next one, to another address. */
  function redirectOffers({ cluster, tap }: ReturnType<typeof site>, target: Address, share = 2) {
    let dials = 0;
    const { address } = cluster.node("b");
    tap.route = (node, to) =>
      node === "a" && to === address && dials++ % share === 0 ? target : to;
    return () => dials;
  }

  test.each([
    ["redirected to an old node", 1],
    ["redirected to an old node", 2],
    ["refused", 1],
    ["refused", 2],
  ])(
    "when offers are %s (one dial in %i), no data goes out in the old format",
    async (how, share) => {
      const here = site(new Set(["old"]));
      const { cluster, tap, ran, talk } = here;
      await cluster.run(async () => {
        await here.form(["a", "b"]);
        const old = await cluster.launch({ name: "old", secret: SECRET });
        const target = how === "refused" ? closedPort(old.address) : old.address;
        const dials = redirectOffers(here, target, share);
        await cluster.restart("b");
        await cluster.sleep("3s");
        for (let i = 0; i < 6; i++) await talk("a", "b");
        expect(dials()).toBeGreaterThan(5);
        expect(exposed(tap.streams)).toEqual([]);
        const { noHandshake = 0 } = cluster.node("a").stats().envelopeDrops;
        expect(noHandshake > 0).toBe(how !== "refused");
        tap.route = (_, to) => to;
        await cluster.sleep("30s");
        ran.length = 0;
        await talk("a", "b");
        expect(kindsOf(ran.filter((call) => call.includes(" b ")))).toEqual(KINDS);
      });
    },
  );

  /** `b` was upgraded, and `a` still has its old tags. Returns the streams with exposed data. */
  async function staleTags(unchecked: readonly ("dialer" | "acceptor")[]) {
    const { requireHandshake } = HostEffects.prototype;
    let hellos = 0;
    vi.spyOn(HostEffects.prototype, "requireHandshake").mockImplementation(function (
      this: HostEffects,
      stream: StreamId,
    ) {
      if (this.wrapped(stream)?.isOldFormat === true) hellos++;
      if (!unchecked.includes(stream > 0 ? "dialer" : "acceptor"))
        requireHandshake.call(this, stream);
    });
    const old = new Set(["b", "old"]);
    const here = site(old);
    const { cluster, tap, made } = here;
    return cluster.run(async () => {
      await here.form(["a", "b"]);
      const { address } = await cluster.launch({ name: "old", secret: SECRET });
      old.delete("b");
      made.isMute = true;
      await cluster.kill("b");
      await cluster.launch({ name: "b", secret: SECRET }, here.program);
      tap.streams.length = 0;
      redirectOffers(here, address);
      // The first request only learns that the session with the earlier process is over.
      for (let i = 0; i < 2; i++) {
        await cluster
          .node("a")
          .requestTo("b", "work", PADDING, { timeoutMs: 500 })
          .catch(() => {});
      }
      expect(hellos).toBeGreaterThan(0);
      return exposed(tap.streams);
    });
  }

  test("a link in the old format ends when its hello advertises the handshake", async () => {
    expect(await staleTags([])).toEqual([]);
  });

  test.each(["dialer", "acceptor"] as const)(
    "also if the %s does not check the hello",
    async (side) => {
      expect(await staleTags([side])).toEqual([]);
    },
  );

  test("a planted fault is found: neither side checks the hello", async () => {
    expect(await staleTags(["dialer", "acceptor"])).not.toEqual([]);
  });

  test("a link that was recorded before its dialer's upgrade is refused", async () => {
    const old = new Set(["a"]);
    const { cluster, tap, ran, talk, form, replayAll } = site(old);
    await cluster.run(async () => {
      await form(["a", "b"]);
      await cluster.restart("a");
      await cluster.sleep("3s");
      await talk("a", "b");
      const links = linksOf("a", tap.streams);
      expect(links).toHaveLength(1);
      old.clear();
      await cluster.restart("a");
      await cluster.restart("b");
      await cluster.sleep("10s");
      tap.streams.length = 0;
      const answers = replayAll(links);
      await cluster.sleep(70);
      await talk("b", "a");
      expect(await answers).toEqual([0]);
      expect(exposed(tap.streams)).toEqual([]);
      expect(repeated(ran)).toEqual([]);
    });
  });

  test("a recorded link carries nothing once its dialer's advertisement is known", async () => {
    const old = new Set(["a"]);
    const { cluster, tap, ran, made, program, talk, form } = site(old);
    await cluster.run(async () => {
      await form(["a", "b"]);
      await cluster.restart("a");
      await cluster.sleep("3s");
      await talk("a", "b");
      const [link] = linksOf("a", tap.streams);
      old.clear();
      await cluster.kill("b");
      // Only the replay gives `b` a link, and `b` does not know `a` yet.
      tap.route = (node, to) => (node === "a" ? closedPort(to) : to);
      const { address } = await cluster.restart("a");
      const b = await cluster.launch({ name: "b", secret: SECRET }, program);
      tap.streams.length = 0;
      const pauses = [10, 8000, 10];
      const answer = replay(link!, made.outsider!, () => cluster.sleep(pauses.shift()!));
      await cluster.sleep(100);
      await b.join(address);
      const replayed = tap.streams.find(({ node, isDialed }) => node === "b" && !isDialed)!;
      const before = bytesOf(replayed.sent);
      await cluster.sleep("1s");
      await talk("b", "a");
      expect(before).toBeGreaterThan(0);
      expect(await answer).toBe(before);
      tap.route = (_, to) => to;
      await cluster.sleep("30s");
      await talk("b", "a");
      expect(kindsOf(ran.filter((call) => call.endsWith(" a 3")))).toEqual(KINDS);
      expect(exposed(tap.streams)).toEqual([]);
    });
  });

  test("a member that is rolled back to the old format is reached again", async () => {
    const old = new Set<string>();
    const { cluster, ran, talk, form } = site(old);
    await cluster.run(async () => {
      await form(["a", "b"]);
      await talk("a", "b");
      old.add("b");
      await cluster.restart("b");
      await cluster.sleep("5s");
      for (const [from, to] of ["ab", "ba"] as const) {
        ran.length = 0;
        await talk(from!, to!);
        expect(kindsOf(ran.filter((call) => call.includes(` ${to} `)))).toEqual(KINDS);
      }
    });
  });
});
