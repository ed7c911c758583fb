import { expect, test } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import type { MapCommand } from "../../protocols/maps/replication/index.ts";
import { MapWrites } from "./map-writes.ts";
import type { WritingHost } from "./map-writes.ts";
import { WRITE_OPTIONS } from "./write-options.ts";

test("a program that awaits one write after the other waits for the event loop now and then", async () => {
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
  let written = 0;
  const program = async (): Promise<void> => {
    for (; written < 1000; written++) {
      const write = { type: "set", key: `${written}`, value: new Uint8Array(1) } as const;
      await writes.write("m", write, WRITE_OPTIONS.defaults);
    }
  };
  const isOver = program();
  const microtasks = async (): Promise<void> => {
    for (let i = 0; i < 10_000; i++) await undefined;
  };
  await microtasks();
  expect(written).toBe(99);
  const sent = commands.flatMap((command) => (command.type === "mutate" ? command.mutation : []));
  expect(sent.map((mutation) => (mutation as { pace?: string }).pace)).toEqual(
    Array.from({ length: 100 }, (_, i) => (i === 0 ? undefined : "gathered")),
  );
  endTurn();
  expect(commands.at(-1)).toMatchObject({ type: "mutate", mutation: { type: "spread" } });
  for (let turn = 2; turn <= 10; turn++) {
    await microtasks();
    endTurn();
  }
  await isOver;
  expect(commands).toHaveLength(1010);
});
