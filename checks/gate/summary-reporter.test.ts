import { expect, test } from "vitest";
import type { TestModule } from "vitest/node";
import { costs, failures, line, mostExpensive, tally } from "../../scripts/summary-reporter.mjs";

interface Shape {
  tests?: ("passed" | "failed" | "skipped" | "pending")[];
  importErrors?: number;
  hookErrors?: number;
}

/** A test file as vitest reports it, as far as the reporter looks. */
function module({ tests = [], importErrors = 0, hookErrors = 0 }: Shape): TestModule {
  const errors = (count: number) => () => Array.from({ length: count }, () => new Error("broken"));
  return {
    relativeModuleId: "a.test.ts",
    errors: errors(importErrors),
    children: {
      allSuites: () => [{ fullName: "a suite", errors: errors(hookErrors) }],
      allTests: () => {
        return tests.map((state) => ({
          fullName: `a suite > ${state}`,
          result: () => ({ state, errors: state === "failed" ? [new Error("1 is not 2")] : [] }),
        }));
      },
    },
  } as unknown as TestModule;
}

const summary = (modules: Shape[], unhandled: unknown[] = []) =>
  line(tally(modules.map(module), unhandled));

test("tests are counted over all files, skipped ones only when there are some", () => {
  expect(summary([{ tests: ["passed", "failed"] }, { tests: ["passed"] }])).toBe(
    "2 passed, 1 failed",
  );
  expect(summary([{ tests: ["passed", "skipped"] }])).toBe("1 passed, 0 failed, 1 skipped");
});

test.each<[string, Shape[], unknown[]]>([
  ["a file that cannot be imported", [{ importErrors: 1 }], []],
  ["a hook that throws", [{ hookErrors: 1 }], []],
  ["an error that nobody caught", [{}], [new Error("loose")]],
  ["a test that never ended", [{ tests: ["pending"] }], []],
])("%s is a failure", (_what, modules, unhandled) => {
  expect(summary(modules, unhandled)).toBe("0 passed, 1 failed");
});

test("each failure has a name, and the first line of its error", () => {
  const tests = ["passed", "failed", "skipped", "pending"] as const;
  const broken = module({ tests: [...tests], importErrors: 1, hookErrors: 1 });
  expect(failures([broken], [new Error("loose\nand long")])).toEqual([
    "an error that no test caught: loose",
    "a.test.ts: broken",
    "a.test.ts > a suite: broken",
    "a.test.ts > a suite > failed: 1 is not 2",
    "a.test.ts > a suite > pending: did not end",
  ]);
});

test("the files with the most CPU time are listed first, and quick files are not listed", () => {
  const took = (relativeModuleId: string, duration: number, cpuMs: number) =>
    ({
      relativeModuleId,
      diagnostic: () => ({ collectDuration: 100, duration }),
      meta: () => ({ cpuMs }),
    }) as unknown as TestModule;
  const files = [took("a.test.ts", 4000, 4000), took("b.test.ts", 69_900, 2000)];
  expect(mostExpensive(costs([...files, took("c.test.ts", 5900, 61_250)]))).toEqual([
    "   6.0 s, CPU   61.3 s  c.test.ts",
    "  70.0 s, CPU    2.0 s  b.test.ts",
  ]);
  const many = Array.from({ length: 9 }, () => took("d.test.ts", 0, 5000));
  expect(mostExpensive(costs(many))).toHaveLength(5);
});
