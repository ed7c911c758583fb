import { expect, test } from "vitest";
import { applicationMessage } from "../codec/index.ts";
import { readPlain, writePlain } from "../recording/index.ts";
import { Deadlines } from "./deadlines.ts";
import { Fifo } from "./fifo.ts";
import { restoreState, saveState, stateClass, wiring } from "./saved.ts";
import type { Instant } from "./time.ts";

class Job {
  constructor(ports: { log: string[] }, name: string) {
    this.ports = ports;
    this.name = name;
  }
  ports;
  name;
  run() {
    this.ports.log.push(this.name);
  }
}
stateClass("test job", Job);

class Counter {
  #step: number;
  count = 0;
  constructor(step: number) {
    this.#step = step;
  }
  add() {
    return (this.count += this.#step);
  }
}

class PlugIn {
  #value = 0;
  save = () => [this.#value];
  restore = ([value]: number[]) => void (this.#value = value!);
}

const NONE: readonly number[] = [];

class Machine {
  jobs = new Map<string, Job>();
  queue = new Fifo<Job>();
  counter = new Counter(2);
  timers = new Deadlines<string>();
  plugIn = new PlugIn();
  list = NONE;
  anything: unknown = "initial";
  ports = wiring({ log: [] as string[] });
}

function copyOf(machine: Machine): Machine {
  const copy = new Machine();
  restoreState(copy, readPlain(writePlain(saveState(machine))));
  return copy;
}

test("an object on two paths is one object again, and uses the new machine's wiring", () => {
  const machine = new Machine();
  const job = new Job(machine.ports, "a");
  machine.jobs.set("a", job);
  machine.queue.push(job);
  const copy = copyOf(machine);
  expect(copy.queue.first).toBe(copy.jobs.get("a"));
  copy.queue.shift()!.run();
  expect([copy.ports.log, machine.ports.log, machine.queue.size]).toEqual([["a"], [], 1]);
});

test("parts and plug-ins are restored in place", () => {
  const machine = new Machine();
  machine.counter.add();
  machine.plugIn.restore([7]);
  for (const key of ["b", "a"]) machine.timers.set(key, 5 as Instant);
  const copy = copyOf(machine);
  expect([copy.counter.add(), copy.plugIn.save()]).toEqual([4, [7]]);
  expect([0, 1].map(() => copy.timers.takeDue(5 as Instant))).toEqual(["b", "a"]);
});

test("a constant in a field of the new machine is not modified", () => {
  const machine = new Machine();
  machine.list = [1];
  expect([copyOf(machine).list, NONE]).toEqual([[1], []]);
});

const cycle: Record<string, unknown> = {};
cycle["self"] = new Set([cycle]);

test.each([
  undefined,
  cycle,
  { "@": 0, next: { "@": "wiring" } },
  JSON.parse('{ "__proto__": { "a": 1 } }'),
  Object.assign(Object.create(null), { a: [1] }),
  [[Uint8Array.of(1), Uint32Array.of(2 ** 32 - 1), Float64Array.of(0.5, Infinity), -0, null]],
  new Map([[{ a: 1 }, new Set(["b"])]]),
])("%o survives a file", (value) => {
  const machine = new Machine();
  machine.anything = value;
  expect(copyOf(machine).anything).toStrictEqual(value);
});

test("saved state shares nothing with either machine", () => {
  const [machine, copy, bytes] = [new Machine(), new Machine(), Uint8Array.of(1)];
  machine.anything = bytes;
  const saved = saveState(machine);
  const text = writePlain(saved);
  restoreState(copy, saved);
  bytes.fill(2);
  (copy.anything as Uint8Array).fill(3);
  expect(writePlain(saved)).toBe(text);
});

test("state that the machine cannot hold is refused", () => {
  const machine = new Machine();
  const refusal = expect.objectContaining({ code: "ERR_STATE" });
  expect(() => restoreState(machine, saveState(new Counter(1)))).toThrow(refusal);
  expect(() => restoreState(machine, 5)).toThrow(refusal);
  for (const value of [new Counter(1), () => {}]) {
    machine.anything = value;
    expect(() => copyOf(machine)).toThrow(refusal);
  }
});

test.for([
  ["a message type", applicationMessage(1, "note", {})],
  ["an object", { prefix: [8, 1] }],
] as const)("a damaged state cannot change %s that machines share", ([, shared]) => {
  const damaged = { shared: { "@": "part", prefix: [9] } };
  const refusal = expect.objectContaining({ code: "ERR_STATE" });
  expect(() => restoreState({ shared }, damaged)).toThrow(refusal);
  expect(shared.prefix).toEqual([8, 1]);
  const machine = { shared };
  restoreState(machine, saveState({ shared }));
  expect(machine.shared).toEqual(shared);
});

test("an object literal with save and restore keeps the state of its closure", () => {
  const make = (count: number) => ({
    counter: { save: () => count, restore: (saved: number) => void (count = saved) },
  });
  const copy = make(0);
  restoreState(copy, saveState(make(7)));
  expect(copy.counter.save()).toBe(7);
});
