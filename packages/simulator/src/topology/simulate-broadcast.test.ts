import { expect, test } from "vitest";
import { channelMessage } from "../../../hearsay/src/core/codec/index.ts";
import { channel, NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type { SessionEffects } from "../../../hearsay/src/core/kernel/index.ts";
import { DirectMail } from "../../../hearsay/src/gossip/direct-mail/index.ts";
import { Flood } from "../../../hearsay/src/gossip/flood/index.ts";
import { Plumtree } from "../../../hearsay/src/gossip/plumtree/index.ts";
import { Repaired } from "../../../hearsay/src/gossip/repair/index.ts";
import { RumorMongering } from "../../../hearsay/src/gossip/rumor-mongering/index.ts";
import { branchesOf, SpanningTree } from "../research/broadcast/index.ts";
import { line, ring } from "../research/overlay/index.ts";
import { simulateBroadcast } from "./simulate-broadcast.ts";
import type { BroadcastSimulation } from "./simulate-broadcast.ts";

type Protocol = BroadcastSimulation["protocol"];
const rumor: Protocol = (context) =>
  new RumorMongering({ ...context, config: { fanout: 2, k: 32 } });
const mail: Protocol = (context) => new DirectMail(context);
const flood: Protocol = (context) => new Flood(context);

test("a rumor overcomes loss, delay and duplicates, and a seed repeats the run", () => {
  const options = {
    topology: 25,
    protocol: rumor,
    network: { loss: 0.2, duplicate: 0.2, jitterMs: 300 },
  };
  const report = simulateBroadcast(options);
  expect(report).toMatchObject({ nodes: 25, reach: 25, unreached: [] });
  expect(report.history.at(-2)?.reach).toBeLessThan(25);
  expect(Math.min(report.network.lost, report.network.duplicated)).toBeGreaterThan(0);
  expect(simulateBroadcast(options)).toEqual(report);
  expect(simulateBroadcast({ ...options, seed: 2 })).not.toEqual(report);
});

test("a number of nodes gives the same run as the list of all their links", () => {
  const all = Array.from({ length: 30 }, (_, index) => index);
  const options = { protocol: rumor, network: { loss: 0.2, jitterMs: 300 } };
  expect(simulateBroadcast({ ...options, topology: 30 })).toEqual(
    simulateBroadcast({ ...options, topology: all.map((index) => all.toSpliced(index, 1)) }),
  );
});

test("lost messages count, and the network's duplicates do not", () => {
  const options = { topology: 4, protocol: mail, origin: 2 };
  expect(simulateBroadcast({ ...options, network: { loss: 1 }, maxRounds: 3 })).toMatchObject({
    unreached: [0, 1, 3],
    rounds: 3,
    messages: 3,
  });
  expect(simulateBroadcast({ ...options, network: { duplicate: 1 }, rounds: 5 })).toMatchObject({
    reach: 4,
    rounds: 5,
    messages: 3,
  });
});

test("a flood takes one message and one latency for each link of a line", () => {
  const { history } = simulateBroadcast({
    topology: line(4),
    protocol: flood,
    links: true,
    network: { latencyMs: 190 },
  });
  expect(history).toEqual([1, 2, 3].map((round) => ({ round, reach: round + 1, messages: round })));
});

test("a spanning tree finds its branches by index", () => {
  const { reach } = simulateBroadcast({
    topology: 10,
    protocol: ({ name, epoch, index, peerOf }) =>
      new SpanningTree({ name, epoch, branches: branchesOf(index, 10, 3).map(peerOf) }),
  });
  expect(reach).toBe(10);
});

test.each([rumor, flood])(
  "a partition holds while an overlapping partition heals (%#)",
  (protocol) => {
    const { history, reach } = simulateBroadcast({
      topology: 3,
      protocol,
      links: true,
      partitions: [
        { groups: [[0], [1, 2]], untilRound: 3 },
        { groups: [[0, 1], [2]], fromRound: 2, untilRound: 8 },
      ],
    });
    expect([history[2]?.reach, history[7]?.reach, reach]).toEqual([1, 2, 3]);
  },
);

test("Plumtree with repair reaches every node after a long partition", () => {
  const { history, reach } = simulateBroadcast({
    topology: ring(6, 1),
    protocol: ({ name, epoch, sampler }) =>
      new Repaired(new Plumtree({ name, epoch }), { sampler }),
    links: true,
    network: { loss: 0.1 },
    partitions: [
      {
        groups: [
          [0, 1, 2],
          [3, 4, 5],
        ],
        untilRound: 200,
      },
    ],
    maxRounds: 400,
  });
  expect([history[199]?.reach, reach]).toEqual([3, 6]);
});

test("after a warm-up, Plumtree sends no prunes, and flooding costs the same as before", () => {
  const plumtree: Protocol = ({ name, epoch }) => new Plumtree({ name, epoch });
  const measure = (protocol: Protocol, warmUp: number) => {
    const options = { topology: ring(30, 2), links: true, rounds: 10, protocol, warmUp };
    const { reach, messages } = simulateBroadcast(options);
    return [reach, messages];
  };
  // 60 links carry a message in each direction, except back along the 29 branches of the tree.
  expect([measure(flood, 0), measure(flood, 2)]).toEqual([
    [30, 91],
    [30, 91],
  ]);
  expect([measure(plumtree, 0), measure(plumtree, 2)]).toEqual([
    [30, 91 + 62],
    [30, 91],
  ]);
});

test("the result omits the warm-up, and partitions count from the measured message", () => {
  const options = {
    topology: 4,
    protocol: mail,
    partitions: [{ groups: [[0], [3]], untilRound: 2 }],
    rounds: 3,
  };
  const report = simulateBroadcast({ ...options, warmUp: 3 });
  expect(report).toMatchObject({ unreached: [3], network: { datagrams: 3, cut: 1 } });
  expect(report).toEqual(simulateBroadcast(options));
});

test("a late delivery of an earlier message does not count as reach", () => {
  const letter = channel("q");
  const note = channelMessage<{ type: "note" }>(letter, 1, "note", {});
  // The second publication makes the other node deliver only the first publication.
  const protocol: Protocol = ({ peerOf }) => {
    let number = 0;
    return {
      name: "late",
      wire: { channel: letter, messages: [note] },
      deadline: NEVER,
      handle({ type }, _now, _rng, effects) {
        if (type !== "command" && type !== "message") return;
        const event = { type: "delivered", number: ++number };
        effects.notify(event);
        if (number === 2) effects.send(peerOf(1), { type: "note" });
      },
    };
  };
  const report = simulateBroadcast({ topology: 2, protocol, warmUp: 1 });
  expect(report).toMatchObject({ messages: 1, unreached: [1] });
});

test.each<[string, object]>([
  ["links", { protocol: flood }],
  ["topology", { topology: [] }],
  ["topology[0]", { topology: [[2], [0]] }],
  ["topology[1]", { topology: [[1], [1]] }],
  ["links", { protocol: flood, topology: 501 }],
  ["topology", { topology: 501, links: true }],
  ["topology", { topology: 100_001 }],
  ["groups", { partitions: [{ groups: [[0, 1], [1]] }] }],
  ["origin", { origin: 2 }],
  ["warmUp", { warmUp: -1 }],
  ["roundMs", { roundMs: 0 }],
  ["loss", { loss: 0.1 }],
  ["groups", { partitions: [{ groups: [[0]] }] }],
  ["untilRound", { partitions: [{ groups: [[0], [1]], untilRound: 0 }] }],
  ["network", { links: true, network: { latencyMs: 100_000 } }],
])("a wrong option %s throws", (option, wrong) => {
  expect(() => simulateBroadcast({ topology: 2, protocol: rumor, ...wrong })).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", option }),
  );
});

test("a protocol can use sessions, and gets their events", () => {
  const letter = channel("q");
  const messages = [channelMessage<{ type: "note" }>(letter, 1, "note", {})];
  // The origin posts to the third node only after the second node has acknowledged.
  const protocol: Protocol = ({ peerOf }) => ({
    name: "notes",
    wire: { channel: letter, messages, sessions: { fullBytes: 1024 } },
    deadline: NEVER,
    handle({ type }, _now, _rng, effects: SessionEffects) {
      if (type === "command" || type === "message") effects.notify({ type: "delivered" });
      if (type !== "command") return;
      effects.post(peerOf(1), { type: "note" });
      effects.flush(peerOf(1), 1);
    },
    handleSession({ type }, _now, _rng, effects) {
      if (type === "flushed") effects.post(peerOf(2), { type: "note" });
    },
  });
  expect(simulateBroadcast({ topology: 3, protocol })).toMatchObject({ reach: 3, messages: 2 });
});
