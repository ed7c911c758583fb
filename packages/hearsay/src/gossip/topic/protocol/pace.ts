/**
 * The terms in which a topic and its protocol describe slow readers.
 * @module
 */

/** The subscriber whose speed a publisher follows; see docs/topics.md. */
export type Pace = "slowest" | "fastest";

/** How many of a node's readers of one topic are far behind. */
export type ReadersBehind = "none" | "some" | "all";
