/**
 * Every instance subscribes to one topic for its whole life, and requests open the topic of a room,
 * publish or listen for a while, and close it.
 * @see topic-checkers.ts
 * @module
 */
import { bytesEncoding } from "hearsay";
import type { Topic } from "hearsay";
import { REPAIR_MS } from "../conditions/copies.ts";
import type { MakeWorkload } from "../run/workload.ts";
import { topicCheckers, topicCosts } from "./topic-checkers.ts";
import type { Subscription, TopicRecord } from "./topic-checkers.ts";

const ID_BYTES = 4;
const LISTEN_MS = [500, 3000, 10_000] as const;

export const topics: MakeWorkload = (history, given) => {
  const record: TopicRecord = { history, given, messages: [], subscriptions: [] };
  const { messages, subscriptions } = record;
  return {
    open(app) {
      const { node, instance: by } = app;
      const rooms = new Map<string, Topic<Uint8Array>>();
      const open = (name: string, wantsHistory: boolean): Topic<Uint8Array> =>
        node.topic(name, { encoding: bytesEncoding, ...(!wantsHistory && { history: false }) });
      const subscribe = (topic: Topic<Uint8Array>, name: string, wantsHistory: boolean) => {
        const receipts: Subscription["receipts"] = [];
        const losses: Subscription["losses"] = [];
        topic.subscribe(
          ({ origin, value }) => receipts.push({ atMs: history.now(), origin, ...read(value) }),
          {
            onMissed({ origin, count, uncertain = false }) {
              losses.push({ atMs: history.now(), origin, count, uncertain });
              app.note(`${name} ${uncertain ? "may miss" : "misses"} ${count} of ${origin}`);
            },
          },
        );
        const mayLack = (_: number, toMs: number): boolean => subscription.closedMs <= toMs;
        const { call: ready, settled } = app.begin(
          `${name}.ready(history: ${wantsHistory})`,
          () => topic.ready(),
          { mayLack },
        );
        const subscription = {
          name,
          by,
          wantsHistory,
          ready,
          closedMs: Infinity,
          receipts,
          losses,
        };
        subscriptions.push(subscription);
        return { subscription, settled };
      };
      const publish = async (
        topic: Topic<Uint8Array>,
        name: string,
        count = 1,
        bytes = 16,
      ): Promise<void> => {
        for (let i = 0; i < count && by.survives; i++) {
          const id = messages.length;
          // A gossip node without a peer queues its messages.
          const mayLack = (fromMs: number, toMs: number): boolean =>
            !history.instances.some((it) => it !== by && it.serves(fromMs, toMs));
          const { call, settled } = app.begin(
            `${name}.publish(#${id})`,
            () => topic.publish(payloadOf(id, bytes)),
            { mayLack },
          );
          messages.push({ id, name, bytes, call });
          if ((await settled).error !== undefined) return;
        }
      };
      const inRoom = async (
        room: string,
        wantsHistory: boolean,
        use: (topic: Topic<Uint8Array>, name: string) => Promise<void>,
      ) => {
        const name = `room${room}`;
        if (rooms.has(name)) return;
        const topic = open(name, wantsHistory);
        rooms.set(name, topic);
        await use(topic, name);
        if (by.survives) await app.call(`${name}.close()`, async () => topic.close());
        rooms.delete(name);
      };
      const wantsHistory = history.service.requestMs === 0 || app.chance(0.7);
      const news = open("news", wantsHistory);
      return {
        ready: subscribe(news, "news", wantsHistory).settled,
        requests: {
          publish: (count = "1", bytes = "16") =>
            publish(news, "news", Number(count), Number(bytes)),
          notify: (room = app.pick(["0", "1"])) => {
            const listening = subscriptions.some(
              (it) => it.by === by && it.name === `room${room}` && it.closedMs === Infinity,
            );
            return listening
              ? publish(rooms.get(`room${room}`)!, `room${room}`)
              : inRoom(room, true, publish);
          },
          listen: (
            room = app.pick(["0", "1"]),
            past = app.pick(["history", "fresh"]),
            forMs = `${app.pick(LISTEN_MS)}`,
          ) =>
            inRoom(room, past === "history", async (topic, name) => {
              const { subscription } = subscribe(topic, name, past === "history");
              await app.sleep(Number(forMs));
              subscription.closedMs = history.now();
            }),
        },
        // Without a last message, a split after the last step would leave no trace.
        finish: () => publish(news, "news"),
      };
    },
    // Beyond the limits of its log, a node reports its losses in rounds.
    hasRecovered: () =>
      history.service.maxCount === 0 ||
      messages.every(
        ({ call }) => Math.min(call.settledMs, call.by.exitMs) + 2 * REPAIR_MS < history.now(),
      ),
    checkers: topicCheckers(record),
    costs: topicCosts(record),
  };
};

function payloadOf(id: number, bytes: number): Buffer {
  const pattern = Buffer.alloc(ID_BYTES);
  pattern.writeUInt32BE(id);
  return Buffer.alloc(bytes, pattern);
}

/** The size is -1 if the contents do not match the id. */
function read(value: Uint8Array): { id: number; bytes: number } {
  if (value.length < ID_BYTES) return { id: -1, bytes: -1 };
  const id = new DataView(value.buffer, value.byteOffset).getUint32(0);
  return { id, bytes: payloadOf(id, value.length).equals(value) ? value.length : -1 };
}
