/**
 * Type guards for answers about maps, sets and counters.
 * @module
 */
import type * as z from "zod";
import type {
  addedSchema,
  entriesSchema,
  MapChangeJson,
  mapsSchema,
  valueSchema,
  writtenSchema,
} from "../http/map-json.ts";
import type { countedSchema, counterSchema, elementSchema, setSchema } from "../http/set-routes.ts";
import {
  anything,
  boolean,
  instant,
  list,
  number,
  object,
  oneOf,
  optional,
  tagged,
  text,
} from "./type-guards.ts";

const values = optional(list(anything));
const entries = list(object({ key: text, value: anything, values }));

const map = object({
  name: text,
  kind: oneOf("last-writer-wins", "observed-remove", "set", "counter"),
  keys: number,
  conflicts: number,
  deleted: number,
  holders: list(text),
  writes: number,
  changes: number,
  watchers: number,
  missed: number,
});

export const isMaps = object<z.output<typeof mapsSchema>>({ maps: list(map) });

export const isEntries = object<z.output<typeof entriesSchema>>({
  map: text,
  entries,
  next: optional(text),
});

export const isAdded = object<z.output<typeof addedSchema>>({
  map: text,
  key: text,
  value: number,
});

export const isValue = object<z.output<typeof valueSchema>>({
  map: text,
  key: text,
  value: anything,
  values,
});

const copies = (value: unknown): value is number | "all" => number(value) || value === "all";

export const isWritten = object<z.output<typeof writtenSchema>>({
  map: text,
  key: text,
  copies,
  unconfirmed: optional(list(text)),
});

const change = { at: instant, map: text, key: text, local: boolean };

export const isMapChange = tagged<MapChangeJson>({
  open: object({ map: text, entries }),
  set: object({ ...change, value: anything, values }),
  delete: object(change),
  missed: object({ count: number }),
});

export const isCounter = object<z.output<typeof counterSchema>>({ counter: text, value: number });

export const isCounted = object<z.output<typeof countedSchema>>({
  counter: text,
  value: number,
  unconfirmed: optional(list(text)),
});

export const isSet = object<z.output<typeof setSchema>>({
  set: text,
  elements: list(text),
  next: optional(text),
});

export const isElement = object<z.output<typeof elementSchema>>({
  set: text,
  element: text,
  copies,
  unconfirmed: optional(list(text)),
});
