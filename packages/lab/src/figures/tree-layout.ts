/**
 * Computes a radial layout of a tree. The root is in the centre, and the distance of every other
 * node grows with its depth.
 * @module
 */

/** The position of a node. Both coordinates range from -1 to 1. */
export type TreePlace = readonly [x: number, y: number];

/**
 * Returns the position of each node, or `undefined` for a node that is not reachable from the root.
 * @param neighbours the parent and the children of each node
 */
export function treeLayout(
  neighbours: readonly (readonly number[])[],
  root: number,
): readonly (TreePlace | undefined)[] {
  const { order, children } = branchesFrom(neighbours, root);
  const leaves: number[] = [];
  const depths: number[] = [];
  // Iterate from the leaves to the root, and then back. Recursion would overflow the stack on a
  // chain of a million nodes.
  for (const node of order.toReversed()) {
    const below = children[node] ?? [];
    leaves[node] = Math.max(
      1,
      below.reduce((sum, child) => sum + (leaves[child] ?? 0), 0),
    );
    depths[node] = below.reduce((max, child) => Math.max(max, 1 + (depths[child] ?? 0)), 0);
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

/**
 * Returns the children of each node, and all nodes in the order of their distance from the root.
 */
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
