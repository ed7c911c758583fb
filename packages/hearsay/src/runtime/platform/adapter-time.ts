/**
 * The real timers and clocks, for the adapters to import. They have their own type here, because
 * published declarations must compile without the Node.js types.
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
