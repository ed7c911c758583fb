/**
 * Loads a function from a module that the user has named.
 * @module
 */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { CommandError } from "@hearsay/terminal";

/**
 * Returns the default export of a module.
 * @param returns what the function must return, such as `a trial`
 * @throws CommandError
 */
export async function defaultFunctionOf<F>(file: string, returns: string): Promise<F> {
  const url = pathToFileURL(resolve(file)).href;
  const module = (await import(url).catch((error: Error) => {
    throw new CommandError(`${file} cannot be loaded: ${error.message}`);
  })) as { readonly default?: unknown };
  if (typeof module.default === "function") return module.default as F;
  throw new CommandError(`${file}: expected a default export, a function that returns ${returns}`);
}
