/**
 * The guided tour, in its order.
 * @module
 */
import type { Chapter } from "./chapter.ts";
import { CLUSTER_CHAPTERS } from "./cluster-tour.ts";
import { CROWD_CHAPTERS } from "./crowd-tour.ts";

/** Chapters without a scenario of their own: load by cluster size, and scenarios that the user writes. */
export const LOAD = "load";
export const FREE = "free";

export const CHAPTERS: readonly Chapter[] = [...CLUSTER_CHAPTERS, ...CROWD_CHAPTERS];

/** All chapters, as they are listed. */
export const CONTENTS: readonly (readonly [id: string, name: string])[] = [
  ...CLUSTER_CHAPTERS.map(({ id, name }) => [id, name] as const),
  [LOAD, "5 to 500 nodes"],
  ...CROWD_CHAPTERS.map(({ id, name }) => [id, name] as const),
  [FREE, "Try it yourself"],
];
