/**
 * Takes simulated gossip nodes with default options, a topic and a map through a start, the loss of
 * a third of their hosts, and a partition. It prints the resources that a node uses in each phase,
 * and exits with 1 if a check fails.
 *
 *     npm run build
 *     node bench/scale/gossip.mjs [--nodes 1000] [--seed 1] [--every 5] [--seconds 30]
 *         [--limits low] [--plant loss,repeat,…]
 *
 * `--every` is the number of seconds between two rounds of work. `--seconds` is the length of the
 * steady phase and of the loss, and half that of the partition. `--limits low` shortens the logs of
 * topics, so that the partition loses messages. `--plant` injects faults that the checks must detect.
 * @see docs/results/thousand.md#gossip-nodes for the phases and the checks
 * @module
 */
import { spawnSync } from "node:child_process";
import { option } from "../harness/children.mjs";
import { printMachine, table, variantAsked } from "../harness/measure.mjs";
import { GossipTrial } from "./gossip-trial.mjs";
import { VirtualStage } from "./stages.mjs";

const FAULTS = ["loss", "repeat", "write", "call", "report", "seeds"];
const MIN_NODES = 10;
/** All nodes share one heap. Flags of this process override these. */
const HEAP_FLAGS = ["--expose-gc", "--max-old-space-size=9000", "--min-semi-space-size=64"];
const LOW_LIMITS = { repair: { maxCount: 4 } };

const args = process.argv.slice(2);
const size = Number(option(args, "nodes", 1000));
const seed = Number(option(args, "seed", 1));
const roundMs = 1000 * Number(option(args, "every", 5));
const workMs = 1000 * Number(option(args, "seconds", 30));
const limits = option(args, "limits");
const faults = option(args, "plant")?.split(",") ?? [];

if (variantAsked() === undefined) lead();
else await runTrial();

function lead() {
  const isValid =
    args.length === 0 &&
    [size, seed].every(Number.isSafeInteger) &&
    size >= MIN_NODES &&
    roundMs > 0 &&
    workMs > 0 &&
    (limits ?? "low") === "low" &&
    faults.every((fault) => FAULTS.includes(fault));
  if (!isValid) {
    console.error(
      `expected --nodes with at least ${MIN_NODES}, --seed, --every or --seconds with seconds, --limits low, or --plant with some of ${FAULTS}; got ${process.argv.slice(2).join(" ")}`,
    );
    process.exit(2);
  }
  printMachine();
  const all = [...HEAP_FLAGS, ...process.execArgv, ...process.argv.slice(1), "--variant", "trial"];
  process.exitCode = spawnSync(process.execPath, all, { stdio: "inherit" }).status ?? 1;
}

async function runTrial() {
  const stage = new VirtualStage(seed, { latencyMs: [5, 15] });
  const options = limits === "low" ? LOW_LIMITS : {};
  const trial = new GossipTrial(stage, { size, roundMs, workMs, options, faults: new Set(faults) });
  const { rows, counts, violations } = await stage.run(() => trial.run());
  console.log(`Per node, of ${size} at the start:\n`);
  table(
    ["phase", ...Object.keys(rows[0].cells)],
    rows.map(({ phase, cells }) => [phase, ...Object.values(cells)]),
  );
  console.log(JSON.stringify({ ...counts, ...rows.at(-1).soFar }));
  for (const line of violations) console.log(`FAILED  ${line}`);
  process.stdout.write("", () => process.exit(violations.length > 0 ? 1 : 0));
}
