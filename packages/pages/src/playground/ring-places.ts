/**
 * The positions at which the nodes of a cluster are drawn: on a ring, or in a disc if there are
 * many nodes.
 * @module
 */

export interface RingPlaces {
  readonly places: ReadonlyMap<string, readonly [x: number, y: number]>;
  /** The radius of a node. */
  readonly size: number;
}

// These limits suit a picture of 600 px.
/** With more nodes than this, the circles are too small for names. */
const MAX_NAMED = 24;
/** With more nodes than this, the ring is too small for them. */
const MAX_IN_RING = 80;
/** The angle between two seeds of a sunflower, which fills a disc evenly. */
const GOLDEN = Math.PI * (3 - Math.sqrt(5));
/** The disc is slightly wider than it is high, like the picture. */
const WIDER = 1.1;

export function ringPlaces(
  names: readonly string[],
  middle: readonly [x: number, y: number],
  radius: number,
): RingPlaces {
  const count = names.length;
  const isDisc = count > MAX_IN_RING;
  const placeOf = (i: number): readonly [number, number] => {
    const turn = (isDisc ? GOLDEN * i : (2 * Math.PI * i) / count) - Math.PI / 2;
    const far = isDisc ? radius * Math.sqrt((i + 0.5) / count) : radius;
    return [middle[0] + far * WIDER * Math.cos(turn), middle[1] + far * Math.sin(turn)];
  };
  return {
    places: new Map(names.map((name, i) => [name, placeOf(i)])),
    size: isDisc ? (0.6 * radius) / Math.sqrt(count) : count > MAX_NAMED ? 7 : 25,
  };
}
