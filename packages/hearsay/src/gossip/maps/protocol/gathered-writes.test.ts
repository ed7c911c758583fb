import { expect, test } from "vitest";
import type { WantedCopies } from "../../anti-entropy/index.ts";
import { Scene } from "./test/scene.ts";

test("one confirmation covers all awaited writes to a key in a burst, also among unawaited writes", () => {
  const scene = new Scene();
  const { store } = scene.node("a");
  const sent: (WantedCopies | undefined)[] = [];
  const turn = {
    ...scene.turn,
    spread: (_: Uint8Array, wanted?: WantedCopies) => void sent.push(wanted),
  };
  for (const awaited of [undefined, { ticket: 7, copies: 1 }, { ticket: 8, copies: 1 }, undefined])
    store.mutate(
      { type: "set", key: "k", value: Uint8Array.of(1), pace: "gathered", awaited },
      turn,
    );
  store.mutate({ type: "spread" }, turn);
  expect(sent).toMatchObject([{ copies: 1 }]);
  store.copies.confirmed(sent[0]!.ticket, "b", turn);
  expect(scene.events.filter(({ type }) => type === "mapKept")).toMatchObject([
    { ticket: 7 },
    { ticket: 8 },
  ]);
});
