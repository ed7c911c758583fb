/** Requests on real sockets, between processes' nodes, encrypted too. */
import { expect, test } from "vitest";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode } from "../node.ts";

async function pair(options: object = {}): Promise<[HearsayNode, HearsayNode]> {
  const a = createNode({ name: "a", bind: "127.0.0.1:0", ...options });
  const b = createNode({ name: "b", bind: "127.0.0.1:0", ...options });
  await Promise.all([a.start(), b.start()]);
  await b.join(a.address);
  return [a, b];
}

test.each([{}, { encryption: { keys: ["MTIzNDU2Nzg5MDEyMzQ1Ng=="] } }, { tcpOnly: true }])(
  "thousands of requests in both directions, and a megabyte, with %o",
  async (options) => {
    const [a, b] = await pair(options);
    a.handle("double", (i: number) => 2 * i);
    b.handle("triple", (i: number) => 3 * i);
    b.handle("echo", (bytes) => bytes);
    const numbers = Array.from({ length: 500 }, (_, i) => i);
    const large = new Uint8Array(1_000_000).map((_, i) => i);
    const [doubled, tripled, echoed] = await Promise.all([
      Promise.all(numbers.map((i) => b.requestTo("a", "double", i))),
      Promise.all(numbers.map((i) => a.requestTo("b", "triple", i))),
      a.requestTo("b", "echo", large),
    ]);
    expect(doubled).toEqual(numbers.map((i) => 2 * i));
    expect(tripled).toEqual(numbers.map((i) => 3 * i));
    expect(Buffer.compare(echoed as Uint8Array, large)).toBe(0);
    await Promise.all([a.stop(), b.stop()]);
  },
);

test("a node that stops ends the requests that it has made, and those to it", async () => {
  const [a, b] = await pair();
  const asking: string[] = [];
  b.handle("never", (_, { from }) => new Promise(() => asking.push(from)));
  const answers = Promise.allSettled([a, b].map((node) => node.requestTo("b", "never")));
  await expect.poll(() => asking).toContain("a");
  await b.stop();
  expect(await answers).toMatchObject([
    {
      reason: {
        code: "ERR_UNANSWERED",
        message: "no answer: b was declared dead",
        mayHaveRun: true,
      },
    },
    { reason: { code: "ERR_STATE" } },
  ]);
  await a.stop();
});

test.each([1, 900_000])("the last answer of a node that leaves arrives: %i bytes", async (size) => {
  const [a, b] = await pair();
  const bLeft = new Promise((resolve) => a.once("leave", resolve));
  const hasBegun = new Promise((begin) => {
    b.handle("slow", async () => {
      begin(undefined);
      await bLeft;
      // Real time: the leave itself ends first, so that this answer is the last thing that the node does.
      await new Promise((resolve) => setTimeout(resolve, 600));
      return new Uint8Array(size);
    });
  });
  const answer = a.requestTo<Uint8Array>("b", "slow");
  await hasBegun;
  const [bytes] = await Promise.all([answer, b.leave().then(() => b.stop())]);
  expect(bytes).toHaveLength(size);
  await a.stop();
});
