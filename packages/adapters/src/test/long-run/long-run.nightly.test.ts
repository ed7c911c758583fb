/** An application that runs for many retention periods reaches a steady state. See `application.mjs`. */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const PROGRAM = fileURLToPath(new URL("./application.mjs", import.meta.url));
/** A logout is kept for a fixed hour, so the steady state begins in the second hour. */
const HOURS = 4;
const RETENTION_MINUTES = 10;

/** The noise that each measure may have, as a factor and an amount. */
const TOLERANCES = {
  // Coarse: the heap of the whole process rises by up to 1 MB in these two hours.
  heapBytes: [1, 1_500_000],
  files: [1, 0],
  // Logs are compacted at different moments.
  fileBytes: [1.3, 131_072],
  mapRows: [1.1, 10],
  databaseRows: [1.1, 10],
  // Every hour has the same number of calls.
  cpuMs: [1.5, 0],
} as const;

type Measure = keyof typeof TOLERANCES;
type Usage = Record<Measure, number>;

async function run(
  level: string,
  requests: number,
  hours = HOURS,
  minutes = RETENTION_MINUTES,
): Promise<Usage[]> {
  const words = ["--expose-gc", PROGRAM, level, requests, hours, minutes].map(String);
  const { stdout } = await promisify(execFile)(process.execPath, words);
  return stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Usage);
}

function exceeded(usage: Usage, base: Usage, times = 1): Measure[] {
  return (Object.keys(TOLERANCES) as Measure[]).filter((measure) => {
    const [factor, amount] = TOLERANCES[measure];
    return !(usage[measure] <= times * factor * base[measure] + amount);
  });
}

/** Compares the end of a run with its middle. */
function growing(hours: readonly Usage[]): Measure[] {
  return exceeded(hours.at(-1)!, hours[hours.length / 2 - 1]!);
}

it.each(["database", "disks"])(
  "usage is flat over time, and at most linear in the traffic: %s",
  async (level) => {
    const [quiet, busy] = [await run(level, 20), await run(level, 200)];
    const figures = JSON.stringify({ quiet, busy });
    expect(growing(quiet), figures).toEqual([]);
    expect(growing(busy), figures).toEqual([]);
    expect(exceeded(busy.at(-1)!, quiet.at(-1)!, 10), figures).toEqual([]);
  },
);

it("the comparison detects an application in which nothing expires", async () => {
  expect(growing(await run("database", 400, 2, 600))).toEqual(
    expect.arrayContaining(["heapBytes", "fileBytes", "mapRows", "databaseRows"]),
  );
});
