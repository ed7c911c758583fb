import { describe, expect, test } from "vitest";
import { NEVER, OUTAGE_MS } from "../../../core/kernel/index.ts";
import type { Incarnation, Instant, ProbeSeq } from "../../../core/kernel/index.ts";
import { fixedRng } from "../test/fixed-rng.ts";
import { memberNamed } from "../test/members.ts";
import { LocalHealth } from "./local-health.ts";
import { PingNumbers } from "./ping-numbers.ts";
import { Sweep } from "./sweep.ts";
import type { SweepEffects } from "./sweep.ts";

const at = (ms: number) => ms as Instant;

/** A node whose members are named by the letters, and whose last message arrived at time 0. */
function sweepOf(names: Iterable<string>, options = {}, onLinks = "", plain = "") {
  const members = new Map(Array.from(names, (name) => [name, memberNamed(name)]));
  const numbers = new PingNumbers();
  const needs = {
    health: new LocalHealth(8),
    numbers,
    targets: () => [...members.values()],
    usesLink: ({ name }: { name: string }) => onLinks.includes(name),
    needsTcpPing: ({ name }: { name: string }) => plain.includes(name.charAt(0)),
  };
  const sweep = new Sweep(
    { probeIntervalMs: 1000, nacks: true, lastCall: true, ...options },
    at(0),
    needs,
  );
  const lastPings = new Map<string, ProbeSeq>();
  const ack = (name: string) => {
    const seq = lastPings.get(name)!;
    if (numbers.release(seq) === "sweep") sweep.handleAck(seq);
  };
  /** Runs the next timer. The members in `answering` then answer their latest ping. */
  const next = (answering = "") => {
    const lines: string[] = [];
    const effects: SweepEffects = {
      ping: ({ name }, seq) => (lastPings.set(name, seq), lines.push(name)),
      pingRequest: (relay, { name }) => lines.push(`${name} via ${relay.name}`),
      tcpPing: ({ name }) => lines.push(`${name} over TCP`),
      endTcpPing: () => lines.push("hang up"),
      unreachable: ({ name }, { incarnation }) => lines.push(`suspect ${name}@${incarnation}`),
    };
    sweep.handleTimeout(sweep.deadline, effects);
    for (const name of answering) ack(name);
    return lines.join(", ");
  };
  /** Runs five passes with these answers, and returns the conclusion. */
  const run = (start: number, ...answers: string[]) => {
    sweep.start(at(start));
    for (let pass = 0; pass < 5; pass++) next(answers[pass]);
    return next();
  };
  return { sweep, members, numbers, next, run };
}

test("silent members get five pings, the last two also through a relay, and are suspected", () => {
  const { sweep, next, numbers } = sweepOf("bcd");
  sweep.start(at(0));
  expect([next("b"), next("b"), next("b"), next("b"), next("b"), next()]).toEqual([
    "b, c, d",
    "b, c, d",
    "b, c, d",
    "b, c, c via b, d, d via b",
    "b, c, c via b, d, d via b",
    "suspect c@5, suspect d@5",
  ]);
  expect([sweep.deadline, numbers.size]).toEqual([NEVER, 0]);
});

test("a member that has answered gets no further ping, unless it is the control", () => {
  const { sweep, next } = sweepOf("bcd");
  sweep.start(at(0));
  next("bc");
  expect(next()).toBe("b, d");
});

test("an answer in the last pass prevents the suspicion", () => {
  expect(sweepOf("bcd").run(0, "b", "b", "b", "b", "bc")).toBe("suspect d@5");
});

test("the control may miss one ping, but not two", () => {
  expect(sweepOf("bc").run(0, "b", "b", "", "b", "b")).toBe("suspect c@5");
  expect(sweepOf("bc").run(0, "b", "b", "", "", "b")).toBe("");
});

test("a node without any answer suspects the members only after an outage's time", () => {
  expect(sweepOf("bc").run(OUTAGE_MS - 5001)).toBe("");
  expect(sweepOf("bc").run(OUTAGE_MS - 5000)).toBe("suspect b@5, suspect c@5");
  const { sweep, run } = sweepOf("bc");
  sweep.handleReceived(at(1));
  expect(run(OUTAGE_MS - 5000)).toBe("");
});

test("a control that is reached over TCP vouches only for members that are reached so too", () => {
  const conclusion = (onLinks: string) => sweepOf("bcd", {}, onLinks).run(0, ..."bbbbb");
  expect(conclusion("bc")).toBe("suspect c@5");
  expect(conclusion("c")).toBe("suspect c@5, suspect d@5");
});

