import { expect, test } from "vitest";
import { runCommand } from "../index.ts";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { doRuns, EXPERIMENTS } from "../experiments/experiments.ts";

async function hearsay(...args: string[]): Promise<{ status: number; out: string; err: string }> {
  const terminal = new MemoryTerminal();
  const status = await runCommand(args, terminal);
  return { status, out: terminal.stdout.text, err: terminal.stderr.text };
}

test("hearsay papers says of each value what the paper has, what is ours, and whether that is right", async () => {
  const { status, out } = await hearsay("papers", "lifeguard", "L1");
  expect(status).toBe(0);
  expect(out).toMatch(/c = 0, s +63\.22 +63\.21 +63\.22 ± 0\.01 +pass/u);
  expect(out).toMatch(/8 passed, 0 failed\n$/u);
});

test("hearsay papers --json has the same for programs", async () => {
  const { status, out } = await hearsay("papers", "lifeguard", "L1", "--json");
  expect(status).toBe(0);
  const { paper, cases } = JSON.parse(out) as {
    paper: string;
    cases: { id: string; values: { ours: number; passed: boolean }[] }[];
  };
  expect(paper).toBe("lifeguard");
  expect(cases[0]?.id).toBe("L1");
  expect(cases[0]?.values[1]).toMatchObject({ ours: 63_210, expected: 63_210, passed: true });
});

test("hearsay experiment runs with any parameters, and the same seed gives the same values", async () => {
  const args = [
    "experiment",
    "swim",
    "--n",
    "8",
    "--runs",
    "2",
    "--crashes",
    "1",
    "--set",
    "suspicionMult=2",
    "--json",
  ];
  const [first, second] = [await hearsay(...args), await hearsay(...args)];
  expect(first.status).toBe(0);
  expect(first.out).toBe(second.out);
  const { parameters, values } = JSON.parse(first.out) as {
    parameters: { n: number; membership: object };
    values: { fullMs: number[] };
  };
  expect(parameters).toMatchObject({ n: 8, membership: { suspicionMult: 2 } });
  expect(values.fullMs).toHaveLength(2);
});

const SMALL_SWIM = [
  "experiment",
  "swim",
  "--n",
  "8",
  "--crashes",
  "1",
  "--runs",
  "1",
  "--workers",
  "1",
];

test("--config and --set take lists, and each combination runs with its own options", async () => {
  const lists = ["--config", "swim,lifeguard", "--set", "suspicion=true,false"];
  const { status, out } = await hearsay(
    ...SMALL_SWIM,
    ...lists,
    "--set",
    "indirectChecks=2",
    "--json",
  );
  expect(status).toBe(0);
  const { cells } = JSON.parse(out) as { cells: object[] };
  expect(cells).toMatchObject(
    ["swim", "lifeguard"].flatMap((config) =>
      [true, false].map((suspicion) => ({
        swept: { config, suspicion },
        parameters: { membership: { suspicion, buddy: config === "lifeguard", indirectChecks: 2 } },
      })),
    ),
  );
});

test("--csv prints nothing but a row for each variant, with the values of --json", async () => {
  const args = [...SMALL_SWIM, "--set", "suspicionMult=2..3"];
  const [csv, json] = [await hearsay(...args, "--csv"), await hearsay(...args, "--json")];
  const { cells } = JSON.parse(json.out) as { cells: { values: { fullMs: [number] } }[] };
  const [head = [], ...rows] = csv.out
    .trimEnd()
    .split("\n")
    .map((line) => line.split(","));
  expect(head.slice(0, 2)).toEqual(["suspicionMult", "runs"]);
  expect(rows.map((row) => [row[0], Number(row[head.indexOf("fullMs")])])).toEqual(
    cells.map(({ values }, index) => [String(2 + index), expect.closeTo(values.fullMs[0], 5)]),
  );
});

test("hearsay experiment broadcast has all protocols in one table", async () => {
  const { out } = await hearsay(
    "experiment",
    "broadcast",
    "--n",
    "20",
    "--runs",
    "1",
    "--workers",
    "1",
  );
  const [, table = ""] = out.split("\n\n");
  expect(
    table
      .split("\n")
      .map((line) => line.split(" ")[0])
      .join(" "),
  ).toBe("MEAN push pull pushpull rumor flood plumtree mail mail+repair coordinated tree");
});

