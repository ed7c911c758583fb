/**
 * Schemas of the HTTP API's answers about rings, jobs and locks.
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

export type JobJson = z.output<typeof jobSchema>;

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

export const onceSchema = z.object({ ring: z.string(), key: z.string(), isFirst: z.boolean() });

export const renewalSchema = z.object({ validMs: z.number() });
