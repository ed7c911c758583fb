/**
 * The JSON representation of maps in the HTTP API.
 * @module
 */
import type { ReplicatedMap } from "hearsay";
import type { WriteResult } from "hearsay";
import * as z from "zod";
import type { EntryJson } from "../../../answers/maps.ts";
import { KeyPage } from "./key-pages.ts";
import type { PageQuery } from "./key-pages.ts";
import type { OpenedNode } from "./opened-maps.ts";

/**
 * Converts the result of a write to response fields. Only a write with `copies=all` has a result.
 */
export async function outcomeOf(
  write: Promise<WriteResult | void>,
): Promise<{ unconfirmed?: string[] }> {
  const result = await write;
  return result === undefined ? {} : { unconfirmed: [...result.unconfirmed] };
}

export const amountSchema = z.object({ amount: z.number().int().default(1) });

export function entriesOf(
  node: OpenedNode,
  map: ReplicatedMap,
  which: PageQuery,
): KeyPage<EntryJson> {
  const entryOf = (key: string): EntryJson | undefined => {
    const all = map.all(key);
    return all.length === 0 ? undefined : { key, value: all[0], ...severalOf(all) };
  };
  return new KeyPage(node, map, which, entryOf);
}

/** Returns the field `values` if a key has several concurrent values. */
export function severalOf(all: readonly unknown[]): { values?: unknown[] } {
  return all.length > 1 ? { values: [...all] } : {};
}
