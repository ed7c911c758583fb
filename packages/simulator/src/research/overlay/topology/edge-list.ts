/**
 * Reads topologies from edge lists with one link per line, which is the format of most graph
 * collections.
 *
 *     # the old backbone          a comment, which may also follow a link
 *     berlin oslo                 an undirected link between two named nodes
 *     oslo, lyon                  a comma also separates names
 *     rome                        a node, declared without a link
 *
 * Nodes are numbered in the order in which their names first appear.
 * @module
 */
import { HearsayError } from "../../../../../hearsay/src/core/kernel/index.ts";
import type { Graph } from "../graph.ts";
import { MAX_NODES } from "./topologies.ts";

/** A graph with named nodes. */
export interface NamedGraph {
  /** The name of each node, indexed by the node's number. */
  readonly names: readonly string[];
  readonly graph: Graph;
}

/**
 * Parses an edge list. A link that appears twice, in either direction, counts once.
 * @throws HearsayError `ERR_OPTION`, with the line number and the expected text
 */
export function parseEdgeList(text: string): NamedGraph {
  const numbers = new Map<string, number>();
  const neighbours: Set<number>[] = [];
  const numberOf = (name: string, lineNumber: number): number => {
    const known = numbers.get(name);
    if (known !== undefined) return known;
    if (numbers.size >= MAX_NODES) throw failure(lineNumber, `at most ${MAX_NODES} nodes`, name);
    numbers.set(name, numbers.size);
    return neighbours.push(new Set()) - 1;
  };
  for (const [i, line] of text.split(/\r?\n/u).entries()) {
    const words = line
      .replace(/#.*/u, "")
      .split(/[\s,]+/u)
      .filter((word) => word !== "");
    if (words.length > 2) throw failure(i + 1, "one node, or two linked nodes", line.trim());
    const [a, b] = words.map((word) => numberOf(word, i + 1));
    if (a === undefined || b === undefined) continue;
    if (a === b) throw failure(i + 1, "a link between two different nodes", line.trim());
    neighbours[a]?.add(b);
    neighbours[b]?.add(a);
  }
  if (numbers.size === 0) throw failure(1, "one node, or two linked nodes", "nothing");
  return { names: [...numbers.keys()], graph: neighbours.map((others) => Array.from(others)) };
}

function failure(lineNumber: number, expected: string, received: string): HearsayError {
  const shown = JSON.stringify(received);
  const message = `line ${lineNumber}: expected ${expected}, got ${shown}`;
  return new HearsayError("ERR_OPTION", message, {
    option: `line ${lineNumber}`,
    expected,
    received,
  });
}
