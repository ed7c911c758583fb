import { expect, onTestFinished, test } from "vitest";
import { DEAF_LISTENER } from "../host/transport.ts";
import { noop } from "../noop.ts";
import type { Address } from "../../core/kernel/index.ts";
import { sourceHost, toAddress } from "./socket-address.ts";
import { TcpStreams } from "./tcp.ts";

test("sources that share a slot of the cache keep their own addresses", () => {
  const sources: [host: string, port: number][] = [
    ["10.0.0.11", 7946],
    ["10.0.0.11", 7946],
    ["10.0.1.11", 7946],
    ["10.0.1.11", 7946 + 256],
    ["10.0.0.11", 7946],
  ];
  for (const [host, port] of sources) expect(toAddress(host, port)).toBe(`${host}:${port}`);
});

test.each([
  ["10.0.0.2:1", "10.0.0.3:1", "10.0.0.2"],
  ["[fd00::2]:1", "[fd00::3]:1", "fd00::2"],
  ["0.0.0.0:1", "10.0.0.3:1", undefined],
  ["[::]:1", "[fd00::3]:1", undefined],
  ["10.0.0.2:1", "[fd00::3]:1", undefined],
  ["10.0.0.2:1", "127.0.0.1:1", undefined],
  ["127.0.0.2:1", "10.0.0.3:1", undefined],
])("a node at %s connects to %s from %s", (bound, to, source) => {
  expect(sourceHost(bound as Address, to as Address)).toBe(source);
});

// Other systems may have only one loopback address.
test.runIf(process.platform === "linux")(
  "a peer sees the bound address as the source",
  async () => {
    const [near, far] = [
      new TcpStreams({ bind: "127.0.0.2:0" }),
      new TcpStreams({ bind: "127.0.0.1:0" }),
    ];
    onTestFinished(async () => void (await Promise.all([near.close(), far.close()])));
    await near.bind({ accept: () => DEAF_LISTENER, trouble: noop });
    const source = await new Promise((resolve, reject) => {
      far
        .bind({ accept: (_, from) => (resolve(from), DEAF_LISTENER), trouble: reject })
        .then((to) => near.open(to, { ...DEAF_LISTENER, failed: reject }), reject);
    });
    expect(source).toMatch(/^127\.0\.0\.2:/u);
  },
);
