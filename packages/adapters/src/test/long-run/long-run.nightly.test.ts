/** An application that runs for many retention periods reaches a steady state. See `application.mjs`. */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const PROGRAM = fileURLToPath(new URL("./application.mjs", import.meta.url));
/** A logout is kept for a fixed hour, so the steady state begins in the second hour. */
const MIDDLE_HOUR = 2;
const LAST_HOUR = 4;
const RETENTION_MINUTES = 10;

/** The noise that each measure may have, as a factor and an amount. */
const TOLERANCES = {
  // The simulator keeps a host and a transcript for each of four replaced instances (allow 16 KiB each),
  // and the number of live rows varies (64 KiB). A leak of 330 bytes for each request exceeds the sum.
  heapBytes: [1, 131_072],
  // Buffers hold the simulated files and the rows of maps, so they vary like the files.
  bufferBytes: [1.3, 131_072],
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
  hours: readonly number[],
  minutes = RETENTION_MINUTES,
): Promise<Usage[]> {
  const args = ["--expose-gc", PROGRAM, level, requests, minutes, ...hours].map(String);
  const { stdout } = await promisify(execFile)(process.execPath, args);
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

it.for(["database", "disks"])(
  "usage is flat over time, and at most linear in the traffic: %s",
  async (level, { annotate }) => {
    const [quiet] = await run(level, 20, [MIDDLE_HOUR]);
    const [middle, end] = await run(level, 200, [MIDDLE_HOUR, LAST_HOUR]);
    await annotate(JSON.stringify({ quiet, middle, end }));
    expect(exceeded(end!, middle!)).toEqual([]);
    expect(exceeded(middle!, quiet!, 10)).toEqual([]);
  },
);

it("the comparison detects an application in which nothing expires", async ({ annotate }) => {
  const [middle, end] = await run("database", 100, [1, 2], 600);
  await annotate(JSON.stringify({ middle, end }));
  expect(exceeded(end!, middle!)).toEqual(
    expect.arrayContaining(["heapBytes", "bufferBytes", "fileBytes", "mapRows", "databaseRows"]),
  );
});
