import { fileURLToPath } from "node:url";
import { configDefaults, defineConfig } from "vitest/config";
import type { TestProjectInlineConfiguration } from "vitest/config";
import { isNightly, PATIENCE_MS, sized } from "./scripts/gate.mjs";

const packages = fileURLToPath(new URL("./packages/", import.meta.url)).replaceAll("\\", "/");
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

/**
 * Node.js imports the library and the simulator itself. Vitest's module runner reads each imported
 * name through a getter, which slows simulations down. Coverage needs that runner's source maps.
 */
const native = process.argv.includes("--coverage")
  ? {}
  : {
      execArgv: [
        "--enable-source-maps",
        `--import=${new URL("./scripts/register-sources.mjs", import.meta.url).href}`,
      ],
      setupFiles: ["./scripts/record-calls.mjs"],
      server: {
        deps: { external: [/\/packages\/(?:hearsay|simulator)\/src\/.+(?<!\.test)\.ts$/] },
      },
    };

/** In `packages/` and `checks/`. The rule for what is slow is in CONTRIBUTING.md. */
const SLOW = "**/*.slow.test.ts";

const NIGHTLY = "**/*.nightly.test.ts";

const NOT_SOURCES = [...configDefaults.exclude, "**/dist/**"];
const exclude = [...NOT_SOURCES, NIGHTLY];

/** A bound for tests that hang, not for slow ones: a busy machine must not fail a test. */
const bound = { testTimeout: 300_000, hookTimeout: 300_000 };

const quick: TestProjectInlineConfiguration[] = [
  {
    extends: true,
    resolve: { alias: sources },
    test: {
      ...bound,
      ...native,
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

/** Folders of the adapters whose slow tests all run in virtual time. */
const SIMULATED = "test|node-cron|rate-limit|sessions";

/** Slow tests in `packages/` with real sockets and processes. */
const PROCESSES = ["agent/src", `adapters/src/!(${SIMULATED})`, "hearsay/src/**/platform"].map(
  (folder) => {
    return `packages/${folder}/${SLOW}`;
  },
);

/** They keep the processor busy, and wait in real time for a browser or another process. */
const BUSY = [
  ...["browser", "playground", "queue"].map((name) => `interop/${name}.test.ts`),
  "packages/lab/src/**/*.process.slow.test.ts",
];

/** They count the traffic of every simulated network in their process, so each gets a process of its own. */
const METERED = ["maps/map-scale", "topics/subscribers"].map((name) => {
  return `packages/simulator/src/programs/${name}.slow.test.ts`;
});

/** CI runs them at a low priority, so they must not wait for anything in real time. */
const computing = {
  testTimeout: sized(900_000, 1_800_000),
  hookTimeout: 900_000,
  sequence: { groupOrder: 1 },
};

/**
 * They wait most of the time, each for a cluster with ports or a network of its own. With more
 * workers, they saturate two cores, and the clusters' timeouts expire.
 */
const waiting = { ...bound, maxWorkers: sized(3, 2), sequence: { groupOrder: 3 } };

/**
 * Groups run one after the other, and all after the quick tests, which are group 0. Projects
 * without an alias run the built packages that users run.
 */
const slow: TestProjectInlineConfiguration[] = [
  {
    extends: true,
    resolve: { alias: sources },
    test: {
      ...computing,
      ...native,
      name: "slow",
      include: [`packages/*/src/${SLOW}`, `checks/${SLOW}`],
      exclude: [...exclude, ...PROCESSES, ...METERED, ...BUSY],
    },
  },
  { extends: true, test: { ...computing, name: "fuzz", include: ["fuzz/**/*.test.ts"], exclude } },
  {
    extends: true,
    test: { ...computing, ...native, name: "metered", include: METERED, isolate: true },
  },
  {
    extends: true,
    test: {
      ...bound,
      name: "interop-busy",
      include: BUSY,
      exclude,
      isolate: true,
      sequence: { groupOrder: 2 },
    },
  },
  {
    extends: true,
    test: {
      ...waiting,
      name: "interop",
      isolate: true,
      include: ["interop/**/*.test.ts"],
      exclude: [...exclude, ...BUSY],
    },
  },
  {
    extends: true,
    resolve: { alias: sources },
    test: { ...waiting, ...native, name: "processes", include: PROCESSES, exclude },
  },
];

const nightly: TestProjectInlineConfiguration = {
  extends: true,
  test: {
    ...computing,
    name: "nightly",
    include: [NIGHTLY],
    exclude: NOT_SOURCES,
    fileParallelism: false,
    isolate: true,
    sequence: { groupOrder: 4 },
  },
};

if (isNightly) slow.push(nightly);

export default defineConfig(({ mode }) => ({
  test: {
    reporters: ["default", "./scripts/summary-reporter.mjs"],
    setupFiles: ["./scripts/test-setup.mjs"],
    expect: { poll: { timeout: PATIENCE_MS } },
    // Each process loads the modules once, for all test files that it runs. That halves the CPU time.
    isolate: false,
    maxWorkers: "100%",
    // With this variable, Node needs three times as long to start, and tests start many processes.
    env: { NODE_EXTRA_CA_CERTS: "" },
    // For `npm run coverage`.
    coverage: {
      provider: "v8",
      include: ["packages/{hearsay,simulator}/src/**/*.ts"],
      exclude: ["**/test/**"],
      reporter: ["json", "html", "text-summary"],
      reportOnFailure: true,
    },
    projects: [...(mode === "slow" ? [] : quick), ...(mode === "quick" ? [] : slow)],
  },
}));
