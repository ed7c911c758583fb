/**
 * Schemas of the HTTP API's responses about rings, jobs and locks.
 * @module
 */
import * as z from "zod";
import { failureSchema } from "./errors.ts";

export const haltSchema = z
  .object({
    why: z.string(),
    words: z.string(),
    cure: z.string(),
    missing: z.array(z.string()),
    forMs: z.number(),
  })
  .nullable()
  .describe("why the ring has halted at this agent; null while it works");

const ringSchema = z.object({
  name: z.string(),
  policy: z.string(),
  coordinator: z.string().nullable(),
  voters: z.array(z.string()),
  halt: haltSchema,
});

export type RingJson = z.output<typeof ringSchema>;

export const ownersSchema = z.object({
  key: z.string(),
  owner: z.string(),
  owners: z
    .array(z.string())
    .describe("the owner, and then the members that would own the key next"),
  isMine: z.boolean().describe("whether this agent owns the key, and may act for it"),
});

export type OwnersJson = z.output<typeof ownersSchema>;

const jobSchema = z.object({ name: z.string(), runner: z.string().nullable(), halt: haltSchema });

export const leaseEventSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("waiting"), name: z.string() }),
  z.object({
    type: z.literal("granted"),
    token: z
      .number()
      .describe("the fencing token, which is greater than the token of every earlier holder"),
    lease: z.string().describe("the id for /v1/leases/{lease}"),
  }),
  z.object({ type: z.literal("lost"), code: z.string(), message: z.string() }),
  failureSchema,
]);

export type LeaseEventJson = z.output<typeof leaseEventSchema>;

export const ringsSchema = z.object({ rings: z.array(ringSchema) });

export const jobsSchema = z.object({ jobs: z.array(jobSchema) });

const heldMs = z
  .number()
  .optional()
  .describe("for how long it has been held; absent unless the holder has answered");

export const workSchema = z.lazy(() =>
  z.object({
    jobs: z.array(
      jobSchema.extend({
        ring: z.string(),
        heldMs,
        waiting: z.array(z.string()).describe("the other members that take part"),
        failure: z
          .object({
            member: z.string(),
            isFailing: z.boolean().describe("whether the job keeps failing"),
            count: z.number().describe("consecutive failures, including this one"),
            message: z.string(),
            agoMs: z.number(),
          })
          .optional()
          .describe("the job's last error"),
      }),
    ),
    locks: z.array(
      z.object({
        name: z.string(),
        ring: z.string(),
        holder: z.string().nullable(),
        heldMs,
        waiting: z.array(z.object({ member: z.string(), calls: z.number(), forMs: z.number() })),
      }),
    ),
    rings: z.array(
      ringSchema.extend({
        halt: haltSchema.describe("why the ring has halted at the member seenBy"),
        seenBy: z.string().describe("the member whose view of the ring this is"),
        haltedAt: z.array(z.string()).describe("the members at which it has halted"),
      }),
    ),
    unanswered: z
      .array(z.object({ member: z.string(), reason: z.string() }))
      .describe("the members whose work is missing"),
    truncated: z.array(z.string()).describe("the members whose work is listed only in part"),
  }),
);

export type WorkJson = z.output<typeof workSchema>;

export const onceSchema = z.object({ ring: z.string(), key: z.string(), isFirst: z.boolean() });

export const renewalSchema = z.object({ validMs: z.number() });
