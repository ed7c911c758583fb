/** How writes wait for their copies. */
import { expect, test } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { MapWrites } from "./map-writes.ts";
import { WRITE_OPTIONS } from "./write-options.ts";
import type { CheckedWriteOptions } from "./write-options.ts";

function setUp() {
  const clock = new SteppedClock();
  const commands: object[] = [];
  const writes = new MapWrites(
    {
      isAlone: false,
      now: clock.now,
      wallMs: clock.now,
      after: clock.after,
      nextTurn: clock.afterIo,
      replicasOf: () => [],
      store: () => undefined,
      command: (command) => void commands.push(command),
    },
    0,
  );
  const write = (options: Partial<CheckedWriteOptions> = {}, map = "m") =>
    clock.timed(
      writes.write(
        map,
        { type: "delete", key: "k" },
        { ...WRITE_OPTIONS.defaults, copies: 1, ...options },
      ),
    );
  return { clock, commands, writes, write };
}

test("each unconfirmed write times out at its own deadline, and the machine forgets it", async () => {
  const { clock, commands, write } = setUp();
  const ends: unknown[] = [];
  for (const timeoutMs of [200, 100, 300]) void write({ timeoutMs }).then((end) => ends.push(end));
  await clock.advance(1000);
  expect(ends).toMatchObject([100, 200, 300].map((ms) => [ms, { code: "ERR_TIMEOUT" }]));
  expect(commands.slice(-3)).toMatchObject(
    [2, 1, 3].map((ticket) => ({ mutation: { type: "unawait", ticket } })),
  );
});

test.for([false, true])("an unconfirmed replica fails only a strict write: %s", async (strict) => {
  const { writes, write } = setUp();
  const pending = write({ copies: "all", strict });
  writes.kept({ ticket: 1, copies: 1, unconfirmed: ["c"] });
  expect(await pending).toMatchObject([
    0,
    strict ? { code: "ERR_TIMEOUT" } : { copies: 1, unconfirmed: ["c"] },
  ]);
});

test("closing a map fails its own writes, and a stopping node fails all writes", async () => {
  const { clock, writes, write } = setUp();
  const pending = [write(), write({}, "other")];
  writes.abandon("m", new Error("closed"));
  writes.refuse();
  expect(write).toThrow("the node is stopping");
  writes.close(new Error("stopped"));
  await clock.advance(60_000);
  expect(await Promise.all(pending)).toEqual([
    [0, new Error("closed")],
    [0, new Error("stopped")],
  ]);
});

test("a strict write succeeds when all replicas confirm it, and does not time out later", async () => {
  const { clock, commands, writes, write } = setUp();
  const pending = write({ copies: "all", strict: true });
  writes.kept({ ticket: 1, copies: 2 });
  await clock.advance(60_000);
  expect(await pending).toEqual([0, { copies: 2, unconfirmed: [] }]);
  expect(commands).toMatchObject([{ mutation: { awaited: { isForAll: true } } }]);
});

test("each burst is sent once for each map that it has written", async () => {
  const { clock, commands, write } = setUp();
  for (const maps of ["mmmn", "o", "ppp"]) {
    for (const map of maps) void write({}, map);
    commands.length = 0;
    await clock.advance();
    expect(commands).toMatchObject(
      Array.from(new Set(maps), (store) => ({ store, mutation: { type: "spread" } })),
    );
  }
});
