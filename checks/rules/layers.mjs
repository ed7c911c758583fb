/**
 * Checks, in every package, which folder may import from which.
 *
 * A file may import from its own folder and from the layers below it. Folders of the same layer
 * must not import each other. Every file must be reachable from an entry point. Usage:
 * `node checks/rules/layers.mjs`.
 *
 * oxlint rejects import cycles, and imports of packages, test support and the simulator
 * (.oxlintrc.json). It cannot check layers, because it matches only the text of an import:
 * `../requests/` is a protocol in one place, and an API in another.
 * @module
 */
import { join, posix } from "node:path";
import { reportFindings } from "../gate/report.mjs";
import { importsOf, isTest, readTree, root } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */
/** @typedef {Map<string, string[]>} Edges The files that each file imports. */

/**
 * @typedef {object} Plan The import rules of one package.
 * @property {string} sources
 * @property {readonly (readonly string[])[]} layers The folders of each layer, from the bottom up.
 * A file that is listed by name counts as a folder of its own.
 * @property {RegExp} entries Matches the files that are loaded from outside the package, or by
 * other folders.
 * @property {RegExp} [impure] Matches the files that may use clocks, promises or I/O. All other
 * files are pure, and must not import these files.
 * @property {{ folder: string, imports: RegExp }} [light] A folder whose files may statically
 * import only the files and packages that `imports` matches. They must import everything else as a
 * type, or on demand with `import()`.
 */

/** The files and folders of the agreement protocol, from the bottom up. */
const AGREEMENT = `
  replicated-state.ts quorums.ts recent-entries.ts timing.ts instance-list.ts seed-list.ts fates.ts lost-majority.ts limits.ts block-list.ts wire.ts
  relayed-witnesses.ts claim-table.ts cluster-state.ts events.ts leader-state.ts ring-state.ts
  consensus recovery grants arbiter group
  bundler.ts ring-inputs.ts agreement.ts index.ts`
  .trim()
  .split(/\s+/u);

/**
 * The parts of the library, and the layers within each part, from the bottom up.
 * @see ARCHITECTURE.md#parts-of-the-library
 * @type {Record<string, string[][]>}
 */
const PARTS = {
  core: [["kernel"], ["codec", "multicast"], ["composition"], ["recording"]],
  runtime: [
    ["noop.ts"],
    ["host", "encoding"],
    ["calls", "schemas", "options"],
    ["events"],
    ["discovery"],
    ["driver", "platform"],
    ["subsystem"],
  ],
  gossip: [
    [
      "swim",
      "detection",
      "exits/protocol",
      "bootstrap/protocol",
      "serf/protocol",
      "overlay",
      "broadcast",
      "messaging",
      "anti-entropy",
      "spanning-tree",
      "crdt",
      "scuttlebutt/protocol",
      "aggregation/protocol",
      "topic/protocol",
    ],
    ["random-links", "peer-sampling", "peer-finder", "ordering", "repair", "maps/protocol"],
    [
      "hyparview",
      "plumtree",
      "rumor-mongering",
      "flood",
      "direct-mail",
      "reliable-broadcast",
      "map-relay",
      "aggregate-relay",
    ],
    ["bootstrap/api", "exits/api", "serf/api", "topic/api", "scuttlebutt/api", "aggregation/api"],
    ["maps/api"],
    ["node/api"],
    ["node/platform"],
  ],
  cluster: [
    ["directory", "ownership", "topics/protocol", "requests/protocol", "channels/protocol"],
    ["diagnosis/api", "requests/api", "maps/platform"],
    ["channels/api", "maps/api"],
    ["topics/api", "presence/api"],
  ],
  coordination: [
    ...AGREEMENT.map((name) => [`agreement/protocol/${name}`]),
    ["updates/protocol", "database/protocol"],
    ["agreement/api"],
    ["rings/api"],
    ["locks/api", "updates/api"],
    ["database/api", "arbiters/platform"],
    ["database/platform"],
  ],
  node: [
    ["events", "options"],
    ["machine"],
    ["running"],
    ["subsystems"],
    ["lifecycle"],
    ["methods"],
    ["node.ts"],
    ["simulated-nodes.ts"],
    ["platform"],
  ],
};

/** @type {Plan} */
export const library = {
  sources: "packages/hearsay/src",
  layers: [
    ...Object.entries(PARTS).flatMap(([part, layers]) =>
      layers.map((layer) => layer.map((name) => `${part}/${name}`)),
    ),
    ["entry"],
  ],
  entries:
    /^(?:entry\/[^/]+|(?:core|gossip|cluster|coordination)\/[^/]+(?:\/protocol)?\/index)\.ts$/u,
  impure: /^(?:runtime|node|entry)\/|\/(?:api|platform)\//u,
};

