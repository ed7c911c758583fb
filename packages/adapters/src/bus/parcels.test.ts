import { expect, test } from "vitest";
import { Inbound, Outbound } from "./parcels.ts";

test("messages of all sizes come whole out of parcels of any size", () => {
  const messages = [0, 1, 3, 4, 1000, 7000].map((size) => new Uint8Array(size).fill(size % 251));
  for (const most of [1, 7, 4096, 1 << 20]) {
    const [outbound, inbound] = [new Outbound(), new Inbound()];
    const received: Uint8Array[] = [];
    for (const message of messages) {
      outbound.push(message);
      if (most > 100) received.push(...inbound.push(outbound.take(most)));
    }
    while (outbound.bytes > 0) received.push(...inbound.push(outbound.take(most)));
    expect(received.map((one) => one.length)).toEqual(messages.map(({ length }) => length));
    expect(Buffer.compare(Buffer.concat(received), Buffer.concat(messages))).toBe(0);
  }
});
