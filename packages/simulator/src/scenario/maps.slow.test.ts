/** What maps promise, over whole nodes in virtual time, while everything around them goes wrong. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { Directory } from "../../../hearsay/src/cluster/directory/index.ts";
import { ScenarioRunner } from "./scenario-runner.ts";

/** What the last command of a scenario says. */
function reported(scenario: string): string | undefined {
  const runner = new ScenarioRunner({ wire: "objects" });
  const lines = scenario.split("\n").map((line) => line.trim());
  const outputs = lines.map((text, i) => runner.run({ number: i + 1, text }));
  return outputs.at(-1)?.at(-1);
}

describe("a map that keeps what is set at once", () => {
  test("has what one half has set and the other deleted while they could not see each other", () => {
    const scenario = `cluster a b c d preset=local maps=observed-remove
      set a x=1 y=1
      run 2s
      partition a b | c d
      run 5s
      set a x=2
      delete c x y
      set d z=3
      set b z=4
      run 10s
      repair
      run until agreed max 60s
      run 20s
      maps`;
    expect(reported(scenario)).toBe("4 maps of 2 keys, all the same");
  });

  test("keeps a deletion although somebody comes back who had kept the value", () => {
    const scenario = `cluster a b c maps=observed-remove preset=local loss=20%
      set a x=1 y=1
      run 5s
      kill c
      delete b x
      set b y=2
      run 10s
      restart c with memory
      run until agreed max 60s
      run 30s
      maps`;
    expect(reported(scenario)).toBe("3 maps of 1 keys, all the same");
  });
});

describe("a shared set", () => {
  test("has what was added by somebody who had not seen the removal, and nothing else of it", () => {
    const scenario = `cluster a b c maps=set preset=local loss=20%
      set a x=1 y=1
      run 5s
      partition a | b c
      run 3s
      set a x=1
      delete b x y
      kill c
      run 5s
      repair
      restart c with memory
      run until agreed max 60s
      run 30s
      maps`;
    expect(reported(scenario)).toBe("3 maps of 1 keys, all the same");
  });
});

describe("a shared counter", () => {
  test("counts everything once, whoever was cut off, and goes on after restarts", () => {
    const scenario = `cluster a b c maps=counter preset=local loss=20%
      duplicate 20%
      set a x=5
      set b x=-2
      run 5s
      partition a | b c
      set a x=10
      set c x=1
      run 5s
      kill c
      repair
      set b x=100
      restart c with memory
      run until agreed max 60s
      set c x=1
      run 30s
      maps`;
    expect(reported(scenario)).toBe("3 counters at 115, all the same");
  });

  test("has nothing to delete, and counts by whole numbers", () => {
    const cluster = "cluster a b maps=counter preset=local";
    expect(() => reported(`${cluster}\ndelete a x`)).toThrow(/a counter has no keys to delete/);
    expect(() => reported(`${cluster}\nset a x=many`)).toThrow(/whole numbers, got many/);
  });
});

describe("a shared map", () => {
  test("is listed in the directory of every node when the scenario begins", () => {
    const handled = vi.spyOn(Directory.prototype, "handle");
    onTestFinished(() => handled.mockRestore());
    reported("cluster a b c maps=on");
    const directories = [...new Set(handled.mock.contexts as Directory[])];
    expect(directories.map((one) => one.membersWith("store", "map").length)).toEqual([2, 2, 2]);
  });

  test.each([1, 2, 3])("of a newcomer searches for its first copy at once, seed %i", (seed) => {
    const runner = new ScenarioRunner({ wire: "objects" });
    const run = (...lines: string[]) => lines.flatMap((text) => runner.run({ number: 1, text }));
    run(`cluster a b c maps=on seed=${seed}`, "set a x=1", "run 5s", "add d", "join d a");
    expect(run("run 200ms", "maps").at(-1)).toBe("4 maps of 1 keys, all the same");
  });

  test("is the same everywhere, whoever has written", () => {
    const scenario = `cluster a b c d preset=local maps=on
      set a x=1 y=2
      set b x=3
      run 2s
      delete c y
      set d z=4
      run 5s
      maps`;
    expect(reported(scenario)).toBe("4 maps of 2 keys, all the same");
  });

  test("has what one half has set and the other deleted while they could not see each other", () => {
    const scenario = `cluster a b c d preset=local maps=on
      set a x=1 y=1
      run 2s
      partition a b | c d
      run 5s
      set a x=2
      delete c x y
      set d w=1
      run 10s
      repair
      run until agreed max 60s
      run 20s
      maps`;
    expect(reported(scenario)).toBe("4 maps of 1 keys, all the same");
  });

  test("outlives the death of whoever has written, as soon as one other has it", () => {
    const scenario = `cluster a b c maps=on preset=local loss=20%
      set a x=1
      run 50ms
      kill a
      run 30s
      maps`;
    expect(reported(scenario)).toBe("2 maps of 1 keys, all the same");
  });

  test("outlives all of them by what they have kept, and torn files by each other's", () => {
    const scenario = `cluster a b c maps=on preset=local
      set a x=1
      set b y=2
      run 5s
      kill a b c
      restart a with memory
      restart b c with torn-memory
      join b c a
      run 30s
      maps`;
    expect(reported(scenario)).toBe("3 maps of 2 keys, all the same");
  });

  test("does not bring back what was deleted while a node was away with an old memory", () => {
    const scenario = `cluster a b c maps=on preset=local
      set a x=1 y=1
      run 5s
      kill c
      delete a x
      run 60s
      restart c with memory
      run 30s
      kill c
      restart c with old-memory
      run 30s
      maps`;
    expect(reported(scenario)).toBe("3 maps of 1 keys, all the same");
  });

  test("is written and read back with its node in the middle of everything", () => {
    const scenario = `cluster a b c maps=on preset=local loss=30%
      set a x=1
      renew
      set b x=2
      run 100ms
      renew
      delete c x
      set c y=1
      run 1s
      renew
      run 20s
      maps`;
    expect(reported(scenario)).toBe("3 maps of 1 keys, all the same");
  });

  test("takes the time of the others where a clock jumps a day ahead", () => {
    const scenario = `cluster a b c maps=on preset=local
      run 10s
      clock a +24h
      set a x=1
      run 5s
      set b x=2
      run 5s
      maps`;
    expect(reported(scenario)).toBe("3 maps of 1 keys, all the same");
  });
});
