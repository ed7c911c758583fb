/**
 * Measurement helpers for the benchmarks: one process per variant, interleaved rounds, and medians
 * with their range.
 *
 * Other work on the machine slows down whichever variant is running at that moment, so the variants
 * are measured alternately. Every measurement runs in its own process, so that no variant warms up
 * or spoils the type feedback and inlining of another variant. A figure is the median of the
 * rounds, shown with the lowest and the highest value. Ratios within one run are meaningful, but
 * absolute times from different days are not comparable.
 * @module
 */
import { execFileSync } from "node:child_process";
import { cpus, loadavg } from "node:os";

/**
 * These flags make the young generation so large that it does not fill up while the garbage of
 * calls is being counted.
 */
const HEAP_FLAGS = ["--expose-gc", "--min-semi-space-size=128", "--max-semi-space-size=128"];
const COUNTED_BYTES = 50 << 20;
const BATCH_MS = 60;
const BATCHES = 5;

/**
 * Runs `node file --variant NAME` once per round for each variant. Returns a map from each variant
 * to the JSON values that its processes printed.
 */
export function interleave(file, variants, rounds) {
  const figures = new Map(variants.map((variant) => [variant, []]));
  for (let round = 0; round < rounds; round++) {
    for (const variant of variants) {
      const args = [...HEAP_FLAGS, file, "--variant", variant];
      const output = execFileSync(process.execPath, args, { encoding: "utf8" });
      figures.get(variant).push(JSON.parse(output));
    }
  }
  return figures;
}

/**
 * Returns the variant that this process must measure, or `undefined` if `interleave` did not start
 * this process.
 */
export function variantAsked() {
  const at = process.argv.indexOf("--variant");
  return at < 0 ? undefined : process.argv[at + 1];
}

/**
 * Measures the nanoseconds and the bytes of garbage per operation. `call(i)` performs `perRun`
 * operations. The time is the CPU time of the process, so that waiting for a busy core does not
 * count. It is taken from the fastest of a few batches, because within one process a slower batch
 * is caused by other work on the machine or by a garbage collection.
 */
export function perCall(call, perRun = 1) {
  let calls = 0;
  for (const end = performance.now() + 300; performance.now() < end;) {
    for (let i = 0; i < 100; i++) call(calls++);
  }
  const batch = Math.max(100, Math.round((calls / 300) * BATCH_MS));
  let best = Infinity;
  for (let round = 0; round < BATCHES; round++) {
    const start = process.cpuUsage();
    for (let i = 0; i < batch; i++) call(calls++);
    const { user, system } = process.cpuUsage(start);
    best = Math.min(best, (user + system) / batch);
  }
  return { ns: (best * 1e3) / perRun, bytes: garbage(() => call(calls++)) / perRun };
}

/**
 * Measures the bytes that one call allocates on and off the heap (typed arrays above 64 bytes are
 * off the heap). The result is the median of several attempts, because a garbage collection during
 * an attempt hides the earlier allocations. V8 counts heap usage in whole pages, so each attempt
 * makes many calls: the less a call allocates, the more calls are made.
 */
function garbage(call) {
  const about = garbageOf(call, 2000);
  const calls = Math.min(300_000, Math.ceil(COUNTED_BYTES / Math.max(about, 1)));
  const tries = Array.from({ length: 5 }, () => garbageOf(call, calls));
  return Math.max(0, Math.round(median(tries).median));
}

function garbageOf(call, calls) {
  globalThis.gc();
  const before = process.memoryUsage();
  for (let i = 0; i < calls; i++) call();
  const after = process.memoryUsage();
  const heap = after.heapUsed - before.heapUsed;
  return (heap + after.arrayBuffers - before.arrayBuffers) / calls;
}

export function median(numbers) {
  const sorted = numbers.toSorted((a, b) => a - b);
  return { median: sorted[sorted.length >> 1], low: sorted[0], high: sorted.at(-1) };
}

/** Formats numbers as `median (lowest..highest)`, each with three significant digits. */
export function spread(numbers) {
  const { median: middle, low, high } = median(numbers);
  return low === high ? digits(middle) : `${digits(middle)} (${digits(low)}..${digits(high)})`;
}

export function digits(number) {
  if (number === 0) return "0";
  const places = Math.max(0, 2 - Math.floor(Math.log10(Math.abs(number))));
  return number.toLocaleString("en", {
    minimumFractionDigits: Math.min(places, 2),
    maximumFractionDigits: Math.min(places, 2),
  });
}

/** Returns the `q`-th quantile, by the nearest-rank method. */
export function quantile(numbers, q) {
  const sorted = numbers.toSorted((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(q * sorted.length) - 1)];
}

/** Prints rows as a Markdown table. */
export function table(head, rows) {
  const widths = head.map((title, i) =>
    Math.max(3, title.length, ...rows.map((row) => row[i].length)),
  );
  const line = (cells) => `| ${cells.map((cell, i) => cell.padEnd(widths[i])).join(" | ")} |`;
  console.log(line(head));
  console.log(line(widths.map((width) => "-".repeat(width))));
  for (const row of rows) console.log(line(row));
  console.log();
}

/** Prints the time, the version of Node.js, the CPU and the load average. */
export function printMachine() {
  const [cpu] = cpus();
  const load = loadavg()[0].toFixed(1);
  console.log(
    `${new Date().toISOString().slice(0, 16)}Z, Node ${process.versions.node}, ${cpus().length} cores ` +
      `(${cpu.model}), load average ${load}\n`,
  );
}
