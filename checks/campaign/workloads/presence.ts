/**
 * Every instance tracks itself in one room, and each request replaces its guest.
 * @see docs/guides/members.md#presence
 * @module
 */
import type { Tracked } from "hearsay";
import { hasSucceeded, ms } from "../run/history.ts";
import type { Call, Instance } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";

export const presence: MakeWorkload = (history, given) => {
  const arrivals: Call<string[]>[] = [];
  const guests = new Map<Instance, string>();
  const finalLists = new Map<Instance, string[]>();
  let count = 0;
  return {
    open(app) {
      const { instance } = app;
      const room = app.node.presence("lobby");
      const list = (): string[] =>
        room
          .list()
          .map(({ key }) => key)
          .toSorted();
      room.track(instance.label, {});
      const { call, settled } = app.begin("lobby.ready()", () => room.ready().then(list));
      arrivals.push(call);
      let guest: Tracked<unknown> | undefined;
      const visit = (): void => {
        guest?.untrack();
        guests.set(instance, `guest${count++}`);
        guest = room.track(guests.get(instance) as string, {});
      };
      return { ready: settled, requests: { visit }, read: () => finalLists.set(instance, list()) };
    },
    checkers: {
      *"complete presence"() {
        for (const { by, calledMs, settledMs: atMs, result = [] } of arrivals.filter(
          hasSucceeded,
        )) {
          if (!given().isConnected(calledMs, atMs)) continue;
          // Seeds that restart together have no other members until those members call them.
          const serving = history.instances.filter((it) => it.serves(calledMs, atMs));
          const found = serving.filter((it) => given().listedMs(it) <= calledMs);
          const isKnown = (other: Instance): boolean =>
            found.some((it) => it === other || (it.metMs.get(other.name) ?? Infinity) <= calledMs);
          for (const other of serving.filter(isKnown)) {
            yield 1;
            if (result.includes(other.label)) continue;
            yield {
              text: `presence was ready on ${by} at ${ms(atMs)} without ${other}`,
              atMs,
              sinceMs: calledMs,
              by,
            };
          }
        }
      },

      *"presence converges"() {
        const tracked = history.survivors
          .flatMap((it) => [it.label, guests.get(it) ?? []].flat())
          .toSorted();
        for (const [by, listed] of finalLists) {
          yield 1;
          if (listed.join() === tracked.join()) continue;
          yield {
            text: `${by} lists ${listed.join(" ")} instead of ${tracked.join(" ")}`,
            atMs: history.endMs,
            by,
          };
        }
      },
    },
  };
};
