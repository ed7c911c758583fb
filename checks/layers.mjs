/**
 * The import check: which folder may import which, in every package.
 *
 * A file imports from its own folder and from the layers below it. Folders of one layer do not import each other.
 * Imports form no circle, and every file is reachable from an entry. Run it: `node checks/layers.mjs`.
 * @module
 */
import { join, posix } from "node:path";
import { cycles } from "./cycles.mjs";
import { reportFindings, runsAs } from "./report.mjs";
import { folderOf, importsOf, isTest, librarySources, readTree, root } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */
/** @typedef {import("./cycles.mjs").Edges} Edges */

/**
 * @typedef {object} Plan The rules of one package.
 * @property {string} sources
 * @property {readonly (readonly string[])[]} layers Folders, from the bottom up. A file beside the folders is its own.
 * @property {RegExp} entries Files that are loaded from outside of the package, or by other folders.
 * @property {RegExp} node Folders that may import Node's own modules.
 * @property {boolean} dependencies Whether other packages may be imported; knip checks that they are declared.
 * @property {{ folder: string, imports: RegExp }} [light] A folder whose files load nothing but these files and packages; all
 *   else they import as types, or by `import()` when they need it.
 * @property {boolean} [part] A folder of a package. The package's own plan judges what these files import from outside of it.
 */

/**
 *     entry                                  one file for each subpath that a program may import
 *     conformance                            suites that implementations of our contracts must pass
 *     sim  node                              sim never meets node: one world per program
 *     runtime
 *     recording
 *     composition  replication  agreement
 *     membership messaging overlay ...       siblings meet only through contracts in kernel
 *     codec  multicast
 *     kernel
 * @type {Plan}
 */
export const library = {
  sources: librarySources,
  layers: [
    ["kernel"],
    ["codec", "multicast"],
    [
      "membership",
      "discovery",
      "directory",
      "pubsub",
      "messaging",
      "requests",
      "channels",
      "overlay",
      "broadcast",
      "state",
      "aggregation",
      "crdt",
      "anti-entropy",
      "detection",
      "serf",
      "diagnosis",
      "ownership",
    ],
    ["composition", "replication", "agreement"],
    ["recording"],
    ["runtime"],
    ["sim", "node"],
    ["conformance"],
    ["entry"],
  ],
  entries: /^(?:entry\/(?:loading\/)?[^/]+|[^/]+\/index)\.ts$/u,
  node: /^node$/u,
  dependencies: false,
  // Programs that open no socket do not wait for Node's sockets: node/builtins.ts loads them later.
  light: { folder: "node", imports: /^(?!node:(?!module$|path$))/u },
};

/**
 *     index.ts
 *     campaign                               random faults, and the fewest that make a cluster or a program fail
 *     programs                               ordinary programs in virtual time
 *     scenario                               stories written as text or code
 *     carried                                topics, maps, state, aggregates and detectors of simulated nodes
 *     checkers                               what must hold while a cluster runs
 *     cluster                                nodes that are members of one cluster
 *     secrets                                keys and labels, and a cipher for virtual time
 *     world                                  hosts, and what happens to them
 *     network  crowd                         UDP and TCP between hosts; crowd: a million small nodes
 *     time                                   the order of events
 * @type {Plan}
 */
export const simulator = {
  sources: `${librarySources}/sim`,
  layers: [
    ["time"],
    ["network", "crowd"],
    ["world"],
    ["secrets"],
    ["cluster"],
    ["checkers"],
    ["carried"],
    ["scenario"],
    ["programs"],
    ["campaign"],
    ["index.ts"],
  ],
  entries: /^index\.ts$/u,
  node: /^$/u,
  dependencies: false,
  part: true,
};

/**
 * What the commands of both packages share, and the bundler puts into both.
 * @type {Plan}
 */
const terminal = {
  sources: "packages/terminal/src",
  layers: [
    ["encoding.ts"],
    [
      "terminal.ts",
      "printable.ts",
      "lines.ts",
      "lab-commands.ts",
      "display-width.ts",
      "wrapping.ts",
    ],
    ["tables.ts", "program.ts", "file-text.ts"],
    ["command-tree.ts"],
  ],
  entries: /./u,
  node: /./u,
  dependencies: true,
};

