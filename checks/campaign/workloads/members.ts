/**
 * What an instance knows of the others: the member list of `createNode`, and the count of silent
 * seeds by which a gossip node shows a partition.
 * @see docs/guarantees.md#members
 * @module
 */
import type { GossipNode } from "hearsay/gossip";
import { isStatic } from "../plan/plan.ts";
import { ms } from "../run/history.ts";
import type { Instance } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";

/** The time in which the count of silent seeds follows a change. */
const ALARM_MS = 120_000;
const SCRAPE_MS = 10_000;
/** A node reports within 30 s that it cannot join, or after two minutes if it searches with others. */
const JOIN_REPORT_MS = 121_000;

export const members: MakeWorkload = (history, given) => {
  const isGossip = history.service.kind === "gossip";
  const finalLists = new Map<Instance, string[]>();
  const deaths: { by: Instance; name: string; atMs: number }[] = [];
  const scrapes: { by: Instance; count: number; atMs: number }[] = [];
  return {
    open({ node, instance: by }) {
      if (isGossip) {
        const probe = (): void => {
          const atMs = history.now();
          const { silentSeeds: count } =
            atMs % SCRAPE_MS === 0 ? (node as unknown as GossipNode).stats() : {};
          if (count !== undefined) scrapes.push({ by, count, atMs });
        };
        return { probe };
      }
      node.on("fail", ({ member }) => {
        if (by.survives) deaths.push({ by, name: member.name, atMs: history.now() });
      });
      const alive = () =>
        node.members().flatMap(({ name, state }) => (state === "alive" ? name : []));
      return { read: () => finalLists.set(by, alive().toSorted()) };
    },
    checkers: {
      *"members converge"() {
        const names = history.survivors.map(({ name }) => name).toSorted();
        for (const [by, listed] of finalLists) {
          yield 1;
          if (listed.join() === names.join()) continue;
          yield {
            text: `${by} lists ${listed.join(" ")} instead of ${names.join(" ")}`,
            atMs: history.endMs,
            by,
          };
        }
      },

      *"no false death"() {
        for (const { by, name, atMs } of deaths) {
          yield 1;
          const hasEnded = history.instances.some((it) => it.name === name && it.endMs <= atMs);
          if (hasEnded || !given().isConnected(atMs)) continue;
          yield { text: `${by} declared ${name} dead at ${ms(atMs)}`, atMs, by };
        }
      },

      /** If discovery lists all instances, some node counts a silent seed during a partition. */
      *"partitions are visible"() {
        for (const [atMs, all] of isStatic(history.service)
          ? []
          : Map.groupBy(scrapes, (it) => it.atMs)) {
          const fromMs = atMs - ALARM_MS;
          const steady = history.instances.filter(
            (it) => it.runs(fromMs, atMs) && given().listedMs(it) <= fromMs,
          );
          const isSplit = steady.some((one) =>
            steady.some((other) => given().isSilent(one.machine, other.machine, fromMs, atMs)),
          );
          if (
            !isSplit ||
            given()
              .faultsAround(fromMs, atMs)
              .some(({ kind }) => kind !== "partition")
          )
            continue;
          yield 1;
          if (all.every(({ count }) => count === 0))
            yield { text: `no node counted a silent seed at ${ms(atMs)}`, atMs };
        }
      },

      *"no false partition"() {
        for (const { by, count, atMs } of scrapes) {
          // A closing process can reset an inquiry, which counts until the next inquiry.
          if (!given().isSteady(atMs - 30_000, atMs) || !given().isConnected(atMs - ALARM_MS, atMs))
            continue;
          if (given().hasSilentEntry(atMs - ALARM_MS, atMs)) continue;
          yield 1;
          if (count > 0)
            yield { text: `${by} counted ${count} silent seeds at ${ms(atMs)}`, atMs, by };
        }
      },

      *"long starts are reported"() {
        for (const by of isGossip ? history.instances : []) {
          const atMs = by.startMs + JOIN_REPORT_MS;
          if (
            Math.min(by.readyMs, by.endMs, history.endMs) <= atMs ||
            given().isStalled(by, by.startMs, atMs)
          )
            continue;
          yield 1;
          if (by.reports.some((it) => it.atMs <= atMs)) continue;
          yield { text: `${by} was not ready at ${ms(atMs)}, and had reported nothing`, atMs, by };
        }
      },
    },
  };
};
