/**
 * What serves the dashboard. Only the demo has buttons that kill processes. A program's handler has no Serf activity, and shows
 * the values of maps only with `showValues`.
 * @module
 */

export type PageHost = "agent" | "demo" | "program" | "program-without-values";
