import { PassThrough } from "node:stream";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KEEP_ALIVE_MS } from "../http/server/event-stream.ts";
import { BrokenStream, readEvents } from "./event-source.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

function stream() {
  const body = new PassThrough();
  const onSilence = vi.fn<() => void>();
  const events = readEvents({ status: 200, type: "text/event-stream", body }, onSilence);
  return { body, onSilence, next: async () => (await events.next()).value?.data };
}

test("comments are no silence, and a stream survives a silence that is reported once", async () => {
  const { body, onSilence, next } = stream();
  const read = next();
  for (let i = 0; i < 10; i++) {
    await vi.advanceTimersByTimeAsync(KEEP_ALIVE_MS + 5000);
    body.write(":\n\n");
  }
  expect(onSilence).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(10 * KEEP_ALIVE_MS);
  body.write("data: 1\n\n");
  expect(await read).toBe("1");
  expect(onSilence).toHaveBeenCalledOnce();
});

test("a slow reader is not silence", async () => {
  const { body, onSilence, next } = stream();
  body.write("data: 1\n\n");
  await next();
  await vi.advanceTimersByTimeAsync(600_000);
  expect(onSilence).not.toHaveBeenCalled();
});

test("data that is read just after an overdue timer is not silence", async () => {
  const { body, onSilence, next } = stream();
  const read = next();
  await vi.advanceTimersByTimeAsync(30_000);
  body.write("data: 1\n\n");
  await read;
  await vi.advanceTimersByTimeAsync(1000);
  expect(onSilence).not.toHaveBeenCalled();
});

test("a broken connection leaves no timer", async () => {
  const { body, next } = stream();
  const read = next();
  body.destroy(new Error("reset"));
  await expect(read).rejects.toThrow(BrokenStream);
  expect(vi.getTimerCount()).toBe(0);
});
