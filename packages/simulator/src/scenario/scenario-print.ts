/**
 * Formats scenario commands as text. This is the inverse of `parseCommand`.
 * @module
 */
import { assertNever } from "../../../hearsay/src/core/kernel/index.ts";
import type { Latency } from "../network/distributions.ts";
import { mapsWord } from "../hosted/map-kinds.ts";
import type { Memory } from "../world/node-spec.ts";
import type { Place } from "../network/place.ts";
import type { ClusterCommand, ScenarioCommand } from "./scenario-command.ts";

/** The minimum number of consecutively numbered names that are written as a range. */
const MIN_RANGE = 3;

/** Returns the line that `parseCommand` parses into this command. */
export function commandText(command: ScenarioCommand): string {
  return tokens(command)
    .filter((word) => word !== "")
    .join(" ");
}

function tokens(command: ScenarioCommand): string[] {
  const { type } = command;
  switch (type) {
    case "cluster":
      return clusterTokens(command);
    case "agree":
    case "counts":
    case "topics":
    case "maps":
    case "state":
    case "judgements":
    case "aggregates":
    case "calm":
    case "renew":
      return [type];
    case "leave":
    case "kill":
    case "vanish":
    case "publish":
    case "tell":
    case "resume":
    case "ring":
    case "isolate":
      return [type, namesText(command.names)];
    case "add": {
      const as = command.as === undefined ? "" : `as ${command.as}`;
      return [type, namesText(command.names), as, atText(command.at)];
    }
    case "restart": {
      const memory = MEMORY_TEXTS[command.memory];
      return [type, namesText(command.names), atText(command.at), memory];
    }
    case "keys": {
      const keys = command.keys.length === 0 ? "none" : command.keys.join(" ");
      return [type, namesText(command.names), command.act, keys];
    }
    case "label":
      return [type, namesText(command.names), command.label === "" ? "none" : command.label];
    case "version":
      return [type, namesText(command.names), String(command.protocol)];
    case "join":
      return [type, joinersText(command.names), namesText(command.via)];
    case "set":
      return [type, command.name, ...settingsTokens(command.entries)];
    case "delete":
      return [type, command.name, ...command.keys];
    case "tags":
      return [type, command.name, ...settingsTokens(command.tags)];
    case "pause":
      return [
        type,
        namesText(command.names),
        forText(command.forMs),
        command.fullAcceptQueue === true ? "with full-queue" : "",
      ];
    case "proxy":
      return [type, namesText(command.names), "down", durationText(command.forMs)];
    case "reject":
      return [type, command.answer, placeText(command.place)];
    case "slow":
      return [type, namesText(command.names), durationText(command.ms)];
    case "stall":
      return [type, namesText(command.names), command.forMs === 0 ? "off" : cycleText(command)];
    case "flap":
      return [type, placeText(command.place), cycleText(command)];
    case "clock": {
      const sign = command.ms < 0 ? "-" : "+";
      return [type, namesText(command.names), `${sign}${durationText(Math.abs(command.ms))}`];
    }
    case "drift":
      return [type, namesText(command.names), shareText(command.share)];
    case "nat":
      return [type, namesText(command.names), command.on ? atText(command.at) : "off"];
    case "partition":
    case "bridge":
      return [type, command.groups.map(namesText).join(" | ")];
    case "cut":
    case "repair":
    case "unclog":
    case "silence":
      return [type, placeText(command.place)];
    case "loss":
      return [type, placeText(command.place), shareText(command.loss)];
    case "latency":
      return [type, placeText(command.place), ...latencyTokens(command.latencyMs)];
    case "jitter":
      return [type, durationText(command.ms)];
    case "bandwidth":
      return [type, placeText(command.place), bandwidthText(command.bitsPerSecond)];
    case "line": {
      const queue = command.queueMs === undefined ? "" : `queue ${durationText(command.queueMs)}`;
      return [type, namesText(command.names), bandwidthText(command.bitsPerSecond), queue];
    }
    case "mtu":
    case "blackhole":
      return [type, placeText(command.place), mtuText(command.bytes)];
    case "duplicate":
    case "replay":
    case "corrupt":
      return [type, shareText(command.share)];
    case "clog":
      return [type, placeText(command.place), forText(command.forMs)];
    case "block":
    case "unblock":
      return [type, command.protocol ?? "", placeText(command.place)];
    case "run":
      return [type, durationText(command.ms)];
    case "runUntilAgreed":
      return [
        "run until agreed",
        command.among === undefined ? "" : `among ${namesText(command.among)}`,
        `max ${durationText(command.maxMs)}`,
      ];
    case "members":
      return [type, command.name];
    default:
      return assertNever(command);
  }
}

