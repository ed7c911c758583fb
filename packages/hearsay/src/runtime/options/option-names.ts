/**
 * The names of all options of a node; unknown names are refused. The type checker compares the list
 * with the options.
 *
 * Groups that have defaults for all their options, such as `membership`, compare with those: see
 * `withDefaults`.
 * @module
 */
import { checkNames } from "../../kernel/index.ts";
import type { RecordingOptions } from "../../recording/index.ts";
import type { TopicsOptions } from "../topics/delivery-options.ts";
import type { MapsOptions } from "../maps/map-options.ts";
import type { NodeOptions } from "./node-options.ts";

type Names<T> = Readonly<Record<keyof T, true>>;

const RECORDING: Names<RecordingOptions> = {
  sink: true,
  maxBytes: true,
  payloads: true,
  about: true,
};

const TOPICS: Names<TopicsOptions> = {
  overlay: true,
  order: true,
  randomLinks: true,
  hyparview: true,
  plumtree: true,
  repair: true,
  ordered: true,
  rumor: true,
  mail: true,
};

const MAPS: Names<MapsOptions> = {
  snapshots: true,
  snapshotEveryMs: true,
  holdAll: true,
  maxBytes: true,
  maxMapBytes: true,
  limits: true,
  maxDriftMs: true,
  forgetAfterMs: true,
  antiEntropy: true,
};

/** @throws HearsayError `ERR_OPTION` */
export function checkOptionNames(options: NodeOptions): void {
  const { recording, topics, maps } = options;
  const groups = [
    ["recording", recording, RECORDING],
    ["topics", topics, TOPICS],
    ["maps", maps, MAPS],
  ] as const;
  for (const [name, given, known] of groups) {
    if (typeof given === "object" && given !== null) checkNames(given, known, name);
  }
}
