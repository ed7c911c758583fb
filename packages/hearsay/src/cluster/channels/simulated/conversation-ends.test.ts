/** What a sender learns about values that cross the end of a conversation. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { troublesOf } from "../../../node/test/troubles.ts";
import type { ReliableChannel } from "../api/reliable-channel.ts";

/** Opens a channel that greets each member, and records each call of `down`. */
function greet(open: (listener: object) => ReliableChannel) {
  const downs: [lost: number, wasClosed: boolean][] = [];
  const channel = open({
    up: (member: string) => void channel.send(member, "hello"),
    down: (member: string, lost: number) => void downs.push([lost, channel.wasClosedBy(member)]),
  });
  return { channel, downs };
}

test("a value for a member whose `down` event is still queued counts in that event", () => {
  const cluster = new VirtualCluster({ network: { latencyMs: 1 } });
  return cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const troubles = troublesOf(a);
    const { channel, downs } = greet((listener) => a.channel("c", listener));
    await cluster.sleep("1s");
    await b.channel("c", {}).close();
    await cluster.sleep("1s");
    expect([downs, troubles]).toEqual([[[1, true]], []]);
    await expect(channel.flush()).rejects.toMatchObject({ code: "ERR_SEND" });
    await channel.send("b", "anyone?");
    await expect(channel.flush()).rejects.toMatchObject({ code: "ERR_NO_HANDLER" });
  });
});

test("a member that drops a slow receiver has not closed the channel", () => {
  const cluster = new VirtualCluster({ network: { latencyMs: 1 } });
  return cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const { downs } = greet((listener) => a.channel("c", listener));
    const flood = b.channel("c", { down() {} });
    await cluster.sleep("1s");
    for (const bytes of [64 << 20, 1]) void flood.publish(new Uint8Array(bytes));
    await cluster.until(() => downs.length > 0);
    expect(downs).toEqual([[0, false]]);
  });
});
