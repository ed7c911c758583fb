/**
 * Planted bugs of maps and counters.
 * @module
 */
import type { ReplicatedCounter, ReplicatedMap } from "hearsay";
import type { Plant } from "../run/machines.ts";
import { failure, inMap, mute, onGossipNodes, opened, readyAtOnce, replace } from "./planting.ts";
import type { PlantedBug } from "./planting.ts";

const SCRIPTED = "service find=kubernetes size=2 workloads=maps requestMs=0";
const GOSSIP = "service kind=gossip size=2 workloads=maps requestMs=0";
const DURABLE = "service find=postgres size=2 workloads=maps requestMs=0";
const WRITES =
  "run 8000;call m1 map.set held;call m1 map.copy held;call m2 map.spread held;run 5000";
const JOINED = `${WRITES};start m3;run 5000`;
const DELETED = `${WRITES};call m1 map.delete held;run 1000`;
const CLOSED = `${SCRIPTED};run 8000;call m1 map.set 0;run 30000;call m1 map.get 0;run 1000`;
const LAST_WRITE = "run 20000;call m1 map.set held;close m1";
const EXPIRING = "call m1 map.expire held 2000;call m1 map.expire held 1800000;run 45000";
const DESTROYED = `${SCRIPTED};run 8000;call m1 map.set 0;run 2000;call m2 map.destroy 0;run 2000;call m2 map.set 0;run 1000`;
const COUNTED = "service size=2 workloads=counters requestMs=300;run 15000";

type Map = ReplicatedMap<number>;
const inMaps = inMap.bind(undefined, "map");

function shows(map: Map, entries: [string, number][]): void {
  map[Symbol.iterator] = () => entries.values();
}

const withTtl = (ttlMs: number | undefined): Plant =>
  inMaps((map) =>
    replace(map, "set", (real, key, value) => real(key, value, ttlMs ? { ttlMs } : {})),
  );

/** From its `close()` on, the node reaches nobody, and says nothing. */
const closesInSilence: Plant = (node, machines, instance) => {
  mute("ERR_TIMEOUT")(node, machines, instance);
  machines.cluster.setTimeout(
    () => instance.machine === "m1" && machines.cluster.links.isolate(["m1"]),
    20_000,
  );
};

/** These bugs are planted in both kinds of node. */
const OF_BOTH = (service: string): PlantedBug[] => [
  ["maps: complete copy", "ready() does not wait", `${service};${JOINED}`, inMaps(readyAtOnce)],
  [
    "maps: replicas converge",
    "each replica has a key of its own",
    `${service};${JOINED}`,
    inMaps((map, _, __, { label }) => shows(map, [[label, 0]])),
  ],
  [
    "maps: no invented values",
    "a replica has a key that nobody has set",
    `${service};${JOINED}`,
    inMaps((map) => shows(map, [["other", 0]])),
  ],
  [
    "maps: watchers agree",
    "a watcher gets no changes",
    `${service};${JOINED}`,
    inMaps((map) => replace(map, "watch", () => () => {})),
  ],
  [
    "maps: kept writes",
    "set() stores nothing",
    `${service};${JOINED}`,
    inMaps((map) => replace(map, "set", async () => ({ unconfirmed: [] }))),
  ],
  [
    "maps: seen writes stay",
    "a replica drops a key",
    `${service};${JOINED}`,
    inMaps((map, _, { cluster }) =>
      cluster.setTimeout(() => void map.delete("k0").catch(() => {}), 12_000),
    ),
  ],
  [
    "maps: kept writes",
    "a node that closes sends nothing more",
    `${service};${LAST_WRITE}`,
    closesInSilence,
  ],
  [
    "maps: kept writes",
    "a deleted key returns",
    `${service};${DELETED}`,
    inMaps((map) => replace(map, "delete", async () => {})),
  ],
  [
    "maps: kept writes",
    "an earlier write wins",
    `${service};run 8000;call m1 map.overwrite held a;run 1000;call m2 map.overwrite held a`,
    inMaps((map) =>
      replace(map, "set", async (real, key, value) => map.has(key) || real(key, value)),
    ),
  ],
  [
    "maps: confirmed copies",
    "set() ignores `copies` in a partition",
    `${service};run 8000;partition m1 for 2000;call m1 map.copy held`,
    inMaps((map) => replace(map, "set", (real, key, value) => real(key, value))),
  ],
  [
    "maps: keys expire",
    "a key outlives a step of a clock",
    `${service};run 8000;clock m2 35000;${EXPIRING}`,
    withTtl(undefined),
  ],
  [
    "maps: kept writes",
    "a key expires early",
    `${service};run 8000;clock m2 35000;${EXPIRING}`,
    withTtl(1000),
  ],
  [
    "maps: wrong clocks are reported",
    "no node reports a wrong clock",
    `${service};run 12000;clock m2 -8000;run 10;${EXPIRING}`,
    mute("ERR_CLOCK"),
  ],
];

