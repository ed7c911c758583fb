/**
 * The classes of faults. Each class returns its next fault as scenario commands.
 * @module
 */
import { LATEST_PROTOCOL } from "../../../hearsay/src/gossip/swim/index.ts";
import { MIN_LIVE } from "./fault.ts";
import type { Fault } from "./fault.ts";
import { SECRET_FAULTS } from "./secret-faults.ts";

/**
 * The oldest version of memberlist's protocol that is tested. Older versions cannot answer half of
 * the messages.
 */
const OLDEST_PROTOCOL = 2;
/**
 * The limit keeps join storms from growing the cluster without bound. It is far above the size of
 * usual plans.
 */
const MAX_RUNNING = 300;

const crash: Fault = {
  name: "crash",
  commands: (planned) => {
    const spare = planned.running.length - MIN_LIVE;
    if (spare < 1 || planned.live.length === 0) return [];
    const names = planned.some(
      planned.live,
      Math.max(1, Math.min(spare, planned.live.length >> 1)),
    );
    for (const name of names) planned.set(name, "dead");
    return [`kill ${names.join(" ")}`];
  },
};

/** The kinds of saved state with which a node restarts. */
const MEMORIES = ["", "", " with memory", " with memory", " with old-memory", " with torn-memory"];

const restart: Fault = {
  name: "restart",
  commands: (planned, rng) => {
    // Restart a dead node if there is one. Otherwise kill a live node and restart it immediately.
    const wasDead = planned.dead.length > 0;
    if (!wasDead && planned.live.length === 0) return [];
    const name = planned.one(wasDead ? planned.dead : planned.live);
    planned.set(name, "live");
    const at = planned.isEvicted(name) || rng.below(3) === 0 ? ` at ${planned.move(name)}` : "";
    const memory = MEMORIES[rng.below(MEMORIES.length)] as string;
    const start = `restart ${name}${at}${memory}`;
    return [...(wasDead ? [] : [`kill ${name}`]), start, ...planned.joinOf(name)];
  },
};

const newcomer: Fault = {
  name: "newcomer",
  commands: (planned, rng) => {
    if (planned.running.length >= MAX_RUNNING) return [];
    // Sometimes add several nodes at once, to cause a join storm.
    const names = Array.from({ length: rng.below(4) === 0 ? 8 : 1 }, () => planned.newcomer());
    for (const name of names) planned.set(name, "live");
    const joins = names.flatMap((name) => planned.joinOf(name));
    return [`add ${names.join(" ")}`, ...planned.keysOf(names), ...joins];
  },
};

/** A new node with a new name takes over the address of a dead node. */
const successor: Fault = {
  name: "successor",
  commands: (planned, rng) => {
    const vacant = planned.dead.filter((name) => planned.home(name) !== undefined);
    if (vacant.length === 0) return [];
    const previous = planned.one(vacant);
    const home = planned.home(previous);
    const name = planned.newcomer();
    // Either the old node briefly runs at another address first, or it loses its address without
    // any node being informed.
    const isSeen = rng.below(2) === 0;
    const move = isSeen
      ? [`restart ${previous} at ${planned.move(previous)}`, `kill ${previous}`]
      : [];
    if (!isSeen) planned.evict(previous);
    planned.set(name, "live");
    planned.move(name);
    return [...move, `add ${name} at ${home}`, ...planned.keysOf([name]), ...planned.joinOf(name)];
  },
};

const pause: Fault = {
  name: "pause",
  commands: (planned, rng) => {
    if (planned.live.length <= MIN_LIVE) return [];
    const names = planned.some(planned.live, Math.max(1, planned.live.length >> 2));
    if (rng.below(2) === 0) return [`pause ${names.join(" ")} for ${100 + rng.below(59_900)}ms`];
    for (const name of names) planned.set(name, "paused");
    return [`pause ${names.join(" ")}`];
  },
};

const resume: Fault = {
  name: "resume",
  commands: (planned) => {
    if (planned.paused.length === 0) return [];
    const names = planned.some(planned.paused, planned.paused.length);
    for (const name of names) planned.set(name, "live");
    return [`resume ${names.join(" ")}`];
  },
};

const slow: Fault = {
  name: "slow",
  commands: (planned, rng) => {
    if (planned.live.length === 0) return [];
    return [`slow ${planned.one(planned.live)} ${1 + rng.below(100)}ms`];
  },
};

const clock: Fault = {
  name: "clock",
  commands: (planned, rng) => {
    if (planned.live.length === 0) return [];
    return [`clock ${planned.one(planned.live)} ${rng.below(2) === 0 ? "+" : "-"}1h`];
  },
};

const drift: Fault = {
  name: "drift",
  commands: (planned, rng) => {
    if (planned.live.length === 0) return [];
    return [`drift ${planned.one(planned.live)} ${rng.below(2) === 0 ? "" : "-"}${rng.below(6)}%`];
  },
};

