/**
 * Computes the positions of the nodes in a crowd that has links. The positions come from the first
 * complete tree and then stay fixed, so that users can see when one link replaces another.
 * @module
 */
import { treeLayout } from "@hearsay/lab/crowds";
import type { CrowdLink, CrowdMoment, TreePlace } from "@hearsay/lab/crowds";

/** Returns the positions, with both coordinates between 0 and 1. */
export function treePlaces(moments: readonly CrowdMoment[]): readonly TreePlace[] {
  return spreadOut(placesOf(moments));
}

/** Stretches the positions, so that the nodes use the whole picture. */
function spreadOut(places: readonly TreePlace[]): readonly TreePlace[] {
  const scale = (of: 0 | 1): ((place: TreePlace) => number) => {
    const all = places.map((place) => place[of]);
    const [min, max] = [Math.min(...all), Math.max(...all)];
    return (place) => (max === min ? 0.5 : (place[of] - min) / (max - min));
  };
  const [x, y] = [scale(0), scale(1)];
  return places.map((place) => [x(place), y(place)]);
}

function placesOf(moments: readonly CrowdMoment[]): readonly TreePlace[] {
  const size = moments[0]?.states.length ?? 0;
  const publisher = moments
    .map(({ states }) => states.indexOf("infective"))
    .find((node) => node >= 0);
  for (const { links = [] } of moments) {
    const tree = links.filter(({ isTree }) => isTree);
    if (tree.length !== size - 1) continue;
    const places = treeLayout(neighboursOf(tree, size), publisher ?? 0);
    const all = places.filter((place) => place !== undefined);
    if (all.length === size) return all;
  }
  return Array.from({ length: size }, (_, i) => {
    const angle = (2 * Math.PI * i) / size;
    return [Math.sin(angle), -Math.cos(angle)];
  });
}

function neighboursOf(links: readonly CrowdLink[], size: number): readonly (readonly number[])[] {
  const neighbours = Array.from({ length: size }, (): number[] => []);
  for (const { from, to } of links) {
    neighbours[from]?.push(to);
    neighbours[to]?.push(from);
  }
  return neighbours;
}
