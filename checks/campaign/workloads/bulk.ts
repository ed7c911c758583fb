/**
 * As much data crosses a slow line as the line carries in 10 s. The measurement reads only
 * `stats()`, as a user's monitoring does.
 * @see docs/deploy.md#slow-networks
 * @module
 */
import { textEncoding } from "hearsay";
import { ms, overlaps } from "../run/history.ts";
import type { Instance } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";

const COUNT = 80;
const NEEDED_MS = 10_000;
const GIVE_UP_MS = 60_000;
/** Handshakes, probes and the other workloads, which a node exchanges without any bulk data. */
const BACKGROUND_BYTES_PER_MS = 1;
/** Repeated data can still be queued when the last new data arrives. */
const AFTERMATH_MS = 5000;

interface Transfer {
  readonly by: Instance;
  readonly fromMs: number;
  readonly toMs: number;
  readonly isComplete: boolean;
  /** How often the payload has crossed the line, for each instance that needed it. */
  readonly crossings: number;
}

export const bulk: MakeWorkload = (history, given) => {
  const transfers: Transfer[] = [];
  /** How many values or messages each reader has. */
  const readers = new Map<Instance, () => number>();
  const bytes = (): number => {
    const kbits = history.faults.findLast(({ kind }) => kind === "line")?.details[0] ?? 256;
    return (Number(kbits) * NEEDED_MS) / 8 / COUNT;
  };
  /** Bytes and times are bounded only on a line that is the only fault. */
  const undisturbed = (): Transfer[] =>
    transfers.filter(({ fromMs, toMs }) => {
      const active = history.faults.filter((it) => overlaps(it, fromMs + 100, toMs));
      const hasChange = history.instances.some(
        (it) => overlaps({ fromMs, toMs }, it.startMs) || overlaps({ fromMs, toMs }, it.endMs),
      );
      const others = given()
        .faultsAround(fromMs, toMs)
        .filter(({ kind }) => kind !== "line" && kind !== "delay");
      const isRepair =
        others.length === 1 && others[0]?.kind === "partition" && !active.includes(others[0]);
      return !hasChange && (others.length === 0 || isRepair);
    });
  return {
    open(app) {
      const { node, instance } = app;
      const map = () => node.map<string>("bulk");
      const topic = () => node.topic("bulk", { encoding: textEncoding });
      const send = async (one: (i: number, value: string) => Promise<unknown>): Promise<void> => {
        for (let i = 0; i < COUNT && instance.survives; i++) await one(i, "x".repeat(bytes()));
      };
      const mayLack = (): boolean => true;
      const measure = async (): Promise<void> => {
        const [fromMs, before] = [history.now(), node.stats()];
        const isDone = (): boolean =>
          readers.size > 0 && readers.values().every((count) => count() === COUNT);
        while (!isDone() && history.now() < fromMs + GIVE_UP_MS && instance.survives)
          await app.sleep(500);
        const isComplete = instance.survives && isDone();
        await app.sleep(AFTERMATH_MS);
        if (!instance.survives) return;
        const [toMs, after] = [history.now(), node.stats()];
        const peers = Math.max(1, history.survivors.length - 1);
        const moved = Math.max(
          after.totalBytesReceived - before.totalBytesReceived,
          (after.totalBytesSent - before.totalBytesSent) / peers,
        );
        const crossings = (moved - BACKGROUND_BYTES_PER_MS * (toMs - fromMs)) / (COUNT * bytes());
        transfers.push({ by: instance, fromMs, toMs, isComplete, crossings });
      };
      return {
        actions: {
          "bulk.read"() {
            const open = map();
            readers.set(instance, () => (instance.survives ? open.size : COUNT));
          },
          "bulk.subscribe"() {
            let count = 0;
            topic().subscribe(() => void count++, {
              onMissed: (missed) => void (count += missed.count),
            });
            readers.set(instance, () => count);
          },
          "bulk.write": () =>
            app.call("bulk.set()", () => send((i, value) => map().set(`k${i}`, value)), {
              mayLack,
            }),
          "bulk.publish": () =>
            app.call("bulk.publish()", () => send((_, value) => topic().publish(value)), {
              mayLack,
            }),
          "bulk.close"() {
            readers.delete(instance);
            return app.call("bulk.close()", () => map().close(), { mayLack });
          },
          "bulk.measure": measure,
        },
      };
    },
    checkers: {
      *"transfers finish"() {
        for (const { by, fromMs, toMs, isComplete } of undisturbed()) {
          yield 1;
          if (!isComplete)
            yield {
              text: `the transfer of ${ms(fromMs)} on the line of ${by} is incomplete`,
              atMs: toMs,
              by,
            };
        }
      },
    },
    costs: { "crossings of a slow line": () => undisturbed().map(({ crossings }) => crossings) },
  };
};
