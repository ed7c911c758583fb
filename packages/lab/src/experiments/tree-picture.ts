/**
 * Draws the broadcast tree of an experiment as concentric rings, with one ring per hop from the
 * publisher.
 * @module
 */
import type { Picture } from "../figures/plot.ts";
import { treeLayout } from "../figures/tree-layout.ts";

/** Sizes in the SVG, chosen by eye. */
const SIZE = 800;
const RADIUS = 380;
/**
 * The maximum number of nodes in the drawing of a tree. For a larger tree, only the inner rings are
 * drawn, because more nodes would be illegible and would make the file large.
 */
const MAX_NODES = 3000;

/** @param parents the parent of each node, or -1 for the root and for nodes outside the tree */
export function treePicture(title: string, parents: readonly number[]): Picture | undefined {
  const children = parents.map((): number[] => []);
  for (const [node, parent] of parents.entries()) children[parent]?.push(node);
  const root = parents.findIndex((parent, node) => parent < 0 && children[node]?.length !== 0);
  if (root < 0) return undefined;
  const rings = ringsFrom(children, root);
  const shown = shownRings(rings);
  for (const node of rings[shown - 1] ?? []) children[node] = [];
  const places = treeLayout(children, root).map((place) =>
    place?.map((value) => Math.round(SIZE / 2 + RADIUS * value)),
  );
  const lines: string[] = [];
  const dots: string[] = [];
  for (const [node, place] of places.entries()) {
    if (place === undefined) continue;
    const [x, y] = place;
    const above = places[parents[node] ?? -1];
    if (above !== undefined) lines.push(`M${above.join(" ")}L${x} ${y}`);
    const radius = node === root ? 9 : parents.length > 300 ? 3 : 5;
    dots.push(`<circle cx="${x}" cy="${y}" r="${radius}"/>`);
  }
  const size = rings.flat().length;
  const part = dots.length < size ? `The inner ${dots.length} of ${size}` : String(size);
  const text = `${part} nodes of the first run. The publisher is in the middle; each ring is one link farther away.`;
  const svg = `<svg viewBox="0 0 ${SIZE} ${SIZE}" role="img" aria-label="${text}"><path d="${lines.join("")}"/>${dots.join("")}</svg>`;
  return { title, text, svg };
}

/** Groups the nodes by their number of hops from the root. */
function ringsFrom(children: readonly (readonly number[])[], root: number): number[][] {
  const rings: number[][] = [];
  let ring = [root];
  while (ring.length > 0) {
    rings.push(ring);
    ring = ring.flatMap((node) => children[node] ?? []);
  }
  return rings;
}

function shownRings(rings: readonly (readonly number[])[]): number {
  let [shown, nodes] = [0, 0];
  for (const { length } of rings) {
    nodes += length;
    if (nodes > MAX_NODES && shown > 1) break;
    shown++;
  }
  return shown;
}
