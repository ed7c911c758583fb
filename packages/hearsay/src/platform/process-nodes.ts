/**
 * Makes the nodes of this process, and keeps the one that its adapters share.
 * @module
 */
import { HearsayError } from "../core/kernel/index.ts";
import type { HearsayNode, NodeOptions, Ports, SimulatedNodes } from "../api/index.ts";
import { choose } from "./auto/choose.ts";
import { withNetworkDefaults } from "./auto/network-defaults.ts";
import { ifTaken } from "./if-taken.ts";
import { nodePorts } from "./ports.ts";
import { warnOfWeakSecret } from "./weak-secret.ts";

/** The entry of the package decides when the protocols are loaded. @internal */
export type Construct = <Metadata>(
  options: NodeOptions<Metadata>,
  ports: Ports,
) => HearsayNode<Metadata>;

/** A program may load the library twice, and a development server loads it anew after each change. */
const SHARED = Symbol.for("hearsay.node");
const SIMULATED = Symbol.for("hearsay.simulator");
const globals = globalThis as { [SHARED]?: HearsayNode | undefined; [SIMULATED]?: SimulatedNodes };
/**
 * How long a program may take to start the node that it shares, before it is warned. Longer than a
 * usual start.
 */
const START_MS = 5000;
const expected = new WeakSet<HearsayNode>();

/** @internal */
export function makeProcessNode<Metadata>(
  given: Partial<NodeOptions<Metadata>>,
  construct: Construct,
): HearsayNode<Metadata> {
  const ports = nodePorts();
  const named = given as NodeOptions<Metadata>;
  if (typeof given !== "object" || given === null) return construct(named, ports);
  const simulated = globals[SIMULATED]?.createNode(given as Partial<NodeOptions>);
  if (simulated !== undefined) return simulated as HearsayNode<Metadata>;
  const discoversByDatabase = given.database !== undefined && !given.seeds?.length;
  if (given.name !== undefined && given.discovery === undefined && !discoversByDatabase) {
    const node = construct(withNetworkDefaults(named), ports);
    warnOfWeakSecret(named);
    return node;
  }
  const launch = { env: process.env, script: process.argv[1], cwd: process.cwd() };
  const { options, choice, mayMove } = choose(given, launch);
  const transport: Ports["transport"] = (host, port, tcpOnly) => {
    const at = (chosen: number) => ports.transport(host, chosen, tcpOnly);
    return mayMove && port !== 0 ? ifTaken(at(port), () => at(0)) : at(port);
  };
  const node = construct(withNetworkDefaults(options), { ...ports, choice, transport });
  warnOfWeakSecret(options);
  if (globals[SHARED] === undefined) share(node as HearsayNode);
  return node;
}

/** If the new node cannot start, the rejection is left unhandled on purpose: it ends the process. @internal */
export function sharedProcessNode(construct: Construct): HearsayNode {
  const simulated = globals[SIMULATED]?.sharedNode();
  if (simulated !== undefined) return simulated;
  const known = globals[SHARED];
  if (known !== undefined) {
    expectStart(known);
    return known;
  }
  const node = makeProcessNode({ discovery: "auto", closeOnSignals: true }, construct);
  void node.start().catch((error: unknown) => {
    // `ERR_STATE` means that the program has closed the node meanwhile.
    if (!(error instanceof HearsayError) || error.code !== "ERR_STATE") throw error;
  });
  return node;
}

/** Adapters wait for the program to start its node, and would do nothing for ever. */
function expectStart(node: HearsayNode): void {
  if (expected.has(node)) return;
  expected.add(node);
  const warn = (): void => {
    if (globals[SHARED] !== node || node.members().length > 0) return;
    const message = `the shared node ${node.name} does not run, so adapters do nothing: call start() on the node that createNode() has returned`;
    process.emitWarning(message, { type: "HearsayWarning", code: "ERR_STATE" });
  };
  setTimeout(warn, START_MS).unref();
}

function share(node: HearsayNode): void {
  globals[SHARED] = node;
  node.onClose("the shared node", () => {
    if (globals[SHARED] === node) globals[SHARED] = undefined;
  });
}