/**
 * The layers of the simulator, from the top down:
 *
 *     conformance      test suites that implementations of our interfaces must pass
 *     index.ts
 *     campaign         random faults, and the smallest set that makes a cluster or program fail
 *     deployments      (same layer as campaign) what supervisors do to a program's processes
 *     programs         ordinary programs in virtual time
 *     timeline         the faults, messages and events of a run, in order
 *     scenario         scenarios written as text or as code
 *     hosted           topics, maps, state, aggregates and detectors of simulated nodes
 *     checkers         invariants that must hold while a cluster runs
 *     cluster          nodes that are members of one cluster
 *     secrets          keys and labels, and a cipher for virtual time
 *     topology         (same layer as secrets) one protocol on a fixed topology
 *     world            hosts, and the events that affect them
 *     network          UDP and TCP between hosts
 *     crowd            (same layer as network) a million lightweight nodes
 *     time             the order of events
 *     research         (same layer as time) protocols that only the lab runs
 * @type {Plan}
 */
export const simulator = {
  sources: "packages/simulator/src",
  layers: [
    ["time", "research", "option-tables.ts"],
    ["network", "crowd"],
    ["world"],
    ["secrets", "topology"],
    ["cluster"],
    ["checkers"],
    ["hosted"],
    ["scenario"],
    ["timeline"],
    ["programs"],
    ["campaign", "deployments"],
    ["index.ts"],
    ["conformance"],
  ],
  entries: /^(?:conformance\/|research\/[^/]+\/)?index\.ts$/u,
};

/**
 * The code that the commands of the agent and the lab share. The bundler includes it in both
 * packages.
 * @type {Plan}
 */
const terminal = {
  sources: "packages/terminal/src",
  layers: [
    ["lazy-pattern.ts", "shortened.ts"],
    ["terminal.ts", "printable.ts", "lab-commands.ts", "display-width.ts", "wrapping.ts"],
    ["redaction.ts", "file-text.ts"],
    ["tables.ts", "program.ts", "lines.ts"],
    ["command-tree.ts"],
  ],
  entries: /./u,
};

/**
 * The layers of the lab, from the top down:
 *
 *     index.ts                what the agent loads for hearsay sim, papers, experiment and replay
 *     commands                the options and help of those commands
 *     sim  measure  worlds    the implementations of the commands
 *       papers  replay
 *     crowds                  scenarios of one protocol on many nodes, also run by the playground
 *     experiments             one folder for each protocol
 *     workers                 worker threads
 *     figures                 (same layer as workers) numbers, tables and plots
 *     files                   (same layer as workers) input files
 * @type {Plan}
 */
const lab = {
  sources: "packages/lab/src",
  layers: [
    ["workers", "figures", "files"],
    ["experiments"],
    ["crowds"],
    ["sim", "measure", "worlds", "papers", "replay"],
    ["commands"],
    ["index.ts"],
  ],
  // The entries other than index.ts are loaded by worker threads and by the playground.
  entries: /^(?:index|crowds\/index|sim\/(?:seed|trial)-work|experiments\/experiments)\.ts$/u,
};

/**
 * The layers of the agent, from the top down:
 *
 *     bin.ts  cli.ts             the process, and the selection of the command
 *     commands                   one file for each command, with its options, help and output
 *     demo  doctor  completion   the implementations of the larger commands
 *     agent  client  decode      the running agent; the client of its HTTP API; a packet decoder
 *     output                     members, events and results formatted as text
 *     page                       the dashboard's files, which are served alongside the API
 *     http                       the HTTP API: server, routes and dashboard, combined by api.ts
 *     answers                    the schemas of the API's responses, shared by routes and clients
 *     configuration              options, their sources and their allowed values
 *     secrets                    keys and tokens, and the files that hold them
 *     files                      small hand-written files: their text, and JSON with comments
 * @type {Plan}
 */
export const agent = {
  sources: "packages/agent/src",
  layers: [
    ["leaving.ts", "package-folder.ts", "timeouts.ts", "turns.ts"],
    ["files"],
    ["secrets"],
    ["configuration"],
    ["answers"],
    ["http/server", "serf"],
    ["http/routes"],
    ["http/dashboard"],
    ["http/openapi.ts"],
    ["http/api.ts"],
    ["page"],
    ["output"],
    ["agent", "client", "decode", "handler"],
    ["demo", "doctor", "completion"],
    ["commands"],
    ["cli.ts"],
    ["bin.ts"],
  ],
  // The guard, the killer and the reaper run as separate processes, and programs import the
  // handler.
  entries: /^(?:bin|client\/(?:guard|killer)|demo\/reaper|handler\/handler)\.ts$/u,
  // The help loads the declarations of all commands, and must appear without delay.
  light: {
    folder: "commands",
    imports:
      /^(?:commands\/.*|configuration\/(?:agent-)?options\.ts|files\/exact-numbers\.ts|node:.*|@hearsay\/terminal(?:\/(?:lab-commands|lines|printable|program))?)$/u,
  },
};

