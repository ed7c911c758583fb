/**
 * Draws the faults of networks, hosts, clocks, disks and stores.
 * @module
 */
import type { Dice } from "./dice.ts";
import type { Deployment } from "./draw-deployments.ts";
import { hasDatabase, isStatic } from "./plan.ts";
import type { Service } from "./plan.ts";

/** From less than a probe, past a lease, to longer than discovery and a ring together wait. */
const DURATIONS_MS = [300, 1500, 3000, 5000, 8000, 12_000, 12_000, 30_000, 30_000, 70_000] as const;
const CLOCK_ERRORS_MS = [4000, 8000, -8000, 35_000, 3_600_000, -3_600_000] as const;
/** Long enough for gossip nodes to count their silent seeds. */
const LASTING_MS = 150_000;

const COMMON = [
  "partition",
  "partition",
  "partition",
  "partition",
  "offline",
  "offline",
  "pause",
  "pause",
  "pause",
  "cut",
  "flap",
  "stagger",
];
const RARE = [
  "reject",
  "proxy",
  "loss",
  "delay",
  "line",
  "block",
  "silence",
  "clog",
  "blackhole",
  "stall",
  "slow",
  "clock",
  "drift",
];

/** A kind appears more often if it is more likely. */
export function faultKindsOf(service: Service): string[] {
  const hasStore = hasDatabase(service) || service.policy === "arbiter";
  return [
    ...COMMON,
    ...RARE,
    ...(hasStore ? Array.from({ length: 10 }, () => "store") : []),
    ...(service.diskMs > 0 ? ["disk", "disk"] : []),
    ...(isStatic(service) || service.find === "postgres" ? [] : ["discovery"]),
  ];
}

export function drawFault(kind: string, deployment: Deployment, dice: Dice): string[] {
  const { running, service } = deployment;
  if (running.length === 0) return [];
  const forMs = dice.pick(DURATIONS_MS);
  const one = service.kind === "node" && dice.oneIn(3) ? "leader" : deployment.one();
  const side = dice.oneIn(2) ? one : deployment.some(running.length - 1).join(" ");
  const lasting = (words: string, ms: number = forMs): string[] => [`${kind} ${words} for ${ms}`];
  switch (kind) {
    case "partition":
      return lasting(side, service.kind === "gossip" && dice.oneIn(4) ? LASTING_MS : forMs);
    case "flap": {
      const ms = dice.pick([200, 700, 1600, 2500]);
      return [1, 2, 3].flatMap(() => [`partition ${side} for ${ms}`, `run ${ms + (ms >> 1)}`]);
    }
    // The instances fall silent one by one, so that a ring could drop one voter at a time.
    case "stagger": {
      const gapMs = dice.pick([2700, 3500, 7000]);
      const silenced = running.slice(1, 5).toReversed();
      const steps = silenced.flatMap((it, i) => [
        `partition ${it} for ${(silenced.length - i + 1) * gapMs}`,
        `run ${gapMs}`,
      ]);
      return [...steps, ...(dice.oneIn(2) ? deployment.crash() : [])];
    }
    case "pause":
      return lasting(dice.oneIn(4) ? `${side} full` : side);
    case "reject":
      return lasting(`${one} ${dice.pick(["reset", "icmp"])}`);
    case "proxy":
      return lasting(one, dice.pick([100, 1000, 5000]));
    case "loss":
      return lasting(
        `${dice.pick([5, 30, 30])}${dice.oneIn(2) ? "" : ` ${one}`}`,
        Math.min(forMs, 30_000),
      );
    case "delay":
      return lasting(`${one} ${dice.pick([100, 300])}`);
    case "line":
      return lasting(`${one} ${dice.pick([256, 2000])}`);
    case "block":
      return lasting(`${one} ${dice.pick(["udp", "udp", "tcp"])}`);
    case "stall":
      return lasting(`${one} ${dice.pick([200, 500, 1500])}`);
    case "slow":
      return lasting(`${one} ${dice.pick([1, 5])}`);
    case "clock":
      return [`clock ${one} ${dice.pick(CLOCK_ERRORS_MS)}`];
    // Two clocks then differ by less than a fifth, which leases assume.
    case "drift":
      return lasting(`${side} ${dice.pick([-8, -4, 4, 8])}`);
    case "disk":
      return lasting(`${one} ${dice.pick(["slow", "full", "denied"])}`);
    case "store": {
      const timed = [`slow ${forMs / 10}`, `late ${forMs >> 1}`, `reordered ${forMs / 10}`];
      const state = dice.pick([
        "down",
        "down",
        "paused",
        "lossy",
        `refusing ${side}`,
        `unreachable ${side}`,
        ...timed,
      ]);
      return lasting(state, Math.min(forMs, 30_000));
    }
    case "discovery":
      return lasting(deployment.some().join(" "));
    case "cut":
      return lasting(side);
    default:
      return lasting(one);
  }
}
