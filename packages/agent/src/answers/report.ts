/**
 * Schemas of the HTTP API's answers about a node's examination of its cluster.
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
      /** Time in this state. Agents of 0.1 do not report it. */
      agoMs: z.number().optional(),
      tags: z.record(z.string(), z.string()).optional(),
      /** What became of a TCP connection to a member that has been dead too long for a trial. */
      port: z.enum(["open", "refused", "silent"]).optional(),
      /** It has restarted with another cluster name. */
      isInOtherCluster: z.boolean().optional(),
    }),
  ),
  /** The results of the trials. */
  paths: z.array(
    z.object({
      name: z.string(),
      address: z.string(),
      /** Small pings by UDP. None are sent if one of the two uses TCP only. */
      packets: pingsSchema,
      /** The same in packets as large as the node ever sends. */
      largePackets: pingsSchema,
      /** Of the quickest answer; absent if none came. */
      rttMs: z.number().optional(),
      /** How far a ping over TCP got. */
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
      /** Whether a UDP packet of the member has come meanwhile. */
      heard: z.boolean(),
      /** If large pings were lost: a size of packets that got through, or 0 if none did. */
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
      ports: z.array(z.number()).optional(),
      count: z.number(),
      agoMs: z.number(),
    }),
  ),
  pauses: z.array(z.object({ ms: z.number(), agoMs: z.number() })),
  /** Live members that the agent talks to only through a third one. */
  brokenLinks: z.array(z.object({ member: z.string(), relay: z.string() })).optional(),
  /** Maps whose snapshots cannot be read or written at present. */
  snapshots: z
    .array(z.object({ map: z.string(), act: z.enum(["read", "write"]), reason: z.string() }))
    .optional(),
  /** Halted rings and jobs without a runner, at the members that the agent has asked. */
  halts: z
    .array(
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
    )
    .optional(),
  /** Absent if no job keeps failing at the members that the agent has asked. */
  failingJobs: z
    .array(
      z.object({ member: z.string(), name: z.string(), count: z.number(), message: z.string() }),
    )
    .optional(),
  /** Seeds that the agent has not been able to join. */
  seeds: z
    .array(z.object({ address: z.string(), reason: z.string(), detail: z.string().optional() }))
    .optional(),
  /** How far its clock is ahead of other holders of its maps, or behind if negative; 0 while that does no harm. */
  clockOffMs: z.number().optional(),
  /** Absent if no member is degraded. */
  degraded: z
    .array(z.object({ name: z.string(), reason: z.string(), isAvoided: z.boolean() }))
    .optional(),
  /** The capacities that are at least 80% full. Absent if there are none. */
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
  /** The problems that the agent, and the members that it has asked, have with themselves. Absent if there are none. */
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
  /** How long the trials took. */
  examinedMs: z.number().optional(),
});

export type ReportJson = z.output<typeof reportSchema>;

/** Converts a report to the library's type. */
export function reportFrom({ paths, ...json }: ReportJson): NodeReport {
  const report = { ...json, paths: paths.map((path) => ({ rttMs: undefined, ...path })) };
  // The agent formatted these address strings, so they are valid.
  return report as unknown as NodeReport;
}