/**
 *     index.ts                               what the agent loads for hearsay sim, papers, experiment, replay
 *     commands                               their options and help
 *     sim  measure  worlds  papers  replay   what they do
 *     crowds                                 scenarios of one protocol among many nodes; the playground runs them too
 *     experiments                            one folder a protocol
 *     workers  figures                       threads; numbers, tables and plots
 * @type {Plan}
 */
const lab = {
  sources: "packages/lab/src",
  layers: [
    ["workers", "figures"],
    ["experiments"],
    ["crowds"],
    ["sim", "measure", "worlds", "papers", "replay"],
    ["commands"],
    ["index.ts"],
  ],
  // The others are what threads and the playground load.
  entries: /^(?:index|crowds\/index|sim\/(?:seed|trial)-work|experiments\/experiments)\.ts$/u,
  node: /./u,
  dependencies: true,
};

/**
 *     bin.ts  cli.ts                         the process; which command is asked for
 *     commands                               one file a command: its options, its help, and what it prints
 *     demo  doctor  completion               what the larger commands do
 *     agent  client  decode                  the running agent; its HTTP API from outside; packets in hex
 *     output                                 members, events and results as text
 *     answers                                what the HTTP API answers, recognised by its clients
 *     page                                   the dashboard's files, served beside the API
 *     http                                   the HTTP API: routes, schemas, server
 *     configuration                          options, where they come from, what they may be
 *     secrets                                keys and tokens, and the files that hold them
 *     files                                  small files that people write: their text, and JSON with comments
 * @type {Plan}
 */
export const agent = {
  sources: "packages/agent/src",
  layers: [
    ["package-folder.ts"],
    ["files"],
    ["secrets"],
    ["configuration"],
    ["http", "serf"],
    ["answers", "page"],
    ["output"],
    ["agent", "client", "decode", "handler"],
    ["demo", "doctor", "completion"],
    ["commands"],
    ["cli.ts"],
    ["bin.ts"],
  ],
  // Guard and reaper are processes of their own, and programs import the handler.
  entries: /^(?:bin|client\/guard|demo\/reaper|handler\/handler)\.ts$/u,
  node: /./u,
  dependencies: true,
  // The help declares all commands, and is to be there at once.
  light: {
    folder: "commands",
    imports:
      /^(?:commands\/.*|configuration\/(?:agent-)?options\.ts|files\/exact-numbers\.ts|node:.*|@hearsay\/terminal(?:\/(?:lab-commands|lines|printable|program))?)$/u,
  },
};

/**
 *     entry                                  one file for each subpath that a program may import
 *     socket.io  moleculer  rate-limit …      one folder for each kind of framework
 *     node                                   the node of a program, or one of the adapter's own
 * @type {Plan}
 */
const adapters = {
  sources: "packages/adapters/src",
  layers: [
    ["node"],
    [
      "effect-cluster",
      "moleculer",
      "socket.io",
      "rate-limit",
      "channels",
      "stores",
      "sessions",
      "graphql",
      "hocuspocus",
      "node-cron",
      "next",
    ],
    ["entry"],
  ],
  // The compiler finds declarations of a framework by itself.
  entries: /^entry\/[^/]+\.ts$|\.d\.ts$/u,
  node: /./u,
  dependencies: true,
};

/** @type {readonly Plan[]} */
const plans = [library, simulator, terminal, lab, agent, adapters];

/**
 * @param {Tree} tree
 * @param {Plan} plan
 * @returns {Finding[]}
 */
