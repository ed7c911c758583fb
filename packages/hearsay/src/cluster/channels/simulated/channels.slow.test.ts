/** `node.channel` as programs use it, in virtual time. */
import { expect, test } from "vitest";
import type { HearsayError } from "../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

type Trio = readonly [a: HearsayNode, b: HearsayNode, c: HearsayNode];

async function withTrio(program: (nodes: Trio, cluster: VirtualCluster) => Promise<void>) {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => program(await cluster.form(["a", "b", "c"]), cluster));
}

/** Opens the channel `c`, and notes all that its listener hears. */
function listen(node: HearsayNode) {
  const heard: unknown[] = [];
  const channel = node.channel("c", {
    up: (member) => heard.push(`up ${member}`),
    down: (member, lost) => heard.push(`down ${member} ${lost}`),
    message: (value) => void heard.push(value),
  });
  return { channel, heard };
}

function troublesOf(node: HearsayNode): string[] {
  const codes: string[] = [];
  node.on("trouble", ({ error }) => void codes.push((error as HearsayError).code));
  return codes;
}

test("values arrive in order between up and down, bytes as bytes, only where it is open", async () => {
  await withTrio(async ([a, b], cluster) => {
    const [ours, theirs] = [listen(a), listen(b)];
    const values = [
      1,
      undefined,
      { a: [null] },
      new Uint8Array(3),
      new Uint8Array(200_000).fill(7),
    ];
    for (const value of values) void ours.channel.publish(value);
    await ours.channel.ready();
    expect(ours.channel.members()).toEqual(["b"]);
    await ours.channel.close();
    await cluster.sleep("100ms");
    expect(theirs.heard.map(String)).toEqual(["up a", ...values, "down a 0"].map(String));
    expect(theirs.heard[4]).toHaveProperty("buffer.byteLength", 3);
    await expect(ours.channel.send("b", 1)).rejects.toMatchObject({ code: "ERR_STATE" });
  });
});

test("a slow listener makes the sender wait, and flush waits for the listener", async () => {
  await withTrio(async ([a, b], cluster) => {
    let [sent, handled] = [0, 0];
    b.channel("c", { message: () => cluster.sleep("100ms").then(() => handled++) });
    const channel = a.channel("c");
    for (; sent < 50; sent++) {
      await channel.send("b", new Uint8Array(100_000));
      expect(sent - handled).toBeLessThanOrEqual(11);
    }
    await channel.flush("b");
    expect(handled).toBe(50);
  });
});

test("a value for a member without the channel is reported, and leaves no gap later", async () => {
  await withTrio(async ([a, b]) => {
    const troubles = troublesOf(a);
    const { channel } = listen(a);
    await channel.send("b", 1);
    await expect(channel.flush("b")).rejects.toMatchObject({ code: "ERR_NO_HANDLER" });
    expect(troubles).toEqual(["ERR_NO_HANDLER"]);
    const { heard } = listen(b);
    await channel.send("b", 2);
    await channel.flush();
    expect(heard).toEqual(["up a", 2]);
    await expect(channel.send("z", 1)).rejects.toMatchObject({ code: "ERR_UNKNOWN_MEMBER" });
  });
});

test("a crash is noticed at once, with what it may have cost, and a restart is a new member", async () => {
  await withTrio(async ([a, b], cluster) => {
    const { channel, heard } = listen(a);
    listen(b);
    await channel.send("b", 1);
    await channel.flush();
    cluster.pause("b");
    await channel.send("b", 2);
    const flushed = channel.flush().catch((error) => error.code);
    await cluster.kill("b");
    await cluster.sleep("100ms");
    expect(heard).toEqual(["up b", "down b 1"]);
    expect(await flushed).toBe("ERR_SEND");
    listen(await cluster.restart("b"));
    await cluster.until(() => heard.length === 3);
    expect(heard[2]).toBe("up b");
  });
});

test("an exception of the listener is a trouble, and costs no other value", async () => {
  await withTrio(async ([a, b]) => {
    const troubles = troublesOf(b);
    const seen: unknown[] = [];
    b.channel("c", {
      message: (value) => {
        seen.push(value);
        if (value === 1) throw Object.create(null);
        return value === 2 ? Promise.reject(new Error("no")) : undefined;
      },
    });
    const channel = a.channel("c");
    for (const value of [1, 2, 3]) void channel.send("b", value);
    await channel.flush();
    expect(seen).toEqual([1, 2, 3]);
    expect(troubles).toEqual(["ERR_HANDLER", "ERR_HANDLER"]);
  });
});

