/** What an application has handed over is its own again at once: also a `Buffer`, whose `slice` is a view of the same bytes. */
import { expect, test } from "vitest";
import { bytesEncoding } from "../../runtime/encoding/topic-encoding.ts";
import type { HearsayNode } from "../node.ts";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

test("a buffer that is used again does not change what was sent or written", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const options = { state: { encoding: bytesEncoding } };
    const [a, b] = (await cluster.form(["a", "b"], options)) as [HearsayNode, HearsayNode];
    const received: (number | undefined)[] = [];
    b.topic("t", { encoding: bytesEncoding }).subscribe(({ value }) => received.push(value[0]));
    b.on("message", ({ payload }) => received.push(payload[0]));
    const map = a.map("m", { encoding: bytesEncoding });
    const buffer = Buffer.of(1);
    const published = a.topic("t", { encoding: bytesEncoding }).publish(buffer);
    const sent = a.send("b", buffer);
    const written = map.set("k", buffer);
    a.broadcast(buffer);
    a.state.set("k", buffer);
    buffer[0] = 2;
    await Promise.all([published, sent, written]);
    await cluster.sleep("5s");
    expect(received).toEqual([1, 1, 1]);
    expect([map.get("k"), a.state.of("a").get("k")]).toEqual([Uint8Array.of(1), Uint8Array.of(1)]);
  });
});