/**
 * The layers of the adapters, from the top down:
 *
 *     entry                                one file for each subpath that a program may import
 *     socket.io  moleculer  rate-limit …   one folder for each kind of framework
 *     node                                 the program's node, or a node that the adapter creates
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
  // `.d.ts` files count as entries, because the compiler finds a framework's declarations without
  // an import.
  entries: /^entry\/[^/]+\.ts$|\.d\.ts$/u,
};

/** @type {readonly Plan[]} */
const plans = [library, simulator, terminal, lab, agent, adapters];

/**
 * @param {Tree} tree
 * @param {Plan} plan
 * @returns {Finding[]}
 */
export function checkLayers(tree, { layers, entries, impure, light }) {
  const heights = new Map(layers.flatMap((names, height) => names.map((name) => [name, height])));
  /** @type {(path: string) => string} */
  const folderOf = (path) =>
    [...heights.keys()].find((name) => `${path}/`.startsWith(`${name}/`)) ?? posix.dirname(path);
  const files = [...tree].filter(([file]) => !isTest(file));
  const imports = files.flatMap(([file, text]) =>
    importsOf(file, text).map(({ specifier, line, isEager, isCall }) => {
      const isFile = specifier.startsWith(".");
      const to = isFile ? posix.join(posix.dirname(file), specifier) : specifier;
      return { file, to, line, isEager, isCall };
    }),
  );
  /** @type {Edges} */
  const edges = new Map(files.map(([file]) => [file, []]));
  for (const { file, to } of imports) edges.get(file)?.push(to);

  /** @type {Finding[]} */
  const findings = [];
  const alive = reachable(
    edges,
    [...edges.keys()].filter((file) => entries.test(file)),
  );
  for (const [file] of files) {
    if (!heights.has(folderOf(file))) {
      const message = `"${folderOf(file)}" is in no layer; move the file or give the folder its layer in checks/rules/layers.mjs`;
      findings.push({ file, line: 1, rule: "unknown-folder", message });
    } else if (!alive.has(file)) {
      const message = "no entry leads here; export it, use it or remove it";
      findings.push({ file, line: 1, rule: "dead-file", message });
    }
  }
  for (const { file, to, line, isEager, isCall } of imports) {
    /** @type {(rule: string, message: string) => void} */
    const found = (rule, message) => findings.push({ file, line, rule, message });
    if (isEager && light?.folder === folderOf(file) && !light.imports.test(to)) {
      found("eager", `loads ${to} with the file; import it where it is used, by import()`);
    }
    if (!edges.has(to)) continue;
    // oxlint does not follow `import()`.
    if (isCall && reachable(edges, [to]).has(file)) {
      found("cycle", `imports ${to}, which leads back; move what both need into a file of its own`);
    }
    if (impure?.test(to) && !impure.test(file)) {
      found("purity", `imports ${to}; a protocol takes time and randomness as arguments`);
    }
    if (folderOf(to) === folderOf(file)) continue;
    const rise =
      (heights.get(folderOf(to)) ?? -Infinity) - (heights.get(folderOf(file)) ?? Infinity);
    if (rise === 0) found("sibling", `imports ${to}, of the same layer; put what both need below`);
    if (rise > 0) found("layer", `imports ${to}, of a layer above; put what both need below`);
  }
  return findings;
}

/**
 * Returns the given files, and all files that they import directly or indirectly.
 * @param {Edges} edges
 * @param {readonly string[]} files
 */
function reachable(edges, files) {
  const found = new Set(files);
  for (const file of found) for (const to of edges.get(file) ?? []) found.add(to);
  return found;
}

/** @param {Tree} tree */
function partSizes(tree) {
  const sources = [...tree].filter(([file]) => !isTest(file));
  const sizes = [...Object.keys(PARTS), "entry"].map((part) => {
    const own = sources.filter(([file]) => file.startsWith(`${part}/`));
    return `${part} ${own.reduce((sum, [, text]) => sum + text.split("\n").length - 1, 0)}`;
  });
  return sizes.join(", ");
}

if (import.meta.main) {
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
  process.stdout.write(
    `lines of the library: ${partSizes(readTree(join(root, library.sources)))}\n`,
  );
  reportFindings("layers", files, findings);
}
