import { expect, test } from "vitest";
import { PublishQueue } from "./publish-queue.ts";

function queueOf(links: { isReady: boolean; congested: string[] }) {
  const sent: string[] = [];
  const timers = new Map<number, () => void>();
  const queue = new PublishQueue({
    carrier: () => ({
      maxPayloadBytes: 100,
      isReady: () => links.isReady,
      isCongested: (topic) => links.congested.includes(topic),
      publish: ({ topic }) => void sent.push(topic),
    }),
    firstJoin: () => undefined,
    after: (ms, callback) => (timers.set(ms, callback), () => void timers.delete(ms)),
  });
  const publish = (topic: string) =>
    queue.publish({ type: "publish", topic, payload: new Uint8Array(1) });
  return { queue, publish, sent, timers };
}

test("without a link, publications go after two seconds, and later ones at once", async () => {
  const { publish, sent, timers } = queueOf({ isReady: false, congested: [] });
  const first = publish("first");
  expect(sent).toEqual([]);
  timers.get(2000)?.();
  await first;
  expect(publish("later")).toBeUndefined();
  expect(sent).toEqual(["first", "later"]);
});

test("a topic is emptied while another still waits, and the whole queue only after both", async () => {
  const links = { isReady: true, congested: ["slow", "quick"] };
  const { queue, publish } = queueOf(links);
  for (const topic of links.congested) void publish(topic);
  const order: string[] = [];
  const [all, quick] = [undefined, "quick"].map(async (topic) => {
    await queue.emptied(topic);
    order.push(topic ?? "all");
  });
  links.congested = ["slow"];
  queue.release();
  await quick;
  expect(order).toEqual(["quick"]);
  links.congested = [];
  queue.release();
  await all;
  expect(order).toEqual(["quick", "all"]);
});
