/**
 * Takes an application with default options through a start, a deployment, a partition and the loss
 * of hosts. It prints the resources that a node uses in each phase, and exits with 1 if a check
 * fails.
 *
 *     npm run build
 *     node bench/scale/scale.mjs [busy|quiet] [--virtual 10,100] [--sockets 200] [--seed 1]
 *         [--phases steady,join,crash,deployment,partition,loss] [--replaced 50] [--workers 10]
 *         [--every 5] [--rest 90] [--limits low] [--plant loss,repeat,…]
 *
 * Each size runs in its own processes, and begins with the start phase. `--replaced` and
 * `--workers` also accept `all`. `--limits low` lowers the limits of queues and of lost members, so
 * that 30 nodes exceed them. `--plant` injects faults that the checks must detect.
 * @see docs/results/hundreds.md for the profile `busy`, and for the phases and the checks
 * @see docs/results/thousand.md for the profile `quiet`
 * @module
 */
import { execFileSync } from "node:child_process";
import { option } from "../harness/children.mjs";
import { printMachine, table, variantAsked } from "../harness/measure.mjs";
import { remoteSite, Site } from "./site.mjs";
import { SocketStage, VirtualStage } from "./stages.mjs";
import { Trial } from "./trial.mjs";

const FAULTS = "loss,repeat,write,job,runner,death,tags,state,aggregate,requests,members".split(
  ",",
);
const PHASES = ["steady", "join", "crash", "deployment", "partition", "loss"];
const MIN_NODES = 10;
/** The nodes on real sockets per process. With links to 200 members, they need 10,000 descriptors. */
const SITE_NODES = 50;
/** Many nodes share one heap. Flags of this process override these. */
const HEAP_FLAGS = ["--expose-gc", "--max-old-space-size=4096", "--min-semi-space-size=64"];
const LOW_LIMITS = {
  membership: { maxLost: 4 },
  composition: { queue: { maxMessages: 8, maxBytes: 65_536 } },
};

/** `settleMs` follows the start and the healing. What takes longer than `timeoutMs` has failed. */
const PROFILES = {
  busy: (size) => ({
    isBusy: true,
    size,
    phases: "steady,deployment,partition",
    replaced: 50,
    workers: 10,
    jobs: 50,
    waves: 10,
    wavePauseMs: 2000,
    steadyMs: 15_000,
    cutMs: 30_000,
    settleMs: 10_000,
    timeoutMs: 120_000,
  }),
  quiet: (size) => ({
    isBusy: false,
    size,
    phases: PHASES.join(),
    replaced: Math.max(5, Math.round(size / 10)),
    workers: 5,
    jobs: 1,
    waves: 5,
    wavePauseMs: 0,
    // One interval of the membership state exchange.
    steadyMs: 30_000 * Math.max(1, Math.ceil(Math.log2(size) - 5) + 1),
    cutMs: 60_000,
    settleMs: 0,
    timeoutMs: 180_000,
    network: { latencyMs: [5, 15] },
  }),
};

const args = process.argv.slice(2);
const profile = Object.hasOwn(PROFILES, args[0]) ? args.shift() : "busy";
const listOf = (name) => option(args, name, undefined)?.split(",").filter(Boolean);
const [virtual, sockets, phases, faults = []] = ["virtual", "sockets", "phases", "plant"].map(
  listOf,
);
const [replaced, workers, limits] = ["replaced", "workers", "limits"].map((name) =>
  option(args, name),
);
const seed = Number(option(args, "seed", 1));
const roundMs = 1000 * Number(option(args, "every", 5));
// The links and the extra state exchanges of the start phase persist for up to 90 s.
const restMs = 1000 * Number(option(args, "rest", 90));

if (variantAsked() === undefined) lead();
else await runVariant(variantAsked());

async function runVariant(variant) {
  const usual = PROFILES[profile](Number.parseInt(variant));
  const plan = { ...usual, faults, roundMs, restMs, options: limits === "low" ? LOW_LIMITS : {} };
  Object.assign(plan, { replaced: replaced ?? usual.replaced, workers: workers ?? usual.workers });
  const isVirtual = variant.endsWith("virtual");
  const stage = isVirtual ? new VirtualStage(seed, plan.network) : new SocketStage();
  // Even a small run on sockets is spread over processes, as a large run is.
  const length = Math.max(2, Math.ceil(plan.size / SITE_NODES));
  const sites = isVirtual
    ? [new Site(stage, plan)]
    : Array.from({ length }, () => remoteSite(plan));
  const trial = new Trial(stage, sites, plan);
  const outcome = await stage.run(() => trial.run(phases ?? usual.phases.split(",")));
  process.stdout.write(JSON.stringify(outcome), () => process.exit(0));
}

function lead() {
  const sizes =
    virtual || sockets
      ? { virtual, sockets }
      : profile === "busy"
        ? { virtual: [10, 100, 500], sockets: [200] }
        : { virtual: [1100] };
  const variants = Object.entries(sizes).flatMap(([stage, list = []]) =>
    list.map((size) => `${size} ${stage}`),
  );
  const isValid =
    args.length === 0 &&
    variants.length > 0 &&
    variants.every((variant) => /^\d+ /u.test(variant) && Number.parseInt(variant) >= MIN_NODES) &&
    [replaced, workers].every((count = "all") => /^(all|[1-9]\d*)$/u.test(count)) &&
    (phases ?? []).every((phase) => PHASES.includes(phase)) &&
    faults.every((fault) => FAULTS.includes(fault)) &&
    (limits ?? "low") === "low" &&
    roundMs > 0 &&
    restMs >= 0;
  if (!isValid) {
    console.error(
      `expected busy or quiet, --virtual or --sockets with sizes of at least ${MIN_NODES}, --replaced or --workers with a number or all, --every or --rest with seconds, --seed, --limits low, --phases with some of ${PHASES}, or --plant with some of ${FAULTS}; got ${process.argv.slice(2).join(" ")}`,
    );
    process.exit(2);
  }
  printMachine();
  const outcomes = variants.map((variant) => {
    const all = [
      ...HEAP_FLAGS,
      ...process.execArgv,
      ...process.argv.slice(1),
      "--variant",
      variant,
    ];
    const output = execFileSync(process.execPath, all, { stdio: ["ignore", "pipe", "inherit"] });
    return Object.assign(JSON.parse(output), { variant });
  });
  printCosts("Per node, for the work:", "work", outcomes);
  printCosts("Per node, what lists members:", "members", outcomes);
  printCosts("Per node, in total:", "total", outcomes);
  table(
    ["nodes", ...Object.keys(outcomes[0].counts), "violations"],
    outcomes.map(({ variant, counts, violations }) => {
      return [variant, ...Object.values(counts).map(String), `${violations.length || "none"}`];
    }),
  );
  for (const { variant, rows, violations } of outcomes) {
    console.log(`${variant}: ${JSON.stringify(rows.at(-1).soFar)}`);
    for (const line of violations) console.log(`FAILED  ${variant}: ${line}`);
    if (violations.length > 0) process.exitCode = 1;
  }
}

function printCosts(title, part, outcomes) {
  const [{ rows: first }] = outcomes;
  const rows = first.flatMap(({ phase }, i) => {
    return outcomes.map((one) => [phase, one.variant, ...Object.values(one.rows[i][part])]);
  });
  console.log(`${title}\n`);
  table(["phase", "nodes", ...Object.keys(first[0][part])], rows);
}
