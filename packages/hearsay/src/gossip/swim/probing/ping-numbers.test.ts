import { expect, test } from "vitest";
import { Hands } from "../test/hands.ts";
import { PingNumbers } from "./ping-numbers.ts";

test("an ack reaches the owner of its ping once", () => {
  const numbers = new PingNumbers();
  const [relayed, probe, asked] = [numbers.next("relay"), numbers.next(), numbers.next("pings")];
  expect([asked, probe, relayed, asked].map((seq) => numbers.release(seq))).toEqual([
    "pings",
    undefined,
    "relay",
    undefined,
  ]);
});

test("pings without an ack do not accumulate", () => {
  const hands = new Hands("ab");
  hands.command("a", { type: "join", id: 1, addresses: [hands.node("b").address] });
  hands.exchange("a", 1, "b");
  hands.command("a", { type: "ping", id: 2, name: "b" });
  hands.command("a", { type: "tryPath", id: 3, name: "b" });
  const { numbers } = hands.node("a").membership["pinger"];
  expect(numbers.size).toBeGreaterThan(2);
  hands.until("a", 300_000);
  // The healer's latest ping to the lost member remains.
  expect(numbers.size).toBe(1);
});
