import { fileURLToPath } from "node:url";
import { configDefaults, defineConfig, mergeConfig } from "vitest/config";
import type { TestProjectInlineConfiguration } from "vitest/config";
import { NIGHT_ONLY } from "./checks/gate/night-only.mjs";
import { isNightly, PATIENCE_MS, sized } from "./scripts/gate.mjs";
import { networkPool } from "./scripts/network-pool.mjs";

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

const hasCoverage = process.argv.includes("--coverage");

/**
 * Node.js imports the builds, the library and the simulator itself. Vitest's module runner would
 * transform them first, and read each imported name through a getter. Coverage needs that runner's
 * source maps.
 */
const external = hasCoverage
  ? []
  : [
      /\/packages\/[^/]+\/(?:build|dist)\//,
      /\/packages\/(?:hearsay|simulator)\/src\/.+(?<!\.test)\.ts$/,
    ];

const hooks = new URL("./scripts/register-sources.mjs", import.meta.url).href;
const compiling = hasCoverage ? {} : { execArgv: ["--enable-source-maps", `--import=${hooks}`] };

/** In `packages/` and `checks/`. The rule for what is slow is in CONTRIBUTING.md. */
const SLOW = "**/*.slow.test.ts";

const NIGHTLY = "**/*.nightly.test.ts";

const NOT_SOURCES = [...configDefaults.exclude, "**/dist/**"];
const exclude = [...NOT_SOURCES, NIGHTLY, ...(process.env["GATE_OMITS"] ? NIGHT_ONLY : [])];

/** Quick tests that use real sockets, or wait in real time for a process. */
const SOCKETS = [
  "packages/hearsay/src/**/platform/**/*",
  "packages/agent/src/cli",
  "packages/agent/src/{agent,client,commands,http,serf}/**/*",
  "packages/adapters/src/{effect-cluster,moleculer,node-cron,rate-limit,socket.io}/*",
  "packages/lab/src/{replay/replay,worlds/worlds}",
  "checks/gate/{gate,leftover-processes,own-network}",
  "checks/packages/{examples,guides}",
].map((name) => `${name}.test.ts`);

/** Folders of the adapters whose slow tests all run in virtual time. */
const SIMULATED = "test|graphql|node-cron|rate-limit|sessions";

/** Slow tests outside `interop/` with real sockets, processes or timers. */
const PROCESSES = [
  // The alerts are tested on simulated clusters, which would take the processor from real ones.
  "packages/agent/src/**/!(failure-alerts)",
  `packages/adapters/src/!(${SIMULATED})/**/*`,
  "packages/hearsay/src/**/platform/**/*",
  "packages/hearsay/src/runtime/host/*",
  "checks/packages/catalogue",
  "checks/packages/partitioned-store",
  "checks/promises/{nodes,snapshots}",
].map((name) => `${name}.slow.test.ts`);

/** They keep the processor busy, and wait in real time for a browser or another process. */
const BUSY = [
  ...["browser", "playground", "queue"].map((name) => `interop/${name}.test.ts`),
  "packages/lab/src/**/*.process.slow.test.ts",
  "packages/lab/src/sim/sim-commands.slow.test.ts",
];

/** They count the traffic of every simulated network in their process, so each gets a process of its own. */
const METERED = ["maps/simulated/map-scale", "topics/simulated/subscribers"].map((name) => {
  return `packages/hearsay/src/cluster/${name}.slow.test.ts`;
});

/** The only quick check that imports the sources, which the workers of `library` have loaded anyway. */
const CALL_OPTIONS = "checks/rules/call-options.test.ts";
const FUZZ_SEEDS = "fuzz/src/seeds.test.ts";
const DRIVERS = "interop/postgres-drivers.test.ts";

type Settings = NonNullable<TestProjectInlineConfiguration["test"]>;

/** A bound for tests that hang, not for slow ones: a busy machine must not fail a test. */
const bound = { testTimeout: 300_000, hookTimeout: 300_000 };
const longBound = { testTimeout: sized(900_000, 1_800_000), hookTimeout: 900_000 };

/**
 * Tests that compute use all cores. Groups run one after the other, and no group has both tests
 * that compute and tests in real time.
 */
function computing(groupOrder: number): Settings {
  return { ...bound, setupFiles: ["./scripts/no-sockets.mjs"], sequence: { groupOrder } };
}

/**
 * Tests in real time wait most of the time, each worker in a process with a network of its own. With
 * more workers, they saturate two cores, and the clusters' timeouts expire.
 */
function realTime(groupOrder: number, maxWorkers = sized(3, 2)): Settings {
  return { ...bound, pool: networkPool, maxWorkers, sequence: { groupOrder } };
}

/** A project that tests the built packages that users run. */
function onBuild(name: string, settings: Settings): TestProjectInlineConfiguration {
  return { extends: true, test: { name, exclude, ...settings } };
}

function onSources(name: string, settings: Settings): TestProjectInlineConfiguration {
  return mergeConfig(onBuild(name, settings), { resolve: { alias: sources }, test: compiling });
}

const quick = [
  onSources("library", {
    ...computing(0),
    include: ["packages/*/src/**/*.test.ts", CALL_OPTIONS],
    exclude: [...exclude, SLOW, ...SOCKETS],
  }),
  onBuild("checks", {
    ...computing(0),
    include: ["checks/**/*.test.ts", FUZZ_SEEDS],
    exclude: [...exclude, SLOW, ...SOCKETS, CALL_OPTIONS],
  }),
  onSources("sockets", { ...realTime(1), include: SOCKETS, exclude: [...exclude, SLOW] }),
];

/** Each of these files uses about a quarter of a core. */
const interop = { ...realTime(4, sized(4, 2)), isolate: true };

const slow = [
  onSources("slow", {
    ...computing(2),
    ...longBound,
    include: [`packages/*/src/${SLOW}`, `checks/${SLOW}`],
    exclude: [...exclude, ...PROCESSES, ...METERED, ...BUSY],
  }),
  onBuild("fuzz", {
    ...computing(2),
    ...longBound,
    include: ["fuzz/**/*.test.ts"],
    exclude: [...exclude, FUZZ_SEEDS],
  }),
  onSources("metered", { ...computing(2), ...longBound, include: METERED, isolate: true }),
  onSources("processes", { ...realTime(3), include: PROCESSES }),
  onBuild("interop", {
    ...interop,
    include: ["interop/**/*.test.ts"],
    exclude: [...exclude, ...BUSY, DRIVERS],
  }),
  onBuild("drivers", {
    ...interop,
    include: [DRIVERS],
    globalSetup: "./interop/test/install-drivers.mjs",
  }),
  onBuild("interop-busy", { ...realTime(5, 1), include: BUSY, isolate: true }),
];

if (isNightly) {
  slow.push(
    onBuild("nightly", {
      ...realTime(6, 1),
      ...longBound,
      include: [NIGHTLY],
      isolate: true,
      exclude: NOT_SOURCES,
    }),
  );
}

export default defineConfig(({ mode }) => ({
  test: {
    reporters: ["default", "./scripts/summary-reporter.mjs"],
    setupFiles: ["./scripts/test-setup.mjs"],
    expect: { poll: { timeout: PATIENCE_MS } },
    // Each process loads the modules once, for all test files that it runs. That halves the CPU time.
    isolate: false,
    maxWorkers: "100%",
    server: { deps: { external } },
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
