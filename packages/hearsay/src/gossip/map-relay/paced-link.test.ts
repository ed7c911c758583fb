/** The window and the queue for one neighbour, with messages of exactly 16 KiB. */
import { expect, test } from "vitest";
import { RecordedEffects, Sfc32 } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { sizeOfMessage } from "../anti-entropy/index.ts";
import type { News } from "../anti-entropy/index.ts";
import { PacedLink } from "./paced-link.ts";
import type { RelayMessage } from "./wire.ts";

const news = (store: string, delta: Uint8Array): News => ({ type: "news", store, hops: 0, delta });
const OVERHEAD = sizeOfMessage(news("a", new Uint8Array(1000))) - 1000;
const DELTA = new Uint8Array((16 << 10) - OVERHEAD);

/** Each message is named by a letter. Both functions return what the link was asked to do. */
function pacedLink() {
  const link = new PacedLink(1 as PeerId);
  const effects = new RecordedEffects<RelayMessage>();
  const context = { now: 0 as Instant, rng: new Sfc32(1), effects };
  const take = () =>
    effects
      .take()
      .map((effect) => {
        if (effect.type === "drop") return effect.reason;
        return effect.type === "sendLinked" ? (effect.message as News).store : effect.type;
      })
      .join(" ");
  return {
    send(names: string, delta = DELTA) {
      for (const name of names) link.send(news(name, delta), context);
      return take();
    },
    free() {
      link.onFree(context);
      return take();
    },
  };
}

test("messages are sent in order, 64 KiB each time that the link is free", () => {
  const link = pacedLink();
  expect(link.send("abcdefghi")).toBe("a b c d awaitLink");
  expect(link.free()).toBe("e f g h awaitLink");
  expect(link.free()).toBe("i");
  expect(link.send("jklm")).toBe("j k l awaitLink");
});

test("a message that is larger than the window is sent alone", () => {
  const link = pacedLink();
  expect(link.send("ab", new Uint8Array(200_000))).toBe("a awaitLink");
  expect(link.free()).toBe("b awaitLink");
});

test("4 MiB wait for a neighbour, and each sent message makes room for another", () => {
  const link = pacedLink();
  expect(link.send("a".repeat(4 + 256))).toBe("a a a a awaitLink");
  expect(link.send("x")).toBe("peerFull");
  link.free();
  expect(link.send("bcde")).toBe("");
  expect(link.send("x")).toBe("peerFull");
  expect(Array.from({ length: 65 }, () => link.free()).slice(-2)).toEqual([
    "b c d e awaitLink",
    "",
  ]);
});
