/**
 * Schemas of the HTTP API's error responses.
 * @module
 */
import * as z from "zod";

export const errorSchema = z.object({
  error: z.object({
    code: z.string(),
    message: z.string(),
    mayHaveRun: z
      .boolean()
      .optional()
      .describe(
        "whether the handler of a request may have run, or a durable write may have committed",
      ),
  }),
});

export type ErrorJson = z.output<typeof errorSchema>;

/** The last event of a stream that cannot continue. */
export const failureSchema = z.object({
  type: z.literal("error"),
  code: z.string(),
  message: z.string(),
});
