import { expect, test } from "vitest";
import { reportCsv } from "./experiment-csv.ts";
import { experiment } from "./experiment.ts";

test("CSV quotes strings where needed, has plain numbers, and leaves missing values empty", () => {
  const measures = { share: "", count: "" };
  const cells = [
    { swept: { name: 'a,"b"', latencyMs: [1, 5] }, values: { share: [1e-7], count: [1, 3, 5] } },
    { swept: { name: "c" }, values: { share: [], count: [1_234_567] } },
  ];
  const csv = reportCsv({
    protocol: "toy",
    experiment: experiment({}, { name: "toy", description: "", measures, run: () => ({}) }),
    seed: 1,
    cells: cells.map(({ swept, values }) => ({ swept, values, parameters: {}, runs: 1 })),
  });
  expect(csv.split("\n")).toEqual([
    "name,latencyMs,runs,share,share_sd,count,count_sd",
    '"a,""b""",1..5,1,0.0000001,,3,2',
    "c,,1,,,1234567,",
  ]);
});
