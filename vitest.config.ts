import { fileURLToPath } from "node:url";
import { configDefaults, defineConfig } from "vitest/config";
import type { TestProjectInlineConfiguration } from "vitest/config";
import { PATIENCE_MS } from "./scripts/gate.mjs";
import { plainExports } from "./scripts/plain-exports.mjs";

const packages = fileURLToPath(new URL("./packages/", import.meta.url));
const library = `${packages}hearsay/src/`;

/** The packages as sources, so that tests need no build and step through the code as written. */
const sources = [
  { find: /^hearsay$/, replacement: `${library}entry/index.ts` },
  { find: /^hearsay\/([a-z-]+)$/, replacement: `${library}entry/$1.ts` },
  { find: /^@hearsay\/terminal$/, replacement: `${packages}terminal/src/terminal.ts` },
  { find: /^@hearsay\/terminal\/(.+)$/, replacement: `${packages}terminal/src/$1.ts` },
  { find: /^@hearsay\/lab$/, replacement: `${packages}lab/src/index.ts` },
  { find: /^@hearsay\/lab\/crowds$/, replacement: `${packages}lab/src/crowds/index.ts` },
];

/** In `packages/` and `checks/`. The rule for what is slow is in CONTRIBUTING.md. */
const SLOW = "**/*.slow.test.ts";

const exclude = [...configDefaults.exclude, "**/dist/**"];

/** A bound for tests that hang, not for slow ones: a busy machine must not fail a test. */
const bound = { testTimeout: 180_000, hookTimeout: 180_000 };

const quick: TestProjectInlineConfiguration[] = [
  {
    extends: true,
    resolve: { alias: sources },
    test: {
      ...bound,
      name: "library",
      include: ["packages/*/src/**/*.test.ts"],
      exclude: [...exclude, SLOW],
    },
  },
  {
    extends: true,
    test: {
      ...bound,
      name: "checks",
      include: ["checks/**/*.test.ts"],
      exclude: [...exclude, SLOW],
    },
  },
];

/**
 * Tests in `interop/` that keep the processor busy, or measure times. On a busy machine real failure detectors suspect members that
 * are alive, so these files run one at a time, after all others.
 */
const BUSY = [
  "both-worlds",
  "browser",
  "dashboard",
  "demo-page",
  "doctor",
  "playground",
  "queue",
].map((name) => `interop/${name}.test.ts`);

/** Real sockets, and processes of other programs. No alias: they run the built packages that users run. */
const interop: TestProjectInlineConfiguration[] = [
  {
    extends: true,
    test: {
      ...bound,
      name: "interop",
      include: ["interop/**/*.test.ts"],
      exclude: [...exclude, ...BUSY],
      // They wait most of the time, each for a cluster with ports or a network of its own.
      maxWorkers: 4,
      isolate: true,
      sequence: { groupOrder: 3 },
    },
  },
  {
    extends: true,
    test: {
      ...bound,
      name: "interop-busy",
      include: BUSY,
      fileParallelism: false,
      isolate: true,
      sequence: { groupOrder: 4 },
    },
  },
];

/** Groups run one after the other, and all after the quick tests, which are group 0. */
const slow: TestProjectInlineConfiguration[] = [
  {
    extends: true,
    resolve: { alias: sources },
    test: {
      ...bound,
      name: "slow",
      include: [`packages/*/src/${SLOW}`, `checks/${SLOW}`],
      // More than there are cores in CI: a third of the time passes in tests that wait for processes of their own.
      maxWorkers: 3,
      sequence: { groupOrder: 1 },
    },
  },
  {
    // No alias: the fuzzer runs the built packages that users run, and measures coverage on plain files.
    extends: true,
    test: {
      ...bound,
      name: "fuzz",
      include: ["fuzz/**/*.test.ts"],
      sequence: { groupOrder: 2 },
    },
  },
  ...interop,
];

export default defineConfig(({ mode }) => ({
  plugins: [plainExports],
  test: {
    reporters: ["default", "./scripts/summary-reporter.mjs"],
    exclude,
    setupFiles: ["./scripts/test-setup.mjs"],
    expect: { poll: { timeout: PATIENCE_MS } },
    // Each process loads the modules once, for all test files that it runs. That halves the CPU time.
    isolate: false,
    maxWorkers: "100%",
    // With this variable, Node needs three times as long to start, and tests start many processes.
    env: { NODE_EXTRA_CA_CERTS: "" },
    projects: [...(mode === "slow" ? [] : quick), ...(mode === "quick" ? [] : slow)],
  },
}));
