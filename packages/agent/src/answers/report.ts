/**
 * Schemas of the HTTP API's responses about a node's examination of its cluster.
 * @module
 */
import type { NodeReport } from "hearsay";
import * as z from "zod";

const pingsSchema = z.object({ sent: z.number(), answered: z.number() });

export const reportSchema = z.object({
  name: z.string(),
  address: z.string(),
  tcpOnly: z.boolean(),
  members: z.array(
    z.object({
      name: z.string(),
      address: z.string(),
      state: z.enum(["alive", "suspect", "dead", "left"]),
      /** How long the member has been in this state. */
      agoMs: z.number(),
      tags: z.record(z.string(), z.string()),
      /**
       * The result of a TCP connection attempt, for a member that has been dead too long to be
       * tested with pings.
       */
      port: z.enum(["open", "refused", "silent"]).optional(),
      /** Whether the member has restarted with a different cluster name. */
      isInOtherCluster: z.boolean().optional(),
    }),
  ),
  /** The results of testing the network path to each member. */
  paths: z.array(
    z.object({
      name: z.string(),
      address: z.string(),
      /** The results of small UDP pings. None are sent if either node uses only TCP. */
      packets: pingsSchema,
      /** The results of UDP pings with the largest packet size that the node sends. */
      largePackets: pingsSchema,
      /** The round-trip time of the fastest response, which is absent if no response arrived. */
      rttMs: z.number().optional(),
      /** The outcome of a ping over TCP. */
      stream: z.enum([
        "answered",
        "taken",
        "closed",
        "malformed",
        "undecryptable",
        "refused",
        "reset",
        "silent",
      ]),
      /** Whether any UDP packet was received from the member during the test. */
      heard: z.boolean(),
      /** If large pings were lost, a packet size that did get through, or 0 if no size did. */
      fittingBytes: z.number().optional(),
      /** Set if small TCP segments reach the member, but large segments do not. */
      isStalled: z.boolean().optional(),
    }),
  ),
  conflicts: z.array(
    z.object({
      name: z.string(),
      address: z.string(),
      claimed: z.string(),
      agoMs: z.number(),
    }),
  ),
  refusals: z.array(
    z.object({
      reason: z.string(),
      from: z.string(),
      ports: z.array(z.number()),
      count: z.number(),
      agoMs: z.number(),
    }),
  ),
  pauses: z.array(z.object({ ms: z.number(), agoMs: z.number() })),
  /** The live members that the agent can reach only through a relay. */
  brokenLinks: z.array(z.object({ member: z.string(), relay: z.string() })),
  /** The maps whose snapshots currently cannot be read or written. */
  snapshots: z.array(
    z.object({ map: z.string(), act: z.enum(["read", "write"]), reason: z.string() }),
  ),
  /**
   * The rings that have halted and the jobs that have no runner, on the members that the agent has
   * queried.
   */
  halts: z.array(
    z.object({
      member: z.string(),
      kind: z.enum(["ring", "job"]),
      name: z.string(),
      why: z.string(),
      words: z.string(),
      cure: z.string(),
      missing: z.array(z.string()),
      forMs: z.number(),
    }),
  ),
  /**
   * The jobs that keep failing on the members that the agent has queried. The field is absent if
   * there are none.
   */
  failingJobs: z
    .array(
      z.object({ member: z.string(), name: z.string(), count: z.number(), message: z.string() }),
    )
    .optional(),
  /** Seeds that the agent has not been able to join. */
  seeds: z.array(
    z.object({ address: z.string(), reason: z.string(), detail: z.string().optional() }),
  ),
  /**
   * How far the agent's clock is ahead of the other replicas of its maps, or behind them if
   * negative. The value is 0 while the offset is harmless.
   */
  clockOffMs: z.number(),
  /** The degraded members. The field is absent if there are none. */
  degraded: z
    .array(z.object({ name: z.string(), reason: z.string(), isAvoided: z.boolean() }))
    .optional(),
  /** The capacities that are at least 80% used. The field is absent if there are none. */
  nearlyFull: z
    .array(
      z.object({
        member: z.string(),
        kind: z.string(),
        name: z.string().optional(),
        used: z.number(),
        limit: z.number(),
      }),
    )
    .optional(),
  /**
   * The problems that the agent and the queried members report about themselves. The field is
   * absent if there are none.
   */
  conditions: z
    .array(
      z.object({
        member: z.string(),
        kind: z.string(),
        name: z.string().optional(),
        detail: z.string().optional(),
        isNote: z.boolean().optional(),
      }),
    )
    .optional(),
  /** How long the network tests took. */
  examinedMs: z.number(),
});

export type ReportJson = z.output<typeof reportSchema>;

/** Converts a report to the library's type. */
export function reportFrom({ paths, ...json }: ReportJson): NodeReport {
  const report = { ...json, paths: paths.map((path) => ({ rttMs: undefined, ...path })) };
  // The agent formatted these address strings, so they are valid.
  return report as unknown as NodeReport;
}
