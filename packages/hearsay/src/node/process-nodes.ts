/**
 * Makes the nodes of this process, and keeps the one that its adapters share.
 * @module
 */
import type { HearsayNode, NodeOptions, Ports } from "../runtime/index.ts";
import { choose } from "./auto/choose.ts";
import { withNetworkDefaults } from "./auto/network-defaults.ts";
import { ifTaken } from "./if-taken.ts";
import { nodePorts } from "./ports.ts";

/** The entry of the package decides when the protocols are loaded. @internal */
export type Construct = <Metadata>(
  options: NodeOptions<Metadata>,
  ports: Ports,
) => HearsayNode<Metadata>;

/** A program may load the library twice, and a development server loads it anew after each change. */
const SHARED = Symbol.for("hearsay.node");
const holder = globalThis as { [SHARED]?: HearsayNode | undefined };

/** @internal */
export function makeProcessNode<Metadata>(
  given: Partial<NodeOptions<Metadata>>,
  construct: Construct,
): HearsayNode<Metadata> {
  const ports = nodePorts();
  const named = given as NodeOptions<Metadata>;
  if (typeof given !== "object" || given === null) return construct(named, ports);
  if (given.name !== undefined && given.discovery === undefined) {
    return construct(withNetworkDefaults(named), ports);
  }
  const launch = { env: process.env, script: process.argv[1], cwd: process.cwd() };
  const { options, choice, mayMove } = choose(given, launch);
  const transport: Ports["transport"] = (host, port, tcpOnly) => {
    const at = (chosen: number) => ports.transport(host, chosen, tcpOnly);
    return mayMove && port !== 0 ? ifTaken(at(port), () => at(0)) : at(port);
  };
  const node = construct(withNetworkDefaults(options), { ...ports, choice, transport });
  if (holder[SHARED] === undefined) share(node as HearsayNode);
  return node;
}

/** A node that does not start rejects unhandled, which ends the process as any server does that cannot start. @internal */
export function sharedProcessNode(name: string | undefined, construct: Construct): HearsayNode {
  const known = holder[SHARED];
  if (known !== undefined) return known;
  const node = makeProcessNode(
    { ...(name && { name }), discovery: "auto", closeOnSignals: true },
    construct,
  );
  void node.start();
  return node;
}

function share(node: HearsayNode): void {
  holder[SHARED] = node;
  node.onClose("the shared node", () => {
    if (holder[SHARED] === node) holder[SHARED] = undefined;
  });
}
