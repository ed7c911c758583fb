/** Plays a platform that replaces the instances of examples/chat behind its load balancer. */
import { join } from "node:path";
import { expect } from "vitest";
import { ask, call, chat, Instance, mute, START_MS } from "./chat.ts";
import type { Platform } from "./chat.ts";
import { temporaryFolder } from "./deploy-pages.ts";
import { until } from "./until.ts";
import { underLoad } from "./visitors.ts";
import type { Balancer } from "./visitors.ts";

/** The platform's settings. */
export interface Rollout {
  readonly replicas: number;
  /** How many new instances start before as many old ones stop. With 0, each stops before its replacement starts. */
  readonly surge: number;
  /** Without a health check, an instance gets requests as soon as it has started. */
  readonly readyPath: string | undefined;
  /** @default "SIGTERM" */
  readonly signal?: NodeJS.Signals;
  /** The time from the signal to SIGKILL. */
  readonly graceMs: number;
}

export async function playRollout(platform: Platform, rollout: Rollout): Promise<void> {
  const { replicas, surge, readyPath, signal = "SIGTERM", graceMs } = rollout;
  const folder = temporaryFolder();
  const all: Instance[] = [];
  const placed = new Map<number, Instance>();
  const serving = new Set<Instance>();
  const inFlight = new Set<Promise<unknown>>();
  let requests = 0;

  const balance: Balancer = (send) => {
    const answer = send([...serving][requests++ % serving.size]!.door);
    inFlight.add(answer);
    return answer.finally(() => inFlight.delete(answer));
  };
  const start = async (count: number): Promise<void> => {
    const free = Array.from({ length: replicas + surge }, (_, i) => i).filter(
      (i) => !placed.has(i),
    );
    const places = free.slice(0, count);
    await platform.list?.([...placed.keys(), ...places]);
    await Promise.all(places.map(startAt));
  };
  const startAt = async (place: number): Promise<void> => {
    const instance = new Instance(platform, place, join(folder, `${all.length}`));
    all.push(instance);
    placed.set(place, instance);
    const isReady = async () =>
      !readyPath || (await ask(instance, `GET ${readyPath}`)).status === 200;
    await until(() => `an instance is ready: ${instance.output}`, START_MS, isReady);
    serving.add(instance);
  };
  const stop = async (old: readonly Instance[]): Promise<void> => {
    for (const instance of old) serving.delete(instance);
    await Promise.allSettled(inFlight);
    for (const { child } of old) child.kill(signal);
    // Real time: the platform's grace period.
    const killer = setTimeout(() => old.forEach(({ child }) => child.kill("SIGKILL")), graceMs);
    for (const { ended, output } of old)
      expect(await ended, output).toEqual({ status: 0, signal: null });
    clearTimeout(killer);
    for (const [place, instance] of placed) if (old.includes(instance)) placed.delete(place);
  };

  try {
    await start(replicas);
    const old = [...all] as [Instance, ...Instance[]];
    await chat(old[0], old.at(-1)!);
    await mute([old[0].door, ...old.slice(1).map(({ door }) => door)]);
    const output = (): string => all.map((instance) => instance.output).join("\n");
    await underLoad(balance, output, async () => {
      while (old.length > 0) {
        const batch = old.splice(0, surge || 1);
        if (surge > 0) await start(batch.length);
        await stop(batch);
        if (surge === 0) await start(1);
      }
    });
    for (const { door } of serving) expect(await call(door, "GET")).toBe("200 true");
    for (const instance of all) expect(instance.output).toMatch(platform.says);
  } finally {
    for (const { child } of all) child.kill("SIGKILL");
    await Promise.all(all.map(({ ended }) => ended));
  }
}