const MEMORY_TEXTS: Readonly<Record<Memory, string>> = {
  none: "",
  whole: "with memory",
  old: "with old-memory",
  torn: "with torn-memory",
};

function clusterTokens(command: ClusterCommand): string[] {
  const { names, seed, latencyMs, loss, seeds, key = "", label = "", topics = "" } = command;
  const { options, maps, state = false, detector = "", aggregates = false } = command;
  return [
    "cluster",
    namesText(names),
    ...settingsTokens(options),
    `seed=${seed}`,
    `latency=${latencyTokens(latencyMs).join(":")}`,
    loss === 0 ? "" : `loss=${shareText(loss)}`,
    seeds.length === 0 ? "" : `seeds=${seeds.join(",")}`,
    key === "" ? "" : `key=${key}`,
    label === "" ? "" : `label=${label}`,
    topics === "" ? "" : `topics=${topics}`,
    maps === undefined ? "" : mapsWord(maps),
    state ? "state=on" : "",
    detector === "" ? "" : `detector=${detector}`,
    aggregates ? "aggregates=on" : "",
    command.degradation === true ? "degradation=on" : "",
  ];
}

function settingsTokens(settings: ReadonlyMap<string, string>): string[] {
  return [...settings].map(([key, value]) => `${key}=${value}`);
}

/** Formats a list of names, and abbreviates consecutively numbered names as ranges. */
function namesText(names: readonly string[]): string {
  const texts: string[] = [];
  for (let at = 0; at < names.length;) {
    let end = at + 1;
    while (end < names.length && follows(names[end - 1] as string, names[end] as string)) end++;
    if (end - at >= MIN_RANGE) texts.push(`${names[at]}..${names[end - 1]}`);
    else texts.push(...names.slice(at, end));
    at = end;
  }
  return texts.join(" ");
}

/** Formats the joining nodes. Several names must be followed by `via`. */
function joinersText(names: readonly string[]): string {
  const text = namesText(names);
  return text.includes(" ") ? `${text} via` : text;
}

function follows(name: string, next: string): boolean {
  const [, stem, digits = ""] = /^(\D+)(0|[1-9]\d*)$/.exec(name) ?? [];
  return stem !== undefined && next === `${stem}${Number(digits) + 1}`;
}

function placeText(place: Place): string {
  if (place.kind === "everywhere") return "";
  if (place.kind === "nodes") return namesText(place.names);
  return `${namesText(place.from)} ${place.both ? "<->" : "->"} ${namesText(place.to)}`;
}

export function latencyTokens(latency: Latency): string[] {
  if (typeof latency === "number") return [`${latency}ms`];
  if (!("type" in latency)) {
    const [min, max] = latency;
    return [min === max ? `${max}ms` : `${min}..${max}ms`];
  }
  if (latency.type === "exponential") {
    const { leastMs = 0, meanMs } = latency;
    return ["exponential", leastMs === 0 ? `${meanMs}ms` : `${leastMs}..${meanMs}ms`];
  }
  const { medianMs, sigma } = latency;
  return ["lognormal", durationText(medianMs), sigma === undefined ? "" : String(sigma)].filter(
    (word) => word !== "",
  );
}

function atText(address: string | undefined): string {
  return address === undefined ? "" : `at ${address}`;
}

function forText(ms: number | undefined): string {
  return ms === undefined ? "" : `for ${durationText(ms)}`;
}

function cycleText({ forMs, everyMs }: { forMs: number; everyMs: number }): string {
  return `${forText(forMs)} every ${durationText(everyMs)}`;
}

/** Formats a duration in the largest unit that gives a whole number. */
export function durationText(ms: number): string {
  if (ms === 0 || ms % 1000 !== 0) return `${ms}ms`;
  if (ms % 3_600_000 === 0) return `${ms / 3_600_000}h`;
  return ms % 60_000 === 0 ? `${ms / 60_000}m` : `${ms / 1000}s`;
}

export function shareText(share: number): string {
  // Round the result, so that 0.07 becomes 7% instead of 7.000000000000001%.
  return `${Number((100 * share).toPrecision(12))}%`;
}

export function mtuText(bytes: number | undefined): string {
  return bytes === undefined ? "off" : `${bytes}`;
}

export function bandwidthText(bits: number | undefined): string {
  if (bits === undefined) return "off";
  if (bits % 1e9 === 0) return `${bits / 1e9}gbit`;
  return bits % 1e6 === 0 ? `${bits / 1e6}mbit` : `${bits / 1e3}kbit`;
}
