/**
 * The names of all kinds, and of their stores in the cluster.
 *
 *     carts, observed-remove   ⇄   ~or~carts
 *     flags                    ⇄   flags
 *
 * @module
 */
import { MAX_STORE_NAME } from "../../../anti-entropy/index.ts";
import { utf8Size } from "../../../../core/codec/index.ts";
import { optionError } from "../../../../core/kernel/index.ts";
import type { KindLabel, KindNames } from "./map-kind.ts";

/** The names of each kind. */
export const KIND_NAMES: Readonly<Record<KindLabel, KindNames>> = {
  "last-writer-wins": { name: "lwwMap", label: "last-writer-wins", prefix: "" },
  "observed-remove": { name: "orMap", label: "observed-remove", prefix: "~or~" },
  set: { name: "orSet", label: "set", prefix: "~set~" },
  counter: { name: "pnCounter", label: "counter", prefix: "~sum~" },
};

/** The first character of a kind's prefix. A name cannot begin with it. */
const MARK = "~";

/** Returns the cluster-wide store name for a name of this kind. */
export function storeNameOf(kind: KindNames, name: string): string {
  return `${kind.prefix}${name}`;
}

/**
 * Splits a store name into its kind and name. Returns `undefined` if this version would never
 * create such a store name.
 */
export function readStoreName(store: string): { kind: KindNames; name: string } | undefined {
  const kind = store.startsWith(MARK)
    ? Object.values(KIND_NAMES).find(({ prefix }) => prefix !== "" && store.startsWith(prefix))
    : KIND_NAMES["last-writer-wins"];
  if (kind === undefined) return undefined;
  const name = store.slice(kind.prefix.length);
  return isName(kind, name) ? { kind, name } : undefined;
}

/** @throws HearsayError `ERR_OPTION` */
export function checkStoreName(kind: KindNames, name: unknown): asserts name is string {
  if (isName(kind, name)) return;
  const option = kind.label === "set" || kind.label === "counter" ? kind.label : "map";
  const max = MAX_STORE_NAME - kind.prefix.length;
  const expected = `a string of 1 to ${max} bytes that does not begin with ${MARK}`;
  throw optionError(option, expected, name);
}

function isName(kind: KindNames, name: unknown): boolean {
  if (typeof name !== "string" || name === "" || name.startsWith(MARK)) return false;
  return utf8Size(storeNameOf(kind, name)) <= MAX_STORE_NAME;
}