const partition: Fault = {
  name: "partition",
  commands: (planned, rng) => {
    const names = planned.all;
    const shape = rng.below(5);
    if (shape === 0) return [`isolate ${planned.one(names)}`];
    if (shape === 1 && names.length > 2) return [`ring ${names.join(" ")}`];
    const parts = 2 + rng.below(Math.min(4, names.length - 1));
    const groups = Array.from({ length: parts }, (): string[] => []);
    for (const name of names) (groups[rng.below(parts)] as string[]).push(name);
    const filled = groups.filter((group) => group.length > 0);
    if (filled.length < 2) return [];
    const verb = shape === 2 && filled.length > 2 ? "bridge" : "partition";
    return [`${verb} ${filled.map((group) => group.join(" ")).join(" | ")}`];
  },
};

const isolation: Fault = {
  name: "isolation",
  commands: (planned) => [`isolate ${planned.all.join(" ")}`],
};

const cut: Fault = {
  name: "cut",
  commands: (planned, rng) => {
    return Array.from({ length: 1 + rng.below(planned.all.length) }, () => `cut ${planned.way()}`);
  },
};

const repair: Fault = { name: "repair", commands: () => ["repair"] };

const clog: Fault = {
  name: "clog",
  commands: (planned, rng) => [`clog ${planned.way()} for ${100 + rng.below(5000)}ms`],
};

const firewall: Fault = {
  name: "firewall",
  commands: (planned, rng) => {
    const protocol = rng.below(2) === 0 ? "udp" : "tcp";
    if (rng.below(3) === 0) return [`unblock ${protocol}`];
    return [`block ${protocol}${rng.below(2) === 0 ? "" : ` ${planned.one(planned.all)}`}`];
  },
};

/** Creates a fault that affects a random percentage of the packets on all links. */
function share(name: string, command: string, maxPercent: number): Fault {
  return { name, commands: (_, rng) => [`${command} ${rng.below(maxPercent + 1)}%`] };
}

const delay: Fault = {
  name: "delay",
  commands: (planned, rng) => {
    const ms = 1 + rng.below(200);
    const shapes = [`${ms}ms`, `${ms}..${2 * ms}ms`, `exponential ${ms}ms`, `lognormal ${ms}ms`];
    const where = rng.below(2) === 0 ? `${planned.way()} ` : "";
    return [`latency ${where}${shapes[rng.below(shapes.length)]}`];
  },
};

const jitter: Fault = {
  name: "jitter",
  commands: (_, rng) => [`jitter ${rng.below(500)}ms`],
};

/**
 * Limits the bandwidth, or sets an MTU far below any real MTU, so that probes get through but
 * packets with several updates do not.
 */
const narrow: Fault = {
  name: "narrow",
  commands: (planned, rng) => {
    const way = planned.way();
    const width = rng.below(60);
    return [width % 2 === 0 ? `bandwidth ${way} ${4 + width}kbit` : `mtu ${way} ${50 + 5 * width}`];
  },
};

const translation: Fault = {
  name: "translation",
  commands: (planned) => (planned.live.length === 0 ? [] : [`nat ${planned.one(planned.live)}`]),
};

/** A node restarts with a newer or older protocol version, as in an upgrade or a rollback. */
const program: Fault = {
  name: "program",
  commands: (planned, rng) => {
    if (planned.live.length === 0) return [];
    const name = planned.one(planned.live);
    const version = `version ${name} ${OLDEST_PROTOCOL + rng.below(LATEST_PROTOCOL - 1)}`;
    return [version, `kill ${name}`, `restart ${name} with memory`, ...planned.joinOf(name)];
  },
};

/** Saves and restores all running nodes. */
const renewal: Fault = { name: "renewal", commands: () => ["renew"] };

const leave: Fault = {
  name: "leave",
  commands: (planned) => {
    const leavers = planned.live.filter((name) => !planned.seeds.includes(name));
    if (planned.live.length <= MIN_LIVE || leavers.length === 0) return [];
    const name = planned.one(leavers);
    planned.set(name, "left");
    return [`leave ${name}`];
  },
};

/**
 * A node that has left starts again, possibly at another address. Other nodes must not mistake old
 * updates about it for new updates, or the reverse.
 */
const comeback: Fault = {
  name: "comeback",
  commands: (planned, rng) => {
    if (planned.left.length === 0) return [];
    const name = planned.one(planned.left);
    planned.set(name, "live");
    const at = rng.below(2) === 0 ? ` at ${planned.move(name)}` : "";
    return [`kill ${name}`, `restart ${name}${at}`, ...planned.joinOf(name)];
  },
};

const tags: Fault = {
  name: "tags",
  commands: (planned, rng) => {
    if (planned.live.length === 0) return [];
    return [`tags ${planned.one(planned.live)} role=r${rng.below(100)}`];
  },
};

export const FAULTS: readonly Fault[] = [
  crash,
  restart,
  newcomer,
  successor,
  pause,
  resume,
  slow,
  clock,
  drift,
  leave,
  comeback,
  tags,
  partition,
  isolation,
  cut,
  repair,
  clog,
  firewall,
  share("loss", "loss", 60),
  share("duplicate", "duplicate", 15),
  share("replay", "replay", 50),
  share("corrupt", "corrupt", 5),
  delay,
  jitter,
  narrow,
  translation,
  program,
  renewal,
  ...SECRET_FAULTS,
];
