/**
 * The code that all campaign scripts share: it parses ranges of seeds, prints a summary and sets
 * the exit code.
 * @module
 */

/**
 * @param {string[]} ranges Seeds, or ranges such as `1..200`.
 * @param {(seed: number) => Promise<string[]>} runSeed Returns the names of the checkers that
 * failed.
 */
export async function runSeeds(ranges, runSeed) {
  const seeds = ranges.flatMap((range) => {
    const [, first, last = first] = /^(\d+)(?:\.\.(\d+))?$/u.exec(range) ?? [];
    const length = Number(last) - Number(first) + 1;
    if (!(length > 0)) throw new Error(`"${range}" is neither a seed nor a range such as 1..200`);
    return Array.from({ length }, (_, i) => Number(first) + i);
  });
  if (seeds.length === 0) throw new Error("give seeds, or a range such as 1..200");

  let failed = 0;
  const byChecker = new Map();
  for (const seed of seeds) {
    const checkers = await runSeed(seed);
    if (checkers.length > 0) failed++;
    for (const checker of checkers) byChecker.set(checker, (byChecker.get(checker) ?? 0) + 1);
  }
  for (const [checker, count] of byChecker) console.log(`${checker}: ${count} failed`);
  console.log(`${seeds.length - failed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
}
