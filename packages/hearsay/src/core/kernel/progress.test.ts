import { describe, expect, test } from "vitest";
import { DeliveryWindow, SilenceTimer } from "./progress.ts";

const KIB = 1 << 10;

/** Sends full windows over a path, and returns the time that the last window took. */
function transfer(window: DeliveryWindow, bytesPerMs: number, roundTripMs: number): number {
  let ms = 0;
  for (let i = 0; i < 20; i++) {
    ms = Math.max(roundTripMs, window.bytes / bytesPerMs);
    window.onAcknowledged(window.bytes, ms);
  }
  return ms;
}

function measured(roundTripMs: number): DeliveryWindow {
  const window = new DeliveryWindow();
  window.onAcknowledged(100, roundTripMs);
  return window;
}

describe("a delivery window", () => {
  test.each([
    [32, 100],
    [32, 600],
    [250, 100],
    [250, 600],
  ])("at %i bytes per ms, holds 1.5 round trips of %i ms plus 300 ms", (rate, roundTripMs) => {
    expect(transfer(measured(roundTripMs), rate, roundTripMs)).toBeCloseTo(
      1.5 * roundTripMs + 300,
      0,
    );
  });

  test("stays between 8 KiB and 1 MiB, in four parts", () => {
    const window = measured(1);
    transfer(window, 1e6, 1);
    expect([window.bytes, window.partBytes, window.isLimited]).toEqual([
      1024 * KIB,
      256 * KIB,
      false,
    ]);
    transfer(window, 1, 1);
    expect([window.bytes, window.partBytes, window.isLimited]).toEqual([8 * KIB, 2 * KIB, true]);
  });

  test("does not shrink for a small message that is late", () => {
    const window = measured(100);
    window.onAcknowledged(1000, 5000);
    expect(window.bytes).toBe(48 * KIB);
  });

  test("grows again on a path that has become longer", () => {
    const window = measured(1);
    transfer(window, 250, 600);
    expect(window.bytes).toBeGreaterThan(250 * 600);
  });

  test("grows again on a longer path although single messages exceed it", () => {
    const window = measured(1);
    window.onAcknowledged(30 * KIB, 720);
    expect(window.bytes).toBeLessThan(30 * KIB);
    window.onAcknowledged(0, 600, true);
    window.onAcknowledged(30 * KIB, 720);
    expect(window.bytes).toBeGreaterThan(40 * KIB);
  });

  test("does not take the queue of other senders for a long path", () => {
    const window = measured(100);
    transfer(window, 250, 2000);
    expect(window.bytes).toBe(8 * KIB);
  });
});

describe("a silence timer", () => {
  test("allows three of the longest recent pauses, from the caller's least up to 16 s", () => {
    const timer = new SilenceTimer();
    const limits = [100, 500, 1000, 60_000].map(
      (ms) => (timer.onProgress(ms), timer.limitMs(1000)),
    );
    expect(limits).toEqual([1000, 1500, 3000, 16_000]);
  });

  test("forgets a long pause gradually", () => {
    const timer = new SilenceTimer();
    timer.onProgress(800);
    timer.onProgress(0);
    expect(timer.limitMs(1000)).toBe(2100);
    for (let i = 0; i < 6; i++) timer.onProgress(0);
    expect(timer.limitMs(1000)).toBe(1000);
  });
});
