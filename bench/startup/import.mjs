/**
 * Measures how much `import "hearsay"` adds to the startup time of Node.js, and how much starting a
 * node adds.
 *
 *     npm run build && node bench/startup/import.mjs [rounds=21]
 *
 * Each start is a separate process. Empty programs alternate with programs that load the library,
 * so that other work on the machine affects both equally. The package is copied into a
 * `node_modules` folder, as npm installs it, because Node.js treats a linked package differently.
 * Each process measures its own CPU time, up to the end of its program.
 * @module
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { digits, median, printMachine, spread, table } from "../harness/measure.mjs";

const LIBRARY = fileURLToPath(new URL("../../packages/hearsay/", import.meta.url));
const TELL_CPU =
  "const { user, system } = process.cpuUsage(); console.log((user + system) / 1000);";

/** The first program of each pair is empty. */
const pairs = {
  "import, in a module": ["empty.mjs", "import.mjs"],
  "require, in a script": ["empty.cjs", "require.cjs"],
  "import, start and stop a node": ["empty.mjs", "start.mjs"],
};
const programs = {
  "empty.mjs": "",
  "import.mjs": 'import "hearsay";',
  "start.mjs": `import { createNode } from "hearsay";
    const node = createNode({ name: "a", bind: "127.0.0.1:0" });
    await node.start();
    await node.stop();`,
  "empty.cjs": "",
  "require.cjs": 'require("hearsay");',
};

const rounds = Number(process.argv[2] ?? 21);
const folder = mkdtempSync(join(tmpdir(), "hearsay-import-"));
try {
  printMachine();
  const installed = join(folder, "node_modules", "hearsay");
  mkdirSync(installed, { recursive: true });
  for (const part of ["package.json", "dist"]) {
    cpSync(join(LIBRARY, part), join(installed, part), { recursive: true });
  }
  for (const [file, text] of Object.entries(programs)) {
    writeFileSync(join(folder, file), `${text}\n${TELL_CPU}\n`);
  }
  const starts = Object.fromEntries(Object.keys(programs).map((file) => [file, []]));
  for (let round = 0; round <= rounds; round++) {
    for (const [file, taken] of Object.entries(starts)) {
      const start = startOnce(file);
      // Discard the first round, which reads the files from the disk.
      if (round > 0) taken.push(start);
    }
  }
  for (const what of ["wall", "cpu"]) {
    const times = (file) => starts[file].map((start) => start[what]);
    const rows = Object.entries(pairs).map(([name, [empty, loaded]]) => {
      const [before, after] = [empty, loaded].map((file) => median(times(file)).median);
      const cost = digits((after - before) / before);
      return [name, spread(times(empty)), spread(times(loaded)), cost];
    });
    table([`${what} time, ms`, "empty", "with hearsay", "cost / empty"], rows);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}

function startOnce(file) {
  const begun = performance.now();
  const { status, stdout, stderr } = spawnSync(process.execPath, [file], {
    cwd: folder,
    // With this variable set, an empty start takes three times as long, so the ratio would look
    // better than it is.
    env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined },
    encoding: "utf8",
  });
  const wall = performance.now() - begun;
  if (status !== 0 || stderr !== "") throw new Error(`${file} fails:\n${stderr}`);
  return { wall, cpu: Number(stdout) };
}
