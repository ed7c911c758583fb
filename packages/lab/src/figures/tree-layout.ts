/**
 * Places the nodes of a tree: the root in the middle, each other node at a distance that grows with
 * its number of links to the root.
 * @module
 */

/** Coordinates from -1 to 1. */
export type TreePlace = readonly [x: number, y: number];

/**
 * Positions by node; `undefined` for nodes that the root does not reach.
 * @param neighbours parents and children of each node
 */
export function treeLayout(
  neighbours: readonly (readonly number[])[],
  root: number,
): readonly (TreePlace | undefined)[] {
  const { order, children } = branchesFrom(neighbours, root);
  const leaves: number[] = [];
  const depths: number[] = [];
  // From the leaves to the root, and back. A recursion would fail with a chain of a million nodes.
  for (const node of order.toReversed()) {
    const below = children[node] ?? [];
    leaves[node] = Math.max(
      1,
      below.reduce((sum, child) => sum + (leaves[child] ?? 0), 0),
    );
    depths[node] = below.reduce((most, child) => Math.max(most, 1 + (depths[child] ?? 0)), 0);
  }
  const rings = Math.max(1, depths[root] ?? 1);
  const places: (TreePlace | undefined)[] = neighbours.map(() => undefined);
  const sectors = new Map([[root, { from: 0, to: 1, ring: 0 }]]);
  for (const [node, { from, to, ring }] of sectors) {
    const angle = Math.PI * (from + to) - Math.PI / 2;
    places[node] = [(ring / rings) * Math.cos(angle), (ring / rings) * Math.sin(angle)];
    let start = from;
    for (const child of children[node] ?? []) {
      const end = start + ((to - from) * (leaves[child] ?? 1)) / (leaves[node] ?? 1);
      sectors.set(child, { from: start, to: end, ring: ring + 1 });
      start = end;
    }
  }
  return places;
}

/** The children of each node, and all nodes in the order of their distance from the root. */
function branchesFrom(
  neighbours: readonly (readonly number[])[],
  root: number,
): { readonly order: readonly number[]; readonly children: readonly (readonly number[])[] } {
  const children = neighbours.map((): number[] => []);
  const seen = new Set([root]);
  // The loop also visits nodes that it adds.
  for (const node of seen) {
    for (const other of neighbours[node] ?? []) {
      if (seen.has(other)) continue;
      seen.add(other);
      children[node]?.push(other);
    }
  }
  return { order: [...seen], children };
}
