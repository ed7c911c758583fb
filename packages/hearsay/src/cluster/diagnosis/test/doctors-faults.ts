/**
 * Faults, each with its true cause, and a judge of what a diagnosis says about them.
 * @module
 */
import type { Finding, FindingCode } from "../api/index.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import { around, between, way } from "../../../../../simulator/src/network/place.ts";
import type { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** The words by which a finding names a cause, alone or among others. */
const CAUSES = {
  ended: /process has exited|processes have exited/iu,
  cut: /network is partitioned/iu,
  udp: /Open UDP|Allow incoming UDP/u,
  tcp: /Open TCP/u,
  mtu: /smaller MTU/u,
  stopped: /is stopped|has stopped it/u,
  slow: /event loop is often blocked|too slow/u,
  key: /keys list|different key/u,
  label: /same label|labels differ|different key, label/u,
  cluster: /cluster name/u,
  clock: /The clock of/u,
} as const;

type Cause = keyof typeof CAUSES;

/** Statements of fact, and the only causes under which each can be true. */
const FACTS: readonly (readonly [RegExp, readonly Cause[]])[] = [
  [/most likely|probably/iu, []],
  [/Connections[^.]* are refused/u, ["ended"]],
  [/Connections[^.]* get no answer\./u, ["cut"]],
  [/Connections[^.]* are accepted/u, ["stopped", "slow", "key", "label", "cluster"]],
  [/nothing from .* reaches/u, ["cut"]],
  [/was paused/u, ["stopped", "slow"]],
];

export interface Fault {
  /** None if all is well. */
  readonly cause?: Cause;
  /** Findings may be about these members and the agent that is asked, and no others. */
  readonly hit?: readonly string[];
  /** Agents that see nothing of it, and must find nothing. */
  readonly blind?: readonly string[];
  /** What all other agents must say, or some of them by name. */
  readonly says?: Readonly<Record<string, RegExp>>;
  readonly never?: RegExp;
  /** A consequence that has a finding of its own. */
  readonly also?: FindingCode;
  /** Members change their states by themselves while it lasts. */
  readonly isRestless?: true;
  readonly options?: Partial<NodeOptions>;
  act(cluster: VirtualCluster, relaunch: Relaunch): unknown;
}

/** Starts a node, or starts it again, with other options. */
type Relaunch = (name: string, changes?: Partial<NodeOptions>) => Promise<unknown>;

export const NAMES = ["a", "b", "c", "d", "e", "f"];

/** Zones are pairs of neighbours; `b` and `d` have a subnet of their own. */
export function placeOf(name: string): Partial<NodeOptions> {
  const at = (name.codePointAt(0) ?? 0) - 97;
  const subnet = name === "b" || name === "d" ? 2 : 1;
  return { bind: `10.1.${subnet}.${at + 1}:7946`, tags: { az: `1${"abc"[(at >> 1) % 3]}` } };
}

const keys = (letter: string) => ({ encryption: { keys: [btoa(letter.repeat(16))] } });
const but = (...names: string[]): string[] => NAMES.filter((name) => !names.includes(name));
const cutOff = (...names: string[]): Fault => ({
  cause: "cut",
  hit: NAMES,
  act: (cluster) => cluster.partition(names, but(...names)),
});
const killed = (...hit: string[]): Fault => ({
  cause: "ended",
  hit,
  says: { all: /Connections are refused/u },
  never: /partition/u,
  act: (cluster) => Promise.all(hit.map((name) => cluster.kill(name))),
});
const mtu = (bytes: number, advice: string, options: Partial<NodeOptions> = {}): Fault => ({
  cause: "mtu",
  hit: NAMES,
  options,
  says: { all: new RegExp(`\`${advice}\``, "u") },
  act: (cluster) => cluster.links.setMtu(bytes, around("f")),
});
const restarted = (cause: Cause, options: Fault["options"] & {}, changes: object): Fault => ({
  cause,
  hit: NAMES,
  options,
  act: (_, relaunch) => relaunch("f", changes),
});

export const FAULTS: Readonly<Record<string, Fault>> = {
  healthy: { act: () => {} },
  "a graceful leave": { act: (cluster) => cluster.node("f").close() },
  "a rolling deployment": {
    act: async (cluster, relaunch) => {
      for (const [at, name] of NAMES.entries()) {
        await relaunch("ghijkl"[at] as string, { seeds: [name] });
        await cluster.sleep("2s");
        await cluster.node(name).close();
      }
    },
  },
  "one kill": killed("f"),
  "two kills": killed("c", "f"),
  "all but one killed": killed(...but("a")),
  "a zone cut off": {
    ...cutOff("c", "d"),
    says: { all: /2 (?:dead|unreachable) members all have az=1b|side of . all have az=1b/u },
  },
  "a subnet cut off": {
    ...cutOff("b", "d"),
    says: { all: /all have an address in 10\.1\.2\.0\/24/u },
  },
  "a cut in half": cutOff("a", "b", "c"),
  "one node isolated": cutOff("f"),
  "a one-way cut": {
    cause: "cut",
    hit: ["a", "b"],
    blind: but("a", "b"),
    act: (cluster) => cluster.links.cut(way(["a"], ["b"])),
  },
  "one broken link": {
    cause: "cut",
    hit: ["a", "b"],
    blind: but("a", "b"),
    act: (cluster) => cluster.links.cut(between(["a"], ["b"])),
  },
  "UDP blocked": { cause: "udp", hit: NAMES, act: ({ links }) => links.block("udp", around("f")) },
  "UDP blocked one way": {
    cause: "udp",
    hit: ["a", "b"],
    blind: but("a", "b"),
    says: { a: /packets from a do not reach b/u, b: /no UDP packet from a has reached b/u },
    act: ({ links }) => links.block("udp", way(["a"], ["b"])),
  },
  "TCP blocked": { cause: "tcp", hit: NAMES, act: ({ links }) => links.block("tcp", around("f")) },
  "an MTU of 1,000": mtu(1000, "--max-packet-bytes 1000"),
  "an MTU of 999, with keys": mtu(999, "--max-packet-bytes 800", keys("k")),
  "an MTU of 1,394, with compression": mtu(1394, "--max-packet-bytes 1350", { compression: true }),
  "an MTU of 500": mtu(500, "--tcp-only"),
  "a path that drops jumbo frames": {
    cause: "mtu",
    hit: NAMES,
    says: { all: /Small TCP segments/u },
    act: ({ links }) => links.setBlackHole(1460, around("f")),
  },
  "an MTU that just fits": { options: keys("k"), act: ({ links }) => links.setMtu(1400) },
  "a paused node": {
    cause: "stopped",
    hit: ["f"],
    blind: ["f"],
    act: (cluster) => cluster.pause("f"),
  },
  "a slow node": {
    cause: "slow",
    also: "member-degraded",
    hit: NAMES,
    isRestless: true,
    act: (cluster) => cluster.slow("f", 100),
  },
  "a wrong key": { ...restarted("key", keys("k"), keys("x")), never: /not encrypted|no key/u },
  "no key": {
    ...restarted("key", keys("k"), { encryption: undefined }),
    never: /none of the receiver's keys/u,
  },
  "another label": restarted("label", { label: "blue" }, { label: "green" }),
  // It answers the pings of the others as before.
  "another cluster name": {
    ...restarted("cluster", { cluster: "blue" }, { cluster: "green" }),
    isRestless: true,
    never: /network is partitioned between/u,
    says: {
      f: /the clusters are "blue" and "green"/u,
      all: /f has restarted with a different cluster name/u,
    },
  },
  "silent seeds": {
    cause: "cut",
    hit: ["g"],
    blind: NAMES,
    says: { g: /g is alone: it could not join 10\.1\.1\.1:7946/u },
    act: async (cluster, relaunch) => {
      await relaunch("g", { seeds: [] });
      cluster.links.isolate(["g"]);
      await relaunch("g", { seeds: ["a"] });
    },
  },
  "a wrong clock": {
    cause: "clock",
    hit: ["f"],
    blind: but("f"),
    says: { f: /ahead of the other replicas/u },
    act: async (cluster) => {
      for (const node of cluster.nodes) await node.map("flags").set(node.name, 1);
      await cluster.sleep("10s");
      cluster.stepClock("f", "2h");
      for (const node of cluster.nodes) await node.map("flags").set(node.name, 2);
    },
  },
  "a halted ring": {
    ...killed("e", "f"),
    hit: ["d", "e", "f"],
    also: "ring-halted",
    never: /network is partitioned/u,
    says: { all: /The ring orders has been halted at d/u },
    act: async (cluster) => {
      for (const name of "def") cluster.node(name).ring("orders", { policy: "majority" });
      await cluster.sleep("10s");
      await Promise.all([cluster.kill("e"), cluster.kill("f")]);
    },
  },
};

/** What is wrong with the findings of an agent, or of all together; nothing if they can be believed. */
export function objections(fault: Fault, asked: string, findings: readonly Finding[]): string[] {
  const { cause, hit = [], blind = [], says = {}, never, also } = fault;
  const texts = findings.map(({ sentence, cure }) => `${sentence} ${cure}`);
  if (cause === undefined || blind.includes(asked))
    return texts.map((text) => `false alarm: ${text}`);
  if (findings.every(({ isNote }) => isNote)) return ["false calm"];
  const wanted = says[asked] ?? (asked === "together" ? undefined : says["all"]);
  const causes = findings.filter(({ code }) => code !== also);
  return [
    ...(wanted === undefined || wanted.test(texts.join())
      ? []
      : [`lacks ${wanted}: ${texts.join()}`]),
    ...(causes.length > 1 ? [`one cause, ${causes.length} findings: ${texts.join(" | ")}`] : []),
    ...findings.flatMap(({ about }, at) => {
      const text = texts[at] as string;
      const isBlamed = (name: string): boolean =>
        NAMES.includes(name) && ![asked, ...hit].includes(name);
      const isUntrue = FACTS.some(([fact, causing]) => fact.test(text) && !causing.includes(cause));
      return [
        ...(CAUSES[cause].test(text) ? [] : [`another cause: ${text}`]),
        ...(isUntrue || never?.test(text) ? [`untrue: ${text}`] : []),
        ...(asked !== "together" && about.some(isBlamed) ? [`blames a bystander: ${text}`] : []),
      ];
    }),
  ];
}
