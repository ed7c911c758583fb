/** What `stats()` counts of a node's traffic, in virtual time. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

test.each([false, true])("the totals have every byte once (tcpOnly: %s)", async (tcpOnly) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { preset: "local", tcpOnly });
    b.handle("length", (text: string) => text.length);
    await cluster.sleep("3s");
    await a.requestTo("b", "length", "x".repeat(50_000));
    const [sent, received] = [a.stats(), b.stats()];
    expect(sent.bytesSent).toBeGreaterThan(0);
    expect(sent.bytesSent).toBeLessThan(10_000);
    expect(sent.streamBytesSent).toBeGreaterThan(50_000);
    expect(received.streamBytesReceived).toBeGreaterThan(50_000);
    expect(sent.totalBytesSent).toBe(sent.streamBytesSent + (tcpOnly ? 0 : sent.bytesSent));
    expect(received.totalBytesReceived).toBe(
      received.streamBytesReceived + (tcpOnly ? 0 : received.bytesReceived),
    );
    expect(Math.abs(sent.totalBytesSent - received.totalBytesReceived)).toBeLessThan(200);
  });
});
