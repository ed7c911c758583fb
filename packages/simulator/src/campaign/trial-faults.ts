/**
 * The faults for trials of programs. The network faults are the same as in campaigns of protocols.
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Fault } from "./fault.ts";
import { FAULTS } from "./faults.ts";
import { linksOfOne, PARTIAL_FAULTS } from "./partial-faults.ts";
import { pickOne } from "./planning.ts";
import { RARE_FAULTS } from "./rare-faults.ts";
import type { PlannedNodes } from "./planned-nodes.ts";

const OF_THE_NETWORK: ReadonlySet<string> = new Set([
  "partition",
  "isolation",
  "cut",
  "repair",
  "clog",
  "firewall",
  "loss",
  "duplicate",
  "replay",
  "delay",
  "jitter",
  "narrow",
  "swizzle",
]);

const OF_PROCESSES: ReadonlySet<string> = new Set(["pause", "resume", "slow", "drift"]);

/**
 * The sizes of wall-clock jumps. An hour models a wrong time zone. 30 hours is more clock skew than
 * nodes accept, and a year is longer than they retain most state.
 */
const CLOCK_STEPS = ["1h", "1h", "30h", "8760h"] as const;

const clock: Fault = {
  name: "clock",
  commands: (planned, rng) => {
    if (planned.live.length === 0) return [];
    const step = CLOCK_STEPS[rng.below(CLOCK_STEPS.length)];
    return [`clock ${planned.one(planned.live)} ${rng.below(2) === 0 ? "+" : "-"}${step}`];
  },
};

/** Only one node is dead at a time, so that the other nodes still have its data. */
function crashWith(name: string, verb: string): Fault {
  return {
    name,
    commands: (planned) => {
      if (planned.live.length < 2 || planned.dead.length > 0) return [];
      const victim = planned.one(planned.live);
      planned.set(victim, "dead");
      return [`${verb} ${victim}`];
    },
  };
}

const restart: Fault = {
  name: "restart",
  commands: (planned) => {
    const gone = [...planned.dead, ...planned.left];
    if (gone.length === 0 && planned.live.length < 2) return [];
    const name = planned.one(gone.length > 0 ? gone : planned.live);
    planned.set(name, "live");
    return [`restart ${name}`];
  },
};

const leave: Fault = {
  name: "leave",
  commands: (planned) => {
    if (planned.live.length < 2 || planned.left.length > 0) return [];
    const name = planned.one(planned.live);
    planned.set(name, "left");
    return [`leave ${name}`];
  },
};

const newcomer: Fault = {
  name: "newcomer",
  commands: (planned) => {
    if (planned.running.length >= MAX_RUNNING) return [];
    const name = planned.newcomer();
    planned.set(name, "live");
    return [`add ${name}`];
  },
};

function ofDisks(name: string, state: string): Fault {
  return {
    name,
    commands: (planned: PlannedNodes) => [`disk ${planned.one(planned.all)} ${state}`],
  };
}

/** The limit is low because complete nodes are slow to simulate. */
const MAX_RUNNING = 16;

/** The default faults of a trial. The plan inserts the partial faults separately. */
const USUAL: readonly Fault[] = [
  ...[...FAULTS, ...RARE_FAULTS].filter(({ name }) => OF_THE_NETWORK.has(name)),
  ...FAULTS.filter(({ name }) => OF_PROCESSES.has(name)),
  clock,
  crashWith("crash", "kill"),
  restart,
  leave,
  newcomer,
  ofDisks("fullDisk", "full"),
  ofDisks("deniedDisk", "denied"),
  ofDisks("slowDisk", "slow"),
  ofDisks("mendedDisk", "mended"),
];

/**
 * Faults that destroy data. They are opt-in, because a program must be designed to survive them.
 */
const DESTRUCTIVE: readonly Fault[] = [
  ofDisks("damagedFiles", "damaged"),
  ofDisks("powerFailure", "undone"),
  ...FAULTS.filter(({ name }) => name === "corrupt"),
];

/** The outages range from less than a probe interval to more than a suspicion timeout. */
const OUTAGES_MS = [200, 2000, 30_000] as const;

/** Faults of hosts and their firewalls. They are opt-in, so that each seed keeps its default plan. */
const OF_HOSTS: readonly Fault[] = [
  crashWith("vanish", "vanish"),
  {
    name: "reject",
    commands: (planned, rng) => {
      if (rng.below(3) === 0) return ["unblock"];
      return [`reject ${pickOne(["reset", "icmp"], rng)} ${linksOfOne(planned, rng)}`];
    },
  },
  {
    name: "proxy",
    commands: (planned, rng) => [
      `proxy ${planned.one(planned.all)} down ${pickOne(OUTAGES_MS, rng)}ms`,
    ],
  },
  {
    name: "fullAcceptQueue",
    commands: (planned, rng) => {
      if (planned.live.length === 0) return [];
      return [
        `pause ${planned.one(planned.live)} for ${pickOne(OUTAGES_MS, rng)}ms with full-queue`,
      ];
    },
  },
];

const ALL: readonly Fault[] = [...USUAL, ...DESTRUCTIVE, ...PARTIAL_FAULTS, ...OF_HOSTS];

/** The names of all faults that a trial can inject. */
export const TRIAL_FAULTS: readonly string[] = ALL.map(({ name }) => name);

/** @throws HearsayError `ERR_OPTION` for an unknown fault name */
export function trialFaults(names: readonly string[] | undefined): readonly Fault[] {
  if (names === undefined) return USUAL;
  return names.map((name) => {
    const fault = ALL.find((one) => one.name === name);
    if (fault !== undefined) return fault;
    throw optionError("faults", `names from this list: ${TRIAL_FAULTS.join(", ")}`, name);
  });
}
