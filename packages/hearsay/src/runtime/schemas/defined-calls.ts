/**
 * Converts a call that passes a definition into a call that passes a name.
 * @module
 */
import { checkOptions, optionError } from "../../core/kernel/index.ts";
import type { ValueDefinition } from "./definitions.ts";

/** @throws HearsayError `ERR_OPTION` */
export function nameAndOptions<T, Options extends { readonly encoding?: unknown }>(
  kind: "topic" | "map",
  given: string | ValueDefinition<"topic" | "map", T>,
  options: Options,
): [name: string, options: Options] {
  if (!isDefinition(given, kind)) return [given, options];
  const { name, encoding } = given;
  if (encoding === undefined) return [name, options];
  if (options?.encoding === undefined) return [name, { ...checkOptions(options), encoding }];
  throw optionError("encoding", "none, because the definition has a schema", "an encoding");
}

/** Any value that is not an object is treated as a name, and is validated later as a name. */
export function isDefinition<D extends { readonly kind: string }>(
  given: string | D,
  kind: string,
): given is D {
  if (typeof given !== "object" || given === null) return false;
  checkKind(given, kind);
  return true;
}

/** @throws HearsayError `ERR_OPTION` */
export function checkKind(given: { readonly kind: string }, kind: string): void {
  if (given.kind === kind) return;
  throw optionError("name", `a name, or the definition of a ${kind}`, given.kind ?? given);
}
