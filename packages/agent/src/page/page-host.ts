/**
 * The kinds of process that serve the dashboard. Only the demo has buttons that kill processes. An
 * application's handler shows no Serf activity, and shows the values of maps only with
 * `showValues`.
 * @module
 */

export type PageHost = "agent" | "demo" | "program" | "program-without-values";
