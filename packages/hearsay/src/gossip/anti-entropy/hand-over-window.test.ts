import { expect, test } from "vitest";
import { NEVER } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { HandOverWindow } from "./hand-over-window.ts";

const at = (ms: number): Instant => ms as Instant;

function full(): HandOverWindow {
  const window = new HandOverWindow();
  for (let i = 0; i < 512; i++) expect(window.admit(`${i}`, at(0))).toBe(true);
  expect([window.admit("a", at(0)), window.admit("b", at(0))]).toEqual([false, false]);
  return window;
}

test("a hand-over that ends makes room for the oldest in the queue", () => {
  const window = full();
  window.end("7", at(5));
  expect(window.admit("b", at(5))).toBe(false);
  expect([window.deadline, window.next(at(5)), window.next(at(5))]).toEqual([5, "a", undefined]);
  window.end("b", at(6));
  expect(window.deadline).toBe(NEVER);
});

test("a hand-over continues outside the window if it waits for no answer, or is overdue", () => {
  const window = full();
  window.vacate("7", at(5));
  expect([window.next(at(5)), window.next(at(199)), window.next(at(200))]).toEqual([
    "a",
    undefined,
    "b",
  ]);
  expect([window.admit("7", at(200)), window.admit("0", at(200)), window.load]).toEqual([
    true,
    true,
    2,
  ]);
});

test("a hand-over whose successor is busy keeps its place", () => {
  const window = full();
  for (let i = 0; i < 512; i++) window.renew(`${i}`, at(150));
  expect([window.next(at(349)), window.next(at(350))]).toEqual([undefined, "a"]);
});
