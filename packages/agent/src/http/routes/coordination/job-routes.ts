/**
 * Jobs and locks over HTTP. A client holds a job or lock only while it stays connected.
 *
 *     GET    /v1/jobs             the jobs of this agent, and their runners
 *     POST   /v1/jobs/:name       streams the events waiting, granted, lost, granted, …
 *     POST   /v1/locks/:name      streams the events waiting, granted, lost
 *     POST   /v1/leases/:lease    renews a lease, and returns how long it is guaranteed
 *     DELETE /v1/leases/:lease    releases a lease after the work has stopped
 *     POST   /v1/rings/:ring/once/:key    whether this request is the first with its key
 *
 * @see docs/http-api.md
 * @module
 */
import type { HearsayNode } from "hearsay";
import { HearsayError } from "hearsay";
import * as z from "zod";
import { jobsSchema, onceSchema, renewalSchema, leaseEventSchema } from "../../../answers/rings.ts";
import type { LeaseEventJson } from "../../../answers/rings.ts";
import { ClientJobs } from "./client-jobs.ts";
import { ClientLeases } from "./client-leases.ts";
import { ApiError } from "../../server/errors.ts";
import { openFeed } from "../../server/feed.ts";
import { RING_QUERY } from "./held-rings.ts";
import type { HeldRings } from "./held-rings.ts";
import { haltJson } from "./ring-routes.ts";
import { LOCKS_RING } from "../../server/roles.ts";
import { actionRoute, eventsRoute, readingRoute } from "../../server/route.ts";
import type { Route } from "../../server/route.ts";
import type { StreamSlots } from "../../server/stream-slots.ts";

export type JobNode = Pick<HearsayNode, "jobs" | "single" | "lock">;

/** A query parameter for a duration in ms, of at most one day. */
export function msParameter(description: string, min: 0 | 1 = 1) {
  const rule = `milliseconds, ${min} to 86400000`;
  return z
    .string()
    .regex(min === 0 ? /^(?:0|[1-9]\d*)$/u : /^[1-9]\d*$/u, rule)
    .refine((text) => Number(text) <= 86_400_000, rule)
    .optional()
    .describe(description);
}

const HOLDING_QUERY = {
  policy: RING_QUERY.policy,
  tags: RING_QUERY.tags,
  ring: z.string().optional().describe("the ring whose members vote"),
  ttlMs: msParameter("the grant expires if it is not renewed within this time (default: never)"),
};

/**
 * How long `once` waits by default. It equals the default request timeout, which is longer than a
 * leader election.
 */
const ONCE_TIMEOUT_MS = 10_000;

const ERRORS = ["ERR_OPTION", "ERR_QUERY", "ERR_QUEUE_FULL", "ERR_TOO_MANY_STREAMS"] as const;

export function jobRoutes(node: JobNode, rings: HeldRings, slots: StreamSlots): readonly Route[] {
  const leases = new ClientLeases();
  const jobs = new ClientJobs(node, leases);
  return [
    readingRoute({
      method: "GET",
      path: "/v1/jobs",
      operation: "listJobs",
      role: "read",
      summary: "the jobs that this agent takes part in, and their runners",
      answer: jobsSchema,
      handle: () => ({
        jobs: node.jobs().map(({ name, runner, halt }) => ({
          name,
          runner: runner ?? null,
          halt: haltJson(halt),
        })),
      }),
    }),
    eventsRoute({
      method: "POST",
      path: "/v1/jobs/{name}",
      operation: "holdJob",
      role: "app",
      summary: "compete for a job while connected; the job is granted to one client in the cluster",
      query: HOLDING_QUERY,
      events: leaseEventSchema,
      errors: [...ERRORS, "ERR_IN_USE"],
      handle: ({ params: { name }, query }) =>
        openFeed<LeaseEventJson>(slots, (feed) => {
          const { ring, release } = rings.holdExclusive(query.ring ?? name, query);
          feed.onEnd(release);
          feed.push({ type: "waiting", name });
          jobs.join(name, ring.name, { feed, ring, ttlMs: msOf(query.ttlMs) });
        }),
    }),
    lockRoute(node, rings, leases, slots),
    onceRoute(rings),
    actionRoute({
      method: "POST",
      path: "/v1/leases/{lease}",
      operation: "renewLease",
      role: "app",
      summary:
        "renew a lease; returns the time, counted from before the request, for which no other client can get the job or lock",
      answer: renewalSchema,
      errors: ["ERR_LEASE_OVER"],
      handle: ({ params: { lease } }) => ({ validMs: leases.renew(lease) }),
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/leases/{lease}",
      operation: "releaseLease",
      role: "app",
      summary: "release a job or lock immediately, after its work has stopped",
      answer: z.object({ wasHeld: z.boolean() }),
      handle: ({ params: { lease } }) => ({ wasHeld: leases.release(lease) }),
    }),
  ];
}