test.each(["close", "stop"] as const)(
  "a script that publishes before it has joined, and calls %s, loses nothing",
  async (end) => {
    await withTrio(async ([a], cluster) => {
      const { heard } = listen(a);
      const script = cluster.createNode({ name: "script", seeds: ["b"] });
      await script.channel("c").publish("hello");
      await script.start();
      await script[end]();
      expect(heard).toContain("hello");
    });
  },
);

test("a member that is far behind is given up, and the others miss nothing", async () => {
  await withTrio(async ([a, b, c], cluster) => {
    let count = 0;
    const { channel, heard } = listen(a);
    b.channel("c", { message: () => new Promise(() => {}) });
    c.channel("c", { message: () => void count++ });
    await channel.ready();
    for (let i = 0; i < 8; i++) void channel.publish(new Uint8Array(8 << 20));
    await channel.flush("c");
    await expect(channel.send("b", 1)).rejects.toMatchObject({ code: "ERR_QUEUE_FULL" });
    await channel.publish(1);
    await cluster.until(() => count === 9);
    expect(heard).toContain("down b 8");
  });
});

test("a channel that is closed and opened again at once goes on", async () => {
  await withTrio(async ([a, b], cluster) => {
    const theirs = listen(b);
    await listen(a).channel.close();
    const { channel } = listen(a);
    await channel.send("b", 1);
    await channel.flush();
    await theirs.channel.send("a", 2);
    await theirs.channel.flush();
    await cluster.sleep("1s");
    expect(theirs.heard.slice(-2)).toEqual(["up a", 1]);
    expect([channel.members(), theirs.channel.members()]).toEqual([["b"], ["a"]]);
  });
});

test("a member that is up gets values, also from a node that still waits for its seeds", async () => {
  await withTrio(async ([a, b, c], cluster) => {
    // A third member would report the exit of the first process, and so end the conversation.
    await c.close();
    listen(a);
    const { heard } = listen(b);
    await cluster.sleep("1s");
    await cluster.kill("a");
    const again = await cluster.launch({ name: "a", seeds: ["10.9.9.9:1"] });
    const { channel } = listen(again);
    await cluster.until(() => channel.members().includes("b"), { within: "2s" });
    await channel.send("b", "early");
    await cluster.sleep("10ms");
    expect(heard).toContain("early");
  });
});

test("wrong arguments are refused at once", async () => {
  await withTrio(async ([a]) => {
    const channel = a.channel("c");
    expect(() => a.channel("c")).toThrow("not open yet");
    expect(() => a.channel("")).toThrow("1 to 128 bytes");
    expect(() => a.channel("d", { mesage: () => {} } as never)).toThrow("mesage");
    await expect(channel.publish(new Map())).rejects.toMatchObject({ code: "ERR_OPTION" });
    const large = channel.publish(new Uint8Array((64 << 20) + 1));
    await expect(large).rejects.toMatchObject({ code: "ERR_MESSAGE_TOO_LARGE" });
  });
});

test("broken connections lose, repeat and reorder no value", async () => {
  await withTrio(async ([a, b], cluster) => {
    const [{ channel }, { heard }] = [listen(a), listen(b)];
    const values = Array.from({ length: 30 }, (_, i) => i);
    for (const value of values) {
      await channel.send("b", value);
      if (value % 10 === 5) cluster.links.silence();
      await cluster.sleep("500ms");
    }
    await channel.flush();
    expect(heard).toEqual(["up a", ...values]);
  });
});

test.each([
  ["node", 7000],
  ["channel", 5000],
])("a stuck receiver delays %s.close() by about %i ms, and is reported", async (what, ms) => {
  await withTrio(async ([a, b], cluster) => {
    const troubles = troublesOf(a);
    b.channel("c", { message: () => new Promise(() => {}) });
    const { channel } = listen(a);
    await channel.send("b", 1);
    const began = cluster.now();
    await (what === "node" ? a : channel).close();
    expect(Math.abs(cluster.now() - began - ms)).toBeLessThan(1000);
    expect(troubles).not.toEqual([]);
  });
});
