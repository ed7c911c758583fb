/**
 * Fixed topologies, which are graphs whose links do not change.
 *
 *     line          0 ─ 1 ─ 2 ─ 3
 *     ring          0 ─ 1 ─ 2 ─ 3 ─ 0, with `reach` neighbours on each side
 *     grid          neighbours above, below, left and right; a torus joins opposite borders
 *     regular       every node has the same number of random neighbours
 *     small world   a ring in which each link is rewired to a random node with some probability
 *
 * Links are undirected, and there are no duplicate links or self-loops.
 * @see Watts, Strogatz 1998, Collective dynamics of small-world networks
 * @module
 */
import { optionError, shuffle } from "../../../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../../../hearsay/src/core/kernel/index.ts";
import type { Graph } from "../graph.ts";

/**
 * Returns a line of nodes, each of which is connected to the next.
 * @param n the number of nodes, at least 1
 */
export function line(n: number): Graph {
  checkCount("n", n, 1);
  const links = new Links(n);
  for (let i = 1; i < n; i++) links.add(i - 1, i);
  return links.graph;
}

/**
 * Returns a ring of nodes, each of which is connected to the nearest `reach` nodes on both sides.
 * @param reach the number of neighbours on each side, in `1..(n - 1) / 2`
 */
export function ring(n: number, reach = 1): Graph {
  checkCount("n", n, 3);
  if (!Number.isInteger(reach) || reach < 1 || 2 * reach >= n) {
    throw optionError("reach", "a whole number in 1..(n - 1) / 2", reach);
  }
  return ringLinks(n, reach).graph;
}

/**
 * Returns a grid of nodes, each of which is connected to the nodes above, below, left and right.
 * @param torus whether opposite borders are joined; a side with fewer than three nodes is never
 * joined
 */
export function grid(width: number, height: number, torus = false): Graph {
  checkCount("width", width, 1);
  checkCount("height", height, 1);
  const links = new Links(width * height);
  for (let y = 0; y < height; y++) {
    for (let x = 0; x < width; x++) {
      const here = y * width + x;
      if (x + 1 < width) links.add(here, here + 1);
      else if (torus && width > 2) links.add(here, y * width);
      if (y + 1 < height) links.add(here, here + width);
      else if (torus && height > 2) links.add(here, x);
    }
  }
  return links.graph;
}

/**
 * A random regular graph. The ends of the links are paired at random, and a pair that would form a
 * self-loop or a duplicate link swaps ends with a random link. All links are equally likely.
 * @param degree the number of neighbours of each node, in `0..n - 1`; `n * degree` must be even
 */
export function randomRegular(n: number, degree: number, rng: Rng): Graph {
  checkCount("n", n, 1);
  if (!Number.isInteger(degree) || degree < 0 || degree >= n || (n * degree) % 2 === 1) {
    throw optionError("degree", "a whole number in 0..n - 1, n * degree even", degree);
  }
  // Generate a dense graph as the complement of a sparse graph.
  if (2 * degree > n) return complement(randomRegular(n, n - 1 - degree, rng));
  for (let attempt = 0; attempt < PAIRINGS; attempt++) {
    const links = pairEnds(n, degree, rng);
    if (links !== undefined) return links.graph;
  }
  throw optionError(
    "degree",
    `a degree for which a random graph of ${n} nodes can be generated`,
    degree,
  );
}

/**
 * A small-world graph: a ring with `reach` neighbours on each side, in which each link is rewired
 * with probability `rewiring`. One end of a rewired link moves to a random node that is not yet a
 * neighbour.
 * @param rewiring in `0..1`: 0 gives the ring, and 1 gives a nearly random graph
 */
export function smallWorld(n: number, reach: number, rewiring: number, rng: Rng): Graph {
  ring(n, reach);
  if (!(rewiring >= 0 && rewiring <= 1)) {
    throw optionError("rewiring", "a probability in 0..1", rewiring);
  }
  const links = ringLinks(n, reach);
  for (let distance = 1; distance <= reach; distance++) {
    for (let i = 0; i < n; i++) {
      if (rng.unit() >= rewiring || links.degreeOf(i) === n - 1) continue;
      let to = rng.below(n);
      while (to === i || links.has(i, to)) to = rng.below(n);
      links.delete(i, (i + distance) % n);
      links.add(i, to);
    }
  }
  return links.graph;
}

/** The number of attempts at a random pairing. An attempt rarely fails. */
const PAIRINGS = 100;

function ringLinks(n: number, reach: number): Links {
  const links = new Links(n);
  for (let i = 0; i < n; i++) {
    for (let distance = 1; distance <= reach; distance++) links.add(i, (i + distance) % n);
  }
  return links;
}

function complement(graph: Graph): Graph {
  return graph.map((neighbours, node) => {
    const own = new Set([...neighbours, node]);
    return Array.from(graph.keys()).filter((other) => !own.has(other));
  });
}

/**
 * Pairs the ends of all links at random. Returns `undefined` if the remaining self-loops and
 * duplicate links cannot be fixed.
 */
function pairEnds(n: number, degree: number, rng: Rng): Links | undefined {
  const ends = Array.from({ length: n * degree }, (_, i) => Math.floor(i / degree));
  shuffle(ends, rng);
  const links = new Links(n);
  const pairs: [number, number][] = [];
  const bad: [number, number][] = [];
  for (let i = 0; i < ends.length; i += 2) {
    const pair: [number, number] = [ends[i] as number, ends[i + 1] as number];
    if (pair[0] === pair[1] || links.has(...pair)) bad.push(pair);
    else {
      links.add(...pair);
      pairs.push(pair);
    }
  }
  let tries = 100 * (bad.length + 1);
  while (bad.length > 0 && pairs.length > 0 && tries-- > 0) {
    const [a, b] = bad[bad.length - 1] as [number, number];
    const place = rng.below(pairs.length);
    const [c, d] = pairs[place] as [number, number];
    if (a === c || b === d || links.has(a, c) || links.has(b, d)) continue;
    links.delete(c, d);
    links.add(a, c);
    links.add(b, d);
    pairs[place] = [a, c];
    pairs.push([b, d]);
    bad.pop();
  }
  return bad.length === 0 ? links : undefined;
}

class Links {
  readonly #neighbours: Set<number>[];

  constructor(n: number) {
    this.#neighbours = Array.from({ length: n }, () => new Set());
  }

  get graph(): Graph {
    return this.#neighbours.map((neighbours) => [...neighbours]);
  }

  has(a: number, b: number): boolean {
    return this.#neighbours[a]?.has(b) ?? false;
  }

  degreeOf(node: number): number {
    return this.#neighbours[node]?.size ?? 0;
  }

  add(a: number, b: number): void {
    this.#neighbours[a]?.add(b);
    this.#neighbours[b]?.add(a);
  }

  delete(a: number, b: number): void {
    this.#neighbours[a]?.delete(b);
    this.#neighbours[b]?.delete(a);
  }
}

function checkCount(option: string, value: number, min: number): void {
  if (!Number.isInteger(value) || value < min || value > MAX_NODES) {
    throw optionError(option, `a whole number in ${min}..${MAX_NODES}`, value);
  }
}

/**
 * The maximum number of nodes in a graph, which is about as many as a simulated crowd can have. A
 * larger graph is refused with `ERR_OPTION`.
 */
export const MAX_NODES: number = 1 << 24;
