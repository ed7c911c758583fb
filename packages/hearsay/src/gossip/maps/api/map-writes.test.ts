import { expect, test } from "vitest";
import type { Instant } from "../../../core/kernel/index.ts";
import type { MapCommand } from "../protocol/index.ts";
import { MapWrites } from "./map-writes.ts";
import type { WritingHost } from "./map-writes.ts";
import { WRITE_OPTIONS } from "./write-options.ts";

test("the writes of one event-loop iteration are sent together at its end", () => {
  const commands: MapCommand[] = [];
  let endTurn = (): void => {};
  const host: WritingHost = {
    isAlone: false,
    replicasOf: () => [],
    now: () => 0 as Instant,
    wallMs: () => 0,
    after: () => () => {},
    store: () => undefined,
    nextTurn: (callback) => (endTurn = callback),
    command: (command, done) => {
      commands.push(command);
      done?.();
    },
  };
  const writes = new MapWrites(host, 1);
  for (let i = 0; i < 100; i++) {
    const write = { type: "set", key: `${i}`, value: new Uint8Array(1) } as const;
    void writes.write("m", write, WRITE_OPTIONS.defaults);
  }
  const sent = commands.flatMap((command) => (command.type === "mutate" ? command.mutation : []));
  expect(sent.map((mutation) => (mutation as { pace?: string }).pace)).toEqual(
    Array.from({ length: 100 }, (_, i) => (i === 0 ? undefined : "gathered")),
  );
  endTurn();
  expect(commands.at(-1)).toMatchObject({ type: "mutate", mutation: { type: "spread" } });
  expect(commands).toHaveLength(101);
});