test.each([
  [["experiment", "swim", "--config", "swim,swam"], /--config: expected one of swim, .*"swam"/u],
  [["experiment", "swim", "--set", "suspicionMult=2,x"], /--set: .*suspicionMult/u],
  [["experiment", "swim", "--set", "buddy=true,nacks=true"], /one --set for each option/u],
  [["experiment", "swim", "--csv", "--json"], /choose one/u],
  [["experiment", "broadcast", "--protocol", "push,shove"], /--protocol: expected one of push/u],
  [["experiment", "broadcast", "--protocol", "flood", "--k", "2"], /--k affects none .*; omit it/u],
  [["experiment", "swam"], /PROTOCOL: expected one of swim, .*, got "swam"/u],
  [["experiment", "swim", "crush"], /crush/u],
  [["experiment", "swim", "--n", "1"], /--n: expected 2\.\.65536, got 1/u],
  [["experiment", "swim", "--n", "4.5"], /--n: expected a whole number of 0 or more, got "4\.5"/u],
  [["experiment", "swim", "--loss", "-1"], /--loss/u],
  [["experiment", "swim", "--loss", "110%"], /--loss: expected a fraction in 0\.\.1, got 1\.1/u],
  [
    ["experiment", "swim", "--latency-ms", "9..1"],
    /--latency-ms: expected the smaller value first/u,
  ],
  [["experiment", "swim", "--config", "swam"], /--config: expected one of swim, probe/u],
  [["experiment", "swim", "--set", "moon=1"], /moon/u],
  [["experiment", "swim", "--until", "later"], /--until: expected one of suspected, dead/u],
  [["experiment", "swim", "anomalies", "--troubled", "128"], /--troubled: expected less than n/u],
  [["experiment", "flood", "--n", "1"], /--n: expected 2 or more, got 1/u],
  [["experiment", "flood", "--n", "9..2"], /--n: expected the smaller value first/u],
  [["experiment", "flood", "--n", "2..60000"], /--n: expected fewer steps/u],
  [["experiment", "flood", "--kill-share", "150%"], /--kill-share: expected a fraction in 0\.\.1/u],
  [["experiment", "flood", "--senders", "one,none"], /--senders: expected one of one, any/u],
  [["experiment", "plumtree", "--active-size", "65"], /activeSize/u],
  [["experiment", "plumtree", "--announce-every-ms", "2000"], /announceEveryMs/u],
  [["papers", "swam"], /PAPER: expected one of swim, lifeguard, .*, got "swam"/u],
  [["papers", "swim", "S0"], /CASE: expected one of S1, /u],
  [["papers", "swim", "--seed", "x"], /--seed: expected a whole number/u],
])("%j is refused in one line", async (args, message) => {
  const { status, err } = await hearsay(...args);
  expect(status).toBe(2);
  expect(err).toMatch(message);
  expect(err.trim().split("\n")).toHaveLength(1);
});

test("a cluster that cannot form is a failure in one line, not a crash", async () => {
  const far = ["--n", "4", "--runs", "1", "--latency-ms", "600000"];
  const { status, err } = await hearsay("experiment", "swim", ...far);
  expect(status).toBe(1);
  expect(err).toBe("hearsay: 4 nodes have not found each other: 0 of 12 views\n");
});

test("hearsay experiment --help names the experiment that runs by default", async () => {
  const { out } = await hearsay("experiment", "--help");
  // A description can take several lines.
  const commands = out.replaceAll(/\n {8,}/gu, " ");
  for (const [protocol, experiments] of Object.entries(EXPERIMENTS)) {
    const [, name] = new RegExp(`^  ${protocol} .*\\(default: (.+)\\)$`, "mu").exec(commands) ?? [];
    expect(experiments.map((experiment) => experiment.name)).toContain(name);
    expect((await hearsay("experiment", "help", protocol)).out).toContain(`\n  ${name} `);
  }
});

test.each(EXPERIMENTS.swim)(
  "experiment $name measures what it says, finite and nothing else",
  async (experiment) => {
    const small = {
      n: 12,
      crashes: 1,
      seconds: 20,
      rounds: 60,
      joins: 1,
      news: 1,
      cutSeconds: 20,
      joinEverySeconds: 1,
    };
    const own = Object.entries(small).filter(([name]) => name in experiment.defaults);
    const run = {
      protocol: "swim",
      experiment: experiment.name,
      parameters: Object.fromEntries(own),
      seed: 3,
    };
    const [sample] = await doRuns([run]);
    expect(Object.keys(sample ?? {}).toSorted()).toEqual(
      Object.keys(experiment.measures).toSorted(),
    );
    for (const values of Object.values(sample ?? {})) {
      expect(values.length).toBeGreaterThan(0);
      expect(values.every((one) => Number.isFinite(one))).toBe(true);
    }
  },
);