function lockRoute(
  node: JobNode,
  rings: HeldRings,
  leases: ClientLeases,
  slots: StreamSlots,
): Route {
  return eventsRoute({
    method: "POST",
    path: "/v1/locks/{name}",
    operation: "holdLock",
    role: "app",
    summary: "wait for a lock, and hold it while connected",
    query: {
      ...HOLDING_QUERY,
      timeoutMs: msParameter(
        "how long to wait; 0 takes the lock only if it is free (default: no limit)",
        0,
      ),
    },
    events: leaseEventSchema,
    errors: ERRORS,
    handle: ({ params: { name }, query }) =>
      openFeed<LeaseEventJson>(slots, (feed) => {
        if (query.policy === "all") {
          throw new ApiError(
            "ERR_QUERY",
            "policy: expected a policy that lets at most one side of a partition hold the lock, got all. Start the agents with --database, and leave out the policy. Without a database, use majority with at least three agents",
          );
        }
        const { ring, release } = rings.holdExclusive(query.ring ?? LOCKS_RING, query, true);
        const gone = new AbortController();
        feed.onEnd(() => gone.abort());
        feed.push({ type: "waiting", name });
        const client = { feed, ring, ttlMs: msOf(query.ttlMs) };
        const timeoutMs = msOf(query.timeoutMs);
        const options = {
          ring: ring.name,
          signal: gone.signal,
          ...(timeoutMs !== undefined && { timeoutMs }),
        };
        const held = node.lock(
          name,
          async (run) => {
            await leases.hold(client, run);
            feed.end();
          },
          options,
        );
        void held.catch((error: unknown) => feed.fail(error)).finally(release);
      }),
  });
}

function onceRoute(rings: HeldRings): Route {
  return actionRoute({
    method: "POST",
    path: "/v1/rings/{ring}/once/{key}",
    operation: "claimOnce",
    role: "app",
    summary:
      "claim a key; of all requests with this key at any agent, only one is told that it is the first",
    query: {
      policy: RING_QUERY.policy,
      tags: RING_QUERY.tags,
      ttlMs: msParameter(
        "the key expires after three times this duration, which is at least 1000 (default: 300000, but the key then lasts three days)",
      ),
      timeoutMs: msParameter(
        `how long to wait while the ring is unavailable (default: ${ONCE_TIMEOUT_MS})`,
      ),
    },
    answer: onceSchema,
    errors: ["ERR_OPTION", "ERR_QUERY", "ERR_QUEUE_FULL", "ERR_TIMEOUT"],
    handle: async ({ params: { ring, key }, query }) => {
      const [ttlMs, timeoutMs = ONCE_TIMEOUT_MS] = [msOf(query.ttlMs), msOf(query.timeoutMs)];
      const signal = AbortSignal.timeout(timeoutMs);
      const open = rings.openForOnce(ring, query);
      const isFirst = await open
        .once(key, { signal, ...(ttlMs && { ttlMs }) })
        .catch((error: unknown) => {
          if (error !== signal.reason) throw error;
          const message = `ring ${ring} did not decide within ${timeoutMs} ms; run hearsay ring to see whether it has halted`;
          throw new HearsayError("ERR_TIMEOUT", message);
        });
      return { ring, key, isFirst };
    },
  });
}

function msOf(text: string | undefined): number | undefined {
  return text === undefined ? undefined : Number(text);
}