export const STATE_BUGS: readonly PlantedBug[] = [
  ...OF_BOTH(SCRIPTED),
  ...OF_BOTH(GOSSIP).map(onGossipNodes),
  [
    "maps: confirmed copies",
    "set() ignores `copies`",
    `${SCRIPTED} latencyMs=40;run 8000;run 5000;${WRITES}`,
    inMaps((map) => replace(map, "set", (real, key, value) => real(key, value))),
  ],
  [
    "no internal error",
    "close() hits a bug",
    CLOSED,
    inMaps((map) => replace(map, "close", () => failure("ERR_INTERNAL"))),
  ],
  [
    "calls settle",
    "close() hangs",
    CLOSED,
    inMaps((map) => replace(map, "close", () => new Promise(() => {}))),
  ],
  [
    "maps: complete copy",
    "a map that no instance has open comes back empty",
    CLOSED,
    inMaps((map) => shows(map, [])),
  ],
  [
    "maps: complete copy",
    "the keys of a snapshot come late",
    `${SCRIPTED} diskMs=1;${WRITES};close m1 m2;await exit m1 m2;start m1;run 25000;start m3;run 5000`,
    inMaps((map, _, __, { machine }) => machine === "m3" && readyAtOnce(map)),
  ],
  [
    "maps: kept writes",
    "destroy() only closes",
    DESTROYED,
    inMaps((map) => replace(map, "destroy", () => map.close())),
  ],
  [
    "maps: kept writes",
    "destroy() also deletes the first write of the name's next use",
    DESTROYED,
    inMaps((map) => map.watch(({ key, value }) => void (key === "k2" && value && map.delete(key)))),
  ],
  [
    "maps: kept writes",
    "a durable set() resolves before its write is sent",
    `${DURABLE};run 5000;call m1 map.set held;run 100;kill m1 m2`,
    inMaps((map, _, { cluster }) =>
      replace(
        map,
        "set",
        async (real, key, value) =>
          void cluster.setTimeout(() => void real(key, value).catch(() => {}), 1000),
      ),
    ),
  ],
  [
    "maps: kept writes",
    "a durable write commits again after its deletion",
    `${DURABLE};${DELETED}`,
    inMaps((map) =>
      replace(map, "delete", (real, key) =>
        real(key).then(() => map.set(key, Number(key.slice(1)))),
      ),
    ),
  ],
  [
    "maps: no invented values",
    "a committed write is reported as not run",
    `${DURABLE};${WRITES}`,
    inMaps((map) =>
      replace(map, "set", (real, key, value) =>
        real(key, value).then(() => failure("ERR_DATABASE", false)),
      ),
    ),
  ],
  [
    "counters are exact",
    "an addition counts twice",
    COUNTED,
    opened<ReplicatedCounter>("counter", "", (it) => replace(it, "add", (real) => real(2))),
  ],
  [
    "counters are exact",
    "an addition is lost",
    COUNTED,
    opened<ReplicatedCounter>("counter", "", (it) => replace(it, "add", async () => {})),
  ],
  [
    "counters converge",
    "each replica has a value of its own",
    COUNTED,
    opened("counter", "", (it, _, __, { machine }) =>
      Object.defineProperty(it, "value", { value: Number(machine.slice(1)) }),
    ),
  ],
];
