/**
 * Schemas of the HTTP API's responses about requests between members.
 * @module
 */
import * as z from "zod";

export const VALUE_FIELDS = {
  value: z.unknown().optional().describe("a value that was sent as JSON"),
  bytes: z.string().optional().describe("a value that was sent as bytes, in base64"),
};

export const handlerEventSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("open"), name: z.string() }),
  z.object({
    type: z.literal("request"),
    id: z.string().describe("the id for /v1/answers/{id}"),
    from: z.string(),
    key: z.string().nullable(),
    isRetry: z.boolean(),
    ...VALUE_FIELDS,
  }),
  z.object({ type: z.literal("cancelled"), id: z.string() }),
]);

export type HandlerEventJson = z.output<typeof handlerEventSchema>;

export const answerValueSchema = z.object(VALUE_FIELDS);