test("a memberlist node gets a TCP ping in the fourth pass, and another after a late wake-up", () => {
  const { sweep, next } = sweepOf("bcd", {}, "", "c");
  sweep.start(at(0));
  for (let pass = 0; pass < 3; pass++) next("b");
  expect(next("b")).toBe("b, c, c over TCP, c via b, d, d via b");
  sweep.extendDeadlines(300, sweep.deadline);
  expect(next("bc")).toBe("hang up, b, c, c over TCP, c via b, d, d via b");
  expect([next("b"), next()]).toEqual(["hang up, b, d, d via b", "suspect d@5"]);
});

test("memberlist nodes for which no TCP ping was left are not suspected", () => {
  const agents = Array.from({ length: 150 }, (_, i) => `s${i}`);
  const { sweep, next } = sweepOf(["b", ...agents], {}, "", "s");
  sweep.start(at(0));
  let lines = "";
  while (sweep.deadline < NEVER) lines += `${next("b")}, `;
  const pinged = lines.match(/s\d+(?= over TCP)/gu);
  expect(pinged).toHaveLength(112);
  expect(lines.match(/(?<=suspect )s\d+/gu)).toEqual(pinged);
});

test("a late wake-up repeats the pass, and the sixth ends the sweep", () => {
  const { sweep, next, numbers } = sweepOf("bc");
  sweep.start(at(0));
  for (let pass = 0; pass < 5; pass++) next("b");
  for (let late = 0; late < 5; late++) {
    sweep.extendDeadlines(300, sweep.deadline);
    expect(next("b")).toBe("b, c, c via b");
  }
  sweep.extendDeadlines(300, sweep.deadline);
  expect([sweep.deadline, numbers.size]).toEqual([NEVER, 0]);
});

test("a node without last calls does not sweep", () => {
  const { sweep } = sweepOf("bc", { lastCall: false });
  sweep.start(at(0));
  expect(sweep.deadline).toBe(NEVER);
});

test("a pause does not count as an outage", () => {
  const { sweep, run } = sweepOf("bc");
  sweep.extendDeadlines(OUTAGE_MS, at(OUTAGE_MS));
  expect(run(OUTAGE_MS)).toBe("");
});

test("a suspicion names the incarnation at the start, so a refutation meanwhile wins", () => {
  const { sweep, next, members } = sweepOf("bc");
  sweep.start(at(0));
  next("b");
  members.get("c")!.setIncarnation(6 as Incarnation);
  for (let pass = 1; pass < 5; pass++) next("b");
  expect(next()).toBe("suspect c@5");
});

test("members that have died meanwhile are neither pinged nor asked to relay", () => {
  const { sweep, next, members } = sweepOf("bcd");
  sweep.start(at(0));
  next("b");
  for (const name of "bc") members.get(name)!.state = "dead";
  expect([next(), next(), next()]).toEqual(["d", "d", "d"]);
});

test("a pass sends 50 pings in each tenth of an interval", () => {
  const { sweep, next } = sweepOf(Array.from({ length: 120 }, (_, i) => `m${i}`));
  sweep.start(at(0));
  const batches = [1, 2, 3].map(() => [next().split(", ").length, sweep.deadline]);
  expect(batches).toEqual([
    [50, 100],
    [50, 200],
    [20, 1200],
  ]);
});

describe("when other members raise the suspicions", () => {
  const starts = (suspects: number, alive: number, lot = 0, { sweep } = sweepOf("bc")) => {
    sweep.reconsider(suspects, alive, at(0), { ...fixedRng, below: () => lot });
    return sweep.deadline !== NEVER;
  };

  test("a node confirms them if they are many, and concern most members", () => {
    expect([starts(8, 7), starts(7, 1), starts(8, 8), starts(8, 0)]).toEqual([
      true,
      false,
      false,
      false,
    ]);
    expect(starts(8, 7, 0, sweepOf("bc", { nacks: false }))).toBe(false);
  });

  test("about eight members do so, and each draws only once", () => {
    expect(starts(200, 100, 7)).toBe(true);
    const scene = sweepOf("bc");
    expect([starts(200, 100, 8, scene), starts(201, 99, 0, scene)]).toEqual([false, false]);
    expect([starts(0, 300, 0, scene), starts(200, 100, 0, scene)]).toEqual([false, true]);
  });

  test("a node waits an interval, in which refutations can cancel the sweep", () => {
    const scene = sweepOf("bc");
    starts(8, 7, 0, scene);
    expect(scene.sweep.deadline).toBe(1000);
    expect(starts(7, 8, 0, scene)).toBe(false);
  });

  test("a node does not confirm the result of its own sweep", () => {
    const scene = sweepOf("bc");
    scene.run(0, "b", "b", "b", "b", "b");
    expect(starts(8, 1, 0, scene)).toBe(false);
  });
});
