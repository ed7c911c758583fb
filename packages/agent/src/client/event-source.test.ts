import { PassThrough } from "node:stream";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KEEP_ALIVE_MS } from "../http/event-stream.ts";
import { readEvents, streamLoss } from "./event-source.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

function stream() {
  const body = new PassThrough();
  const events = readEvents({ status: 200, type: "text/event-stream", body });
  const next = () =>
    events.next().then(
      ({ value }) => value?.data,
      (error) => streamLoss("a", error),
    );
  return { body, next };
}

test("comments keep a stream open, and silence ends it", async () => {
  const { body, next } = stream();
  const read = next();
  for (let i = 0; i < 10; i++) {
    await vi.advanceTimersByTimeAsync(KEEP_ALIVE_MS + 5000);
    body.write(":\n\n");
  }
  expect(body.destroyed).toBe(false);
  await vi.advanceTimersByTimeAsync(3 * KEEP_ALIVE_MS);
  expect(await read).toMatch(/^a has sent nothing for 30 s/u);
});

test("a slow reader is not silence", async () => {
  const { body, next } = stream();
  body.write("data: 1\n\n");
  expect(await next()).toBe("1");
  await vi.advanceTimersByTimeAsync(600_000);
  body.write("data: 2\n\n");
  expect(await next()).toBe("2");
});

test("data that is read just after an overdue timer is not silence", async () => {
  const { body, next } = stream();
  const read = next();
  await vi.advanceTimersByTimeAsync(30_000);
  body.write("data: 1\n\n");
  expect(await read).toBe("1");
});

test("a broken connection is reported as such, and leaves no timer", async () => {
  const { body, next } = stream();
  const read = next();
  body.destroy(new Error("reset"));
  expect(await read).toBe("lost the connection to a");
  expect(vi.getTimerCount()).toBe(0);
});
