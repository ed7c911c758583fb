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
   * Stores without a name are numbered in the order of their creation: `"default"`, `"default #2"`
   * and so on. A name has at most 108 bytes.
   */
  readonly name?: string;
}

/**
 * The length of a rate limit's name, in bytes. A longer name is rejected with `ERR_OPTION`.
 * Together with the text that `handlerOf` adds, the name fits into the 128 bytes of a request name.
 */
const MAX_NAME_BYTES = 108;
/**
 * The number of unnamed rate limits on one node. Further ones are rejected with `ERR_OPTION`. The
 * limit catches a program that creates a store for each request.
 */
const MAX_UNNAMED = 100;

/** @throws HearsayError `ERR_OPTION` */
export function sharedHits(node: NodeOrOptions, options: StoreOptions): SharedHits {
  const name = checkedName(options);
  const program = programNode(node);
  if (name === undefined) return new SharedHits(program, freeName(program.node));
  if (isFree(program.node, name)) return new SharedHits(program, name);
  throw refusal("name", "a name that no other rate limit of this node has", name);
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

function freeName(node: HearsayNode): string {
  for (let number = 1; number <= MAX_UNNAMED; number++) {
    const name = number === 1 ? "default" : `default #${number}`;
    if (isFree(node, name)) return name;
  }
  const expected = `a name, because the node has ${MAX_UNNAMED} unnamed stores (create each store once, not for each request)`;
  throw refusal("name", expected, undefined);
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