export function checkLayers(tree, plan) {
  /** @type {Edges} */
  const edges = new Map();
  /** @type {Finding[]} */
  const findings = [];
  const heights = new Map(
    plan.layers.flatMap((folders, height) => folders.map((folder) => [folder, height])),
  );
  for (const [file, text] of tree) {
    if (isTest(file)) continue;
    if (!heights.has(folderOf(file))) {
      findings.push({
        file,
        line: 1,
        rule: "unknown-folder",
        message: `"${folderOf(file)}" is in no layer; move the file or give the folder its layer in checks/layers.mjs`,
      });
      continue;
    }
    /** @type {{ to: string, line: number }[]} */
    const targets = [];
    edges.set(file, targets);
    for (const { specifier, line, isEager } of importsOf(file, text)) {
      const to = specifier.startsWith(".") ? posix.join(posix.dirname(file), specifier) : null;
      if (plan.part && to?.startsWith("../")) continue;
      if (to !== null && tree.has(to)) targets.push({ to, line });
      const broken =
        to === null ? judgePackage(file, specifier, plan) : judge(file, to, tree, heights);
      if (broken) findings.push({ file, line, ...broken });
      const { light } = plan;
      if (isEager && light?.folder === folderOf(file) && !light.imports.test(to ?? specifier)) {
        const message = `loads ${to ?? specifier} with the file; import it where it is used, by import()`;
        findings.push({ file, line, rule: "eager", message });
      }
    }
  }
  return [...findings, ...cycles(edges), ...deadFiles(edges, plan)];
}

/** @typedef {{ rule: string, message: string } | null} Verdict */

/**
 * An import of a package, or of a module of Node's.
 * @param {string} file
 * @param {string} specifier
 * @param {Plan} plan
 * @returns {Verdict}
 */
function judgePackage(file, specifier, { node, dependencies }) {
  if (!specifier.startsWith("node:")) {
    if (specifier.includes("/test/")) {
      return { rule: "test-import", message: `imports test support ${specifier}; only tests may` };
    }
    if (dependencies) return null;
    return {
      rule: "package",
      message: `imports the package "${specifier}"; the library has no dependencies (Node's own modules are spelled node:...)`,
    };
  }
  if (node.test(folderOf(file))) return null;
  return {
    rule: "node-builtin",
    message: `imports "${specifier}"; only node/ may. Take what is needed as a port and let node/ supply it`,
  };
}

/**
 * An import of a file of the same package.
 * @param {string} file
 * @param {string} to
 * @param {Tree} tree
 * @param {ReadonlyMap<string, number>} heights
 * @returns {Verdict}
 */
function judge(file, to, tree, heights) {
  if (!tree.has(to)) return { rule: "unresolved", message: `imports ${to}, which does not exist` };
  if (isTest(to)) {
    return { rule: "test-import", message: `imports test support ${to}; only tests may` };
  }
  const [folder, other] = [folderOf(file), folderOf(to)];
  if (other === folder) return null;
  const here = heights.get(folder) ?? 0;
  const there = heights.get(other);
  // A file in an unknown folder is reported once, as itself.
  if (there === undefined || there < here) return null;
  if (there === here) {
    return {
      rule: "sibling",
      message: `${folder} imports ${to}, of the same layer; put what both need into a layer below`,
    };
  }
  return {
    rule: "layer",
    message: `${folder} imports ${to}, of a layer above; turn the dependency round or put what both need below`,
  };
}

/**
 * @param {Edges} edges
 * @param {Plan} plan
 * @returns {Finding[]}
 */
function deadFiles(edges, { entries }) {
  const alive = new Set([...edges.keys()].filter((file) => entries.test(file)));
  for (const file of alive) for (const { to } of edges.get(file) ?? []) alive.add(to);
  return [...edges.keys()]
    .filter((file) => !alive.has(file))
    .map((file) => ({
      file,
      line: 1,
      rule: "dead-file",
      message: "no entry leads here; export it, use it or remove it",
    }));
}

if (runsAs(import.meta.url)) {
  let files = 0;
  /** @type {Finding[]} */
  const findings = [];
  for (const plan of plans) {
    const tree = readTree(join(root, plan.sources));
    files += tree.size;
    for (const finding of checkLayers(tree, plan)) {
      findings.push({ ...finding, file: `${plan.sources}/${finding.file}` });
    }
  }
  reportFindings("layers", files, findings);
}
