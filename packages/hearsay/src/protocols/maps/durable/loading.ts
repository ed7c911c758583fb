/**
 * Loads whole maps, page by page: when a map is opened, after a restore, and after a long absence.
 *
 * A load begins after the node has a cursor, so polling finds each row that commits behind a page. During a reload the old rows
 * stay readable; those that the database no longer has are removed at its end.
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
import type { DatabaseRow, RowAnswer } from "../../../core/kernel/index.ts";
import { callDatabase } from "./calls.ts";
import { mergeAnswer, reportChanges } from "./gossip.ts";
import type { DurableMap, OpenCall, Step } from "./state.ts";

/** Parsing and merging a page blocks the event loop for a few milliseconds. */
const PAGE_ROWS = 500;

export function continueLoad(step: Step, { name, opening, load }: DurableMap): void {
  const { polling, retryAt } = step.state;
  if (load?.isBusy !== false || polling.cursor === undefined || retryAt !== NEVER) return;
  load.isBusy = true;
  const request = { method: "load", map: name, after: load.after, limit: PAGE_ROWS } as const;
  callDatabase(step, request, { type: "load", map: name, opening });
}

/** `page` is `undefined` if the call has failed. */
export function onPage(
  step: Step,
  map: DurableMap,
  call: OpenCall,
  page: RowAnswer<DatabaseRow> | undefined,
): void {
  const { generation } = step.state;
  if (call.generation !== generation || map.load === undefined) return;
  map.load.isBusy = false;
  if (page === undefined) return;
  map.load.after = page.items.at(-1)?.key;
  // The next page is on its way while the watchers run.
  if (page.items.length >= PAGE_ROWS) continueLoad(step, map);
  else map.load = undefined;
  mergeAnswer(step, call, page.items, page.nowMs);
  if (map.load !== undefined || generation === 0) return;
  reportChanges(step, map, map.table.sweep(generation), false);
}

export function reloadAll(step: Step): void {
  step.state.generation++;
  for (const map of step.state.maps.values()) {
    map.load = { after: undefined, isBusy: false };
    map.unpolled.clear();
  }
}
