/**
 * Planted bugs of topics, presence, requests, aggregates and member lists.
 * @module
 */
import type { HearsayNode, Presence, SubscribeOptions, TopicMessage } from "hearsay";
import type { Plant } from "../run/machines.ts";
import {
  emit,
  failure,
  inMap,
  inTopic,
  mute,
  onGossipNodes,
  opened,
  readyAtOnce,
  replace,
} from "./planting.ts";
import type { PlantedBug } from "./planting.ts";

const NODES = "service find=kubernetes size=2 requestMs=0";
const GOSSIP = "service kind=gossip find=dns size=2 requestMs=0";
const PUBLISHED = "workloads=topics;run 10000;call m1 publish 4;run 20000;start m3;run 10000";
const ROOM =
  "workloads=topics;run 10000;call m1 notify 0;run 20000;call m2 listen 0 fresh 5000;run 6000";
const JOINED = `${NODES} workloads=presence,requests;run 8000;call m1 visit;call m1 visit;start m3;run 3000`;
const SPLIT = `${GOSSIP};run 10000;partition m1 for 140000`;

type Message = TopicMessage<Uint8Array>;

/** Changes what the subscribers of all topics get. */
function delivers(
  change: (
    deliver: (message: Message) => void,
    message: Message,
    options: SubscribeOptions,
  ) => unknown,
): Plant {
  return inTopic("", (topic) =>
    replace(topic, "subscribe", (real, handler, options = {}) =>
      real((it) => void change(handler, it, options), options),
    ),
  );
}

const withHistory =
  (history: boolean): Plant =>
  (node) =>
    replace(node, "topic", (real, name, options) => real(name, { ...options, history }));
const countsSilentSeeds =
  (silentSeeds: number): Plant =>
  (node) =>
    replace(node, "stats", (real) => ({ ...real(), silentSeeds }));
const reports = (code: string | undefined): Plant =>
  emit("trouble", () => ({ error: { code, message: "planted" } }));
const miss = (options: SubscribeOptions, { origin, topic }: Message, count: number): unknown =>
  options.onMissed?.({ type: "missed", origin, topic, count });

/** These bugs are planted in both kinds of node. */
const OF_BOTH = (service: string): PlantedBug[] => [
  [
    "messages once",
    "messages are delivered twice",
    `${service} ${PUBLISHED}`,
    delivers((deliver, it) => [it, it].forEach(deliver)),
  ],
  [
    "messages unaltered",
    "a message has another origin",
    `${service} ${PUBLISHED}`,
    delivers((deliver, it) => deliver({ ...it, origin: "other" })),
  ],
  [
    "messages unaltered",
    "a message has other contents",
    `${service} ${PUBLISHED}`,
    delivers((deliver, it) => deliver({ ...it, value: it.value.with(9, 9) })),
  ],
  [
    "messages unaltered",
    "a rejected message is delivered",
    `${service} ${PUBLISHED}`,
    inTopic("", (topic) =>
      replace(topic, "publish", (real, value) => real(value).then(() => failure("ERR_QUEUE_FULL"))),
    ),
  ],
  [
    "messages or a report",
    "a message is dropped silently",
    `${service} ${PUBLISHED}`,
    inTopic("", (topic) =>
      replace(topic, "publish", async (real, value) => value[3] === 2 || real(value)),
    ),
  ],
  [
    "messages or a report",
    "the count of a loss is too low",
    `${service} maxCount=2 ${PUBLISHED}`,
    delivers((deliver, it, options) =>
      it.value[3] === 3 ? miss(options, it, 1) : it.value[3] === 0 && deliver(it),
    ),
  ],
  [
    "messages or a report",
    "close() loses the last message",
    `${service} workloads=topics;run 10000;call m1 publish;close m1;run 30000`,
    inTopic(
      "",
      (topic, _, __, { machine }) => machine === "m1" && replace(topic, "publish", async () => {}),
    ),
  ],
  [
    "no false alarm",
    "a loss is reported within the limits",
    `${service} ${PUBLISHED}`,
    delivers((_, it, options) => miss(options, it, 1)),
  ],
  [
    "no false alarm",
    "the count of a loss is too high",
    `${service} maxCount=2 ${PUBLISHED}`,
    delivers((_, it, options) => miss(options, it, 2)),
  ],
  [
    "history is complete",
    "a newcomer gets no history",
    `${service} ${PUBLISHED}`,
    withHistory(false),
  ],
  ["no unwanted history", "history: false is ignored", `${service} ${ROOM}`, withHistory(true)],
  [
    "calls succeed",
    "publish() rejects",
    `${service} ${PUBLISHED}`,
    inTopic("", (topic) => replace(topic, "publish", () => failure("ERR_QUEUE_FULL"))),
  ],
  [
    "calls settle",
    "ready() of a topic hangs",
    `${service} ${ROOM};run 60000`,
    inTopic("news", (topic) => replace(topic, "ready", () => new Promise(() => {}))),
  ],
  [
    "aggregates are right",
    "a mean is 5% too high",
    `${service} workloads=aggregate`,
    (node) =>
      replace(node, "aggregate", (real, name, value) =>
        real(name, () => 1.05 * (value as () => number)()),
      ),
  ],
];

