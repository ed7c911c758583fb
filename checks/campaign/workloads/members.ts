/**
 * What an instance knows of the others: the member list of `createNode`, and the count of silent
 * seeds by which a gossip node shows a partition.
 * @see docs/guarantees.md#members
 * @module
 */
import type { GossipNode } from "hearsay/gossip";
import { isStatic } from "../plan/plan.ts";
import { ms, overlaps } from "../run/history.ts";
import type { Instance } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";

/** The time in which the count of silent seeds follows a change. */
const ALARM_MS = 120_000;
const SCRAPE_MS = 10_000;
/** A node reports within 30 s that it cannot join, or after two minutes if it searches with others. */
const JOIN_REPORT_MS = 121_000;

/** The time until all members know of each kind of crash, at round trips of up to 100 ms. */
const KNOWN_WITHIN_MS: Readonly<Record<string, number>> = { kill: 1000, vanish: 3000 };
/** A new member is watched after this time, even on the slowest network of a campaign. */
const WATCHED_AFTER_MS = 3000;
/** A watch that a NAT has dropped is open again after its next renewal has timed out. */
const WATCH_RENEWAL_MS = 115_000;

export const members: MakeWorkload = (history, given) => {
  const isGossip = history.service.kind === "gossip";
  const finalLists = new Map<Instance, string[]>();
  const deaths: { by: Instance; name: string; atMs: number; isCrash: boolean }[] = [];
  const scrapes: { by: Instance; count: number; atMs: number }[] = [];
  const hasEnded = (name: string, atMs: number): boolean =>
    history.instances.some((it) => it.name === name && it.endMs <= atMs);

  /** Whether a crash was all that happened around it, among instances that can watch each other. */
  const isPlainCrash = (victim: Instance, untilMs: number): boolean => {
    const fromMs = victim.exitMs - WATCHED_AFTER_MS;
    const isQuiet = (it: Instance): boolean =>
      it.exitMs < fromMs ||
      it.startMs > untilMs ||
      (it.release === "current" && it.serves(fromMs, it === victim ? it.exitMs - 1 : untilMs));
    const hasLostWatches = history.faults.some(
      (it) => it.kind === "silence" && overlaps(it, fromMs - WATCH_RENEWAL_MS, untilMs),
    );
    const isAlone = given().faultsAround(fromMs, untilMs).length === 1;
    return isAlone && !hasLostWatches && history.instances.every(isQuiet);
  };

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
      node.on("fail", ({ member: { name }, reason }) => {
        const isCrash = reason.type === "crashed";
        if (by.survives) deaths.push({ by, name, atMs: history.now(), isCrash });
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
          if (hasEnded(name, atMs) || !given().isConnected(atMs)) continue;
          yield { text: `${by} declared ${name} dead at ${ms(atMs)}`, atMs, by };
        }
      },

      /** Only a proxy closes the connections of a running member, and only datagrams expose it. */
      *"a false crash needs two faults"() {
        for (const { by, name, atMs } of deaths.filter(({ isCrash }) => isCrash)) {
          yield 1;
          const faults = given().faultsAround(atMs);
          const isDouble = faults.length > 1 && faults.some(({ kind }) => kind === "proxy");
          if (isDouble || hasEnded(name, atMs)) continue;
          yield { text: `${by} declared ${name} crashed at ${ms(atMs)}`, atMs, by };
        }
      },

      *"crashes are known at once"() {
        for (const { kind, machines, details, toMs } of isGossip ? [] : history.faults) {
          const limitMs = kind === "crash" ? KNOWN_WITHIN_MS[details[0] as string] : undefined;
          const victim = history.instances.find(
            (it) => it.exitMs === toMs && it.machine === machines[0],
          );
          if (limitMs === undefined || victim === undefined) continue;
          const atMs = toMs + limitMs * Math.max(1, history.service.latencyMs / 50);
          if (atMs > history.endMs || !isPlainCrash(victim, atMs)) continue;
          for (const by of history.instances.filter((it) => it.runs(toMs, atMs))) {
            if (!by.metMs.has(victim.name)) continue;
            yield 1;
            const isKnown = deaths.some(
              (it) => it.by === by && it.name === victim.name && toMs <= it.atMs && it.atMs <= atMs,
            );
            if (!isKnown) yield { text: `${by} still listed ${victim} at ${ms(atMs)}`, atMs, by };
          }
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
