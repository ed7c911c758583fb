/**
 * Loads whole maps, page by page: when a map is opened, after the database is restored, and after
 * the node has been out of contact for a long time.
 *
 * A load begins only after the node has a cursor, so polling finds each row that commits after its
 * page was read. During a reload, the old rows stay readable. Rows that the database no longer has
 * are removed when the reload ends.
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
import type { DatabaseRow, RowAnswer } from "../../../core/kernel/index.ts";
import { callDatabase } from "./calls.ts";
import { mergeAnswer, reportRemoved } from "./gossip.ts";
import { nextPageRows } from "./paging.ts";
import { resetTable } from "./partial.ts";
import { newLoad } from "./state.ts";
import type { DurableMap, OpenCall, Step } from "./state.ts";

/**
 * A page should block the event loop for only a few milliseconds. The first rows that a process
 * loads take ten times as long as later rows, because V8 has not compiled the code yet. The page
 * size therefore grows with the number of rows that the node has loaded.
 */
function pageRows({ state }: Step): number {
  return Math.min(300, 40 + Math.floor(state.loadedRows / 16));
}

export function continueLoad(step: Step, { name, opening, load }: DurableMap): void {
  const { polling, retryAt } = step.state;
  if (load?.isBusy !== false || polling.cursor === undefined || retryAt !== NEVER) return;
  load.isBusy = true;
  const limit = Math.min(pageRows(step), load.pageRows);
  const request = { method: "load", map: name, after: load.after, limit } as const;
  callDatabase(step, request, { type: "load", map: name, opening, limit });
}

/** `page` is `undefined` if the call has failed. */
export function onPage(
  step: Step,
  map: DurableMap,
  call: OpenCall,
  limit: number,
  page: RowAnswer<DatabaseRow> | undefined,
): void {
  const { generation } = step.state;
  if (call.generation !== generation || map.load === undefined) return;
  map.load.isBusy = false;
  map.load.pageRows = nextPageRows(limit, page?.items);
  if (page === undefined) return;
  map.load.after = page.items.at(-1)?.key;
  step.state.loadedRows += page.items.length;
  if (page.items.length >= limit) continueLoad(step, map);
  else map.load = undefined;
  mergeAnswer(step, call, page.items, page.nowMs);
  if (map.load !== undefined || generation === 0) return;
  reportRemoved(step, map, map.table.sweep(generation));
}

export function reloadAll(step: Step): void {
  step.state.generation++;
  step.state.missing.clear();
  for (const map of step.state.maps.values()) {
    if (map.recent === undefined) map.load = newLoad();
    else resetTable(step, map, "recent");
    map.unpolled.clear();
  }
}
