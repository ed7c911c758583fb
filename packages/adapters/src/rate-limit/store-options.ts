/**
 * The options that all rate limit stores share.
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode } from "hearsay";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { handlerOf, SharedHits } from "./shared-hits.ts";

/** Options of a store. */
export interface StoreOptions {
  /**
   * Stores with the same name share their counts, so each limiter of a node needs its own name.
   * A name has at most 108 bytes.
   * @default "default"
   */
  readonly name?: string;
}

/**
 * The length of a rate limit's name, in bytes. A longer name is rejected with `ERR_OPTION`.
 * Together with the text that `handlerOf` adds, the name fits into the 128 bytes of a request name.
 */
const MAX_NAME_BYTES = 108;

/** @throws HearsayError `ERR_OPTION` */
export function sharedHits(node: NodeOrOptions, options: StoreOptions): SharedHits {
  const name = checkedName(options);
  const program = programNode(node);
  if (isFree(program.node, name ?? "default")) return new SharedHits(program, name ?? "default");
  const expected =
    name === undefined
      ? 'a name, because this node already has a store without a name (give both stores a name, as in { name: "login" })'
      : "a name that no other rate limit of this node has";
  throw refusal("name", expected, name);
}

function checkedName(options: StoreOptions): string | undefined {
  if (typeof options !== "object" || options === null) {
    throw refusal("options", "an object", options);
  }
  const unknown = Object.keys(options).find((option) => option !== "name");
  if (unknown !== undefined) throw refusal("options", "only the option name", unknown);
  const { name } = options;
  if (name === undefined) return undefined;
  if (typeof name === "string" && Buffer.byteLength(name) <= MAX_NAME_BYTES) return name;
  throw refusal("name", `a string of at most ${MAX_NAME_BYTES} bytes`, name);
}

/**
 * Probes the node instead of keeping a list in this module, because a program may load the adapters
 * once by `import` and once by `require`.
 */
function isFree(node: HearsayNode, name: string): boolean {
  const handler = handlerOf(name);
  try {
    node.handle(handler, () => {})();
    return true;
  } catch (error) {
    if ((error as HearsayError).received === handler) return false;
    throw error;
  }
}

function refusal(option: string, expected: string, received: unknown): HearsayError {
  const shown = typeof received === "string" ? JSON.stringify(received) : String(received);
  const message = `${option} of a rate limit's store: expected ${expected}, got ${shown}`;
  return new HearsayError("ERR_OPTION", message, { option, expected, received });
}
