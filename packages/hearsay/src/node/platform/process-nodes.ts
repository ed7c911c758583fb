/**
 * Creates the nodes of this process, and keeps track of the default node, which adapters use. The
 * default node is the program's first node with discovery or a database. If there is none, it is
 * the shared node, which `sharedNode` creates. Only the shared node drains on a signal.
 * @module
 */
import { checkOptions, HearsayError } from "../../core/kernel/index.ts";
import { HearsayNode } from "../node.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
import type { NodeOptions } from "../options/node-options.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import type { SimulatedNodes } from "../simulated-nodes.ts";
import { choose } from "./auto/choose.ts";
import { withVariables } from "./auto/variables.ts";
import { withLoopbackSecret } from "../../runtime/platform/loopback-secret.ts";
import { withNetworkDefaults } from "../../runtime/platform/network-defaults.ts";
import { closeOnSignals } from "../../runtime/platform/automatic-shutdown.ts";
import { reloads } from "./development/reloads.ts";
import { noteCall, watchForStart } from "./forgotten-start.ts";
import { ifTaken } from "../../runtime/platform/if-taken.ts";
import { describeOptions } from "./option-description.ts";
import { nodePorts } from "./node-ports.ts";
import { stopAfterTestFile } from "./test-file-end.ts";
import { noteTestFile, warnOfEarlierTestFile } from "./test-file-node.ts";
import { refuseWeakSecret } from "../../runtime/platform/weak-secret.ts";
import { VARIABLES } from "../../runtime/platform/probes.ts";

/**
 * The default node is kept on the global object, because a program may load the library twice, and
 * a development server reloads it after each change.
 */
const DEFAULT_NODE = Symbol.for("hearsay.node");
/**
 * The key of a property on a node that `sharedNode` has created. The property is a function that
 * compares options, and not the options themselves, because they can contain secrets.
 */
const HAS_OPTIONS = Symbol.for("hearsay.has-options");
const SIMULATED = Symbol.for("hearsay.simulator");
const globals = globalThis as {
  [DEFAULT_NODE]?: HearsayNode | undefined;
  [SIMULATED]?: SimulatedNodes;
};

export function makeProcessNode<Metadata>(
  given: Partial<NodeOptions<Metadata>>,
): HearsayNode<Metadata> {
  if (typeof given !== "object" || given === null) return construct(given, nodePorts());
  const simulated = globals[SIMULATED]?.createNode(given as Partial<NodeOptions>);
  if (simulated !== undefined) return simulated as HearsayNode<Metadata>;
  const options = given as Partial<NodeOptions>;
  const create = (replaced?: HearsayNode): HearsayNode => {
    const node: HearsayNode = newNode(
      options,
      { ...nodePorts(), onCall: (method) => noteCall(node, method) },
      replaced,
    );
    watchForStart(node);
    stopAfterTestFile(node);
    return node;
  };
  return (reloads()?.node(options, create) ?? create()) as HearsayNode<Metadata>;
}

/**
 * If the new node cannot start, the rejection is left unhandled on purpose: it terminates the
 * process.
 */
export function sharedProcessNode(given: Partial<NodeOptions> | undefined): HearsayNode {
  if (given !== undefined) checkOptions(given);
  const simulated = globals[SIMULATED]?.sharedNode(given);
  if (simulated !== undefined) return simulated;
  warnOfEarlierTestFile(globals[DEFAULT_NODE]);
  const development = reloads();
  const start = (): HearsayNode => startSharedNode(given ?? {});
  const node = globals[DEFAULT_NODE] ?? development?.outside(start) ?? start();
  if (given !== undefined) checkSameOptions(node, given);
  noteCall(node, "sharedNode");
  development?.shared(node);
  return node;
}

/**
 * Throws if the options differ from those of the existing node, because they would silently have no
 * effect. The same options are accepted, because a call may run again after a hot reload or in a
 * second bundle.
 */
function checkSameOptions(node: HearsayNode, given: Partial<NodeOptions>): void {
  const hasOptions = Reflect.get(node, HAS_OPTIONS) as ((given: object) => boolean) | undefined;
  if (hasOptions?.(given) === true || Object.keys(given).length === 0) return;
  const message = `sharedNode(options): the default node ${node.name} already exists with other options. Pass the options before the first adapter, createNode() or sharedNode() call; to change them, restart the process`;
  throw new HearsayError("ERR_STATE", message);
}

function startSharedNode(given: Partial<NodeOptions>): HearsayNode {
  const defaults = {
    discovery: given.discovery ?? "auto",
    closeOnSignals: given.closeOnSignals ?? true,
  };
  const onSignal: Ports["onSignal"] = (managed, isByDefault) =>
    closeOnSignals(managed, isByDefault, true);
  const node = newNode({ ...given, ...defaults }, { ...nodePorts(), onSignal });
  const description = describeOptions(given);
  const value = (others: object): boolean => describeOptions(others) === description;
  Object.defineProperty(node, HAS_OPTIONS, { value });
  stopAfterTestFile(node);
  void node.start().catch((error: unknown) => {
    // `ERR_STATE` means that the program has closed the node meanwhile.
    if (!(error instanceof HearsayError) || error.code !== "ERR_STATE") throw error;
  });
  return node;
}

/**
 * @param replaced a node that is about to close. If it is the default node, the new node takes its
 * place.
 */
export function newNode(
  given: Partial<NodeOptions>,
  ports: Ports,
  replaced?: HearsayNode,
): HearsayNode {
  if (joinsOnlySeeds(given)) {
    const named = withVariables(given as NodeOptions<never>, VARIABLES) as NodeOptions;
    return construct(...withLoopbackSecret(withNetworkDefaults(named), ports));
  }
  const launch = { env: VARIABLES, script: process.argv[1], cwd: process.cwd() };
  const { options, choice, mayMove } = choose(given, launch);
  const transport: Ports["transport"] = (host, port, tcpOnly) => {
    const at = (chosen: number) => ports.transport(host, chosen, tcpOnly);
    return mayMove && port !== 0 ? ifTaken(at(port), () => at(0)) : at(port);
  };
  const complete = withNetworkDefaults(options);
  const node = construct(...withLoopbackSecret(complete, { ...ports, choice, transport }));
  warnOfEarlierTestFile(globals[DEFAULT_NODE]);
  if (globals[DEFAULT_NODE] === undefined || globals[DEFAULT_NODE] === replaced) makeDefault(node);
  return node;
}

/**
 * A `name` turns off automatic discovery, but not a database or a variable that lists the members.
 * The option `seeds` overrides those variables even if it is empty, as it is on a first seed.
 */
function joinsOnlySeeds({ name, discovery, database, seeds }: Partial<NodeOptions>): boolean {
  if (name === undefined || discovery !== undefined) return false;
  if (database !== undefined) return Boolean(seeds?.length);
  return seeds !== undefined || !(VARIABLES["HEARSAY_DISCOVERY"] || VARIABLES["HEARSAY_JOIN"]);
}

function construct<Metadata>(options: NodeOptions<Metadata>, ports: Ports): HearsayNode<Metadata> {
  const resolved = resolveNodeOptions(options);
  refuseWeakSecret(options.secret);
  return new HearsayNode(resolved, ports);
}

function makeDefault(node: HearsayNode): void {
  globals[DEFAULT_NODE] = node;
  noteTestFile(node);
  node.addLibraryHook("the default node", () => {
    if (globals[DEFAULT_NODE] === node) globals[DEFAULT_NODE] = undefined;
  });
}
