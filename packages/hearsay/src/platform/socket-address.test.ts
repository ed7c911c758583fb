import { expect, test } from "vitest";
import { toAddress } from "./socket-address.ts";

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
