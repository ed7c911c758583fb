/**
 * Schemas of the HTTP API's responses about maps, sets and counters.
 * @module
 */
import * as z from "zod";

export const nextSchema = z
  .string()
  .optional()
  .describe("the value of `after` for the next page; absent on the last page");

export const mapsSchema = z.object({
  maps: z.array(
    z.object({
      name: z.string(),
      kind: z.enum(["last-writer-wins", "observed-remove", "set", "counter"]),
      keys: z.number(),
      /** The number of keys that have several values. */
      conflicts: z.number(),
      deleted: z.number(),
      bytes: z.number(),
      holders: z.array(z.string()),
      writes: z.number(),
      changes: z.number(),
      watchers: z.number(),
      missed: z.number(),
      isDurable: z.boolean().optional().describe("true if the database keeps the map"),
    }),
  ),
});

export type MapJson = z.output<typeof mapsSchema>["maps"][number];

/** All values of a key, if it has several. */
const values = z.array(z.unknown()).optional();

const entrySchema = z.object({ key: z.string(), value: z.unknown(), values });

export type EntryJson = z.output<typeof entrySchema>;

export const entriesSchema = z.object({
  map: z.string(),
  entries: z.array(entrySchema),
  next: nextSchema,
});

export const valueSchema = z.object({
  map: z.string(),
  key: z.string(),
  value: z.unknown(),
  values,
});

export const copiesSchema = z.union([z.number(), z.literal("all")]);

export const unconfirmedSchema = z
  .array(z.string())
  .optional()
  .describe("with copies=all: the replicas that have not confirmed the write");

export const writtenSchema = z.object({
  map: z.string(),
  key: z.string(),
  copies: copiesSchema,
  unconfirmed: unconfirmedSchema,
});

export const addedSchema = z.object({ map: z.string(), key: z.string(), value: z.number() });

export const importedSchema = z.object({
  map: z.string(),
  imported: z.number(),
  expired: z.number().describe("the lines that were skipped because they had expired"),
  warnings: z.array(z.string()).optional().describe("problems that did not stop the import"),
});

export type ImportedJson = z.output<typeof importedSchema>;

const change = { at: z.iso.datetime(), map: z.string(), key: z.string() };

export const mapChangeSchema = z.discriminatedUnion("type", [
  /** The first event of every stream, with the current entries. */
  z.object({ type: z.literal("open"), map: z.string(), entries: z.array(entrySchema) }),
  /** `local` is true if the key was set on this agent. */
  z.object({ type: z.literal("set"), ...change, value: z.unknown(), values, local: z.boolean() }),
  z.object({ type: z.literal("delete"), ...change, local: z.boolean() }),
  /** The client read too slowly, and missed `count` changes. */
  z.object({ type: z.literal("missed"), count: z.number() }),
]);

export type MapChangeJson = z.output<typeof mapChangeSchema>;

export const destroyedSchema = z.object({ name: z.string() });

export const counterSchema = z.object({ counter: z.string(), value: z.number() });

export const countedSchema = z.object({ ...counterSchema.shape, unconfirmed: unconfirmedSchema });

export const setSchema = z.object({
  set: z.string(),
  elements: z.array(z.string()),
  next: nextSchema,
});

export const elementSchema = z.object({
  set: z.string(),
  element: z.string(),
  copies: copiesSchema,
  unconfirmed: unconfirmedSchema,
});