export const MESSAGING_BUGS: readonly PlantedBug[] = [
  ...OF_BOTH(NODES),
  ...OF_BOTH(GOSSIP).map(onGossipNodes),
  [
    "messages in order",
    "two messages change places",
    `${NODES} ${PUBLISHED}`,
    delivers((deliver, it) =>
      it.value[3] === 1 ? queueMicrotask(() => deliver(it)) : deliver(it),
    ),
  ],
  [
    "complete presence",
    "ready() does not wait",
    JOINED,
    opened<Presence>("presence", "", readyAtOnce),
  ],
  [
    "presence converges",
    "untrack() does nothing",
    JOINED,
    opened<Presence>("presence", "", (room) =>
      replace(room, "track", (real, ...args) => ({ ...real(...args), untrack() {} })),
    ),
  ],
  [
    "requests at most once",
    "a request is sent twice",
    JOINED,
    (node: HearsayNode) =>
      replace(node, "request", (real, ...[name, key, id]) =>
        real(name, key, id).then(() => real(name, key, id)),
      ),
  ],
  [
    "members converge",
    "a member is missing",
    JOINED,
    (node) => replace(node, "members", (real) => real().slice(1)),
  ],
  [
    "no false death",
    "a running member is declared dead",
    JOINED,
    emit("fail", (node) => ({ member: node.local, reason: { type: "declaredDead" } })),
  ],
  [
    "a false crash needs two faults",
    "a restarting proxy passes for a crash",
    "service size=2;run 8000;proxy m1 for 5000;run 10000",
    emit("fail", (node) => ({ member: node.local, reason: { type: "crashed" } })),
  ],
  [
    "crashes are known at once",
    "a crash causes no event",
    "service size=3;run 10000;kill m3;run 5000",
    (node) =>
      replace(node, "on", (real, type, listener) => type === "fail" || real(type, listener)),
  ],
  ["partitions are visible", "no node counts a silent seed", SPLIT, countsSilentSeeds(0)],
  [
    "no false partition",
    "a node counts a silent seed without a cause",
    `${GOSSIP};run 60000`,
    countsSilentSeeds(1),
  ],
  [
    "long starts are reported",
    "a node waits in silence",
    "service kind=gossip size=1 retired=1;run 130000",
    mute("ERR_JOIN"),
  ],
  ["no internal error", "a report has no code", `${GOSSIP};run 12000`, reports(undefined)],
  ...["ERR_JOIN", "ERR_TIMEOUT", "ERR_SEPARATED", "ERR_CLOCK", "ERR_MISSED", "ERR_INVALID"].map(
    (code): PlantedBug => [
      "reports have causes",
      `${code} is reported without a fault`,
      `${GOSSIP};run 12000`,
      reports(code),
    ],
  ),
  [
    "reports have causes",
    "a partition is blamed on invalid input",
    `${GOSSIP};run 8000;partition m1 for 4000`,
    reports("ERR_INVALID"),
  ],
  [
    "transfers finish",
    "a transfer stalls",
    `${NODES} workloads=bulk;run 8000;line m2 256 for 70000;call m2 bulk.read;call m2 bulk.measure;call m1 bulk.write`,
    inMap("bulk", (map) =>
      replace(map, "set", async (real, key, value) => key === "k7" || real(key, value)),
    ),
  ],
];
