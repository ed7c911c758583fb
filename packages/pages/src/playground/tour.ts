/**
 * The chapters of the guided tour, in order.
 * @module
 */
import type { Chapter } from "./chapter.ts";
import { CLUSTER_CHAPTERS } from "./cluster-tour.ts";
import { CROWD_CHAPTERS } from "./crowd-tour.ts";

/** The two chapters that have no fixed scenario: the load by cluster size, and free play. */
export const LOAD = "load";
export const FREE = "free";

export const CHAPTERS: readonly Chapter[] = [...CLUSTER_CHAPTERS, ...CROWD_CHAPTERS];

/** All chapters, in the order of the table of contents. */
export const CONTENTS: readonly (readonly [id: string, name: string])[] = [
  ...CLUSTER_CHAPTERS.map(({ id, name }) => [id, name] as const),
  [LOAD, "5 to 500 nodes"],
  ...CROWD_CHAPTERS.map(({ id, name }) => [id, name] as const),
  [FREE, "Try it yourself"],
];
