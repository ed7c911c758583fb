/**
 * The real timers and clocks as the adapters import them. Published declarations must compile without the types of Node.js.
 * @module
 */
import { realTime } from "./real-time.ts";

interface AdapterTime {
  setTimeout(callback: () => void, ms: number): { unref(): unknown };
  clearTimeout(timer: unknown): void;
  setImmediate(callback: () => void): unknown;
  nextTick(callback: () => void): void;
  now(): number;
  wallMs(): number;
}

export const adapterTime: AdapterTime = realTime;
