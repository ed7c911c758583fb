/**
 * The scenario commands that change the network. They work with every kind of virtual cluster.
 * @module
 */
import { assertNever } from "../../../hearsay/src/core/kernel/index.ts";
import type { WorldLinks } from "../world/world-links.ts";
import type { LinkCommand, ScenarioCommand, ShapeCommand } from "./scenario-command.ts";

/** A command that affects only the links between nodes. */
export type LinkChange = ShapeCommand | Exclude<LinkCommand, { type: "calm" | "renew" }>;

const LINK_CHANGES: ReadonlySet<ScenarioCommand["type"]> = new Set<LinkChange["type"]>([
  "partition",
  "bridge",
  "ring",
  "isolate",
  "cut",
  "repair",
  "loss",
  "latency",
  "jitter",
  "bandwidth",
  "line",
  "mtu",
  "blackhole",
  "silence",
  "flap",
  "duplicate",
  "replay",
  "corrupt",
  "clog",
  "unclog",
  "block",
  "reject",
  "unblock",
]);

export function isLinkChange(command: ScenarioCommand): command is LinkChange {
  return LINK_CHANGES.has(command.type);
}

export function changeLinks(command: LinkChange, links: WorldLinks): void {
  switch (command.type) {
    case "partition":
      return links.partition(command.groups);
    case "bridge":
      return links.bridge(command.groups);
    case "ring":
      return links.ring(command.names);
    case "isolate":
      return links.isolate(command.names);
    case "cut":
      return links.cut(command.place);
    case "repair":
      return links.repair(command.place);
    case "loss":
      return links.setLoss(command.loss, command.place);
    case "latency":
      return links.setLatency(command.latencyMs, command.place);
    case "jitter":
      return links.setJitter(command.ms);
    case "bandwidth":
      return links.setBandwidth(command.bitsPerSecond, command.place);
    case "line":
      for (const name of command.names) links.setLine(name, command.bitsPerSecond, command.queueMs);
      return;
    case "mtu":
      return links.setMtu(command.bytes, command.place);
    case "blackhole":
      return links.setBlackHole(command.bytes, command.place);
    case "silence":
      return links.silence(command.place);
    case "flap":
      return links.flap(command.place, command.forMs, command.everyMs);
    case "duplicate":
      return links.setDuplication(command.share);
    case "replay":
      return links.setReplay(command.share);
    case "corrupt":
      return links.setCorruption(command.share);
    case "clog":
      return links.clog(command.place, command.forMs);
    case "unclog":
      return links.unclog(command.place);
    case "block":
      return links.block(command.protocol, command.place);
    case "reject":
      return links.reject(command.answer, command.place);
    case "unblock":
      return links.unblock(command.protocol, command.place);
    default:
      return assertNever(command);
  }
}
