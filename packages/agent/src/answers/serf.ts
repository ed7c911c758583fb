/**
 * Schemas of the HTTP API's responses about Serf's events, queries and round-trip times.
 * @module
 */
import * as z from "zod";

export const serfEventSchema = z.object({ name: z.string(), bytes: z.number() });

export const serfAnswersSchema = z.object({
  answers: z.array(z.object({ from: z.string(), payload: z.string().describe("base64") })),
  unanswered: z.array(z.string()).describe("members that were asked and have not answered"),
});

export type SerfAnswersJson = z.output<typeof serfAnswersSchema>;

export const distancesSchema = z.object({
  from: z.string(),
  members: z.array(z.object({ name: z.string(), rttMs: z.number() })).describe("nearest first"),
});

const NOTICE = {
  at: z.iso.datetime(),
  name: z.string(),
  payload: z.string().describe("base64"),
  ltime: z.number().describe("Lamport time"),
};

export const serfNoticeSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("open") }),
  z.object({ type: z.literal("event"), ...NOTICE, coalesce: z.boolean() }),
  z.object({
    type: z.literal("query"),
    ...NOTICE,
    id: z.string().describe("the id for /v1/serf/answers/{id}"),
    from: z.string(),
    timeoutMs: z.number().describe("how long the sender of the query waits for responses"),
  }),
  z.object({ type: z.literal("missed"), count: z.number() }),
]);

export type SerfNoticeJson = z.output<typeof serfNoticeSchema>;
