/**
 * Executes the scenario commands that change nodes.
 * @module
 */
import { assertNever } from "../../../hearsay/src/core/kernel/index.ts";
import type { Saved } from "../../../hearsay/src/core/kernel/index.ts";
import { readPlain, writePlain } from "../../../hearsay/src/core/recording/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { changeLinks, isLinkChange } from "./link-changes.ts";
import type { LinkCommand, NodeCommand, ShapeCommand } from "./scenario-command.ts";
import type { ScenarioParts } from "./scenario-parts.ts";

/** Executes a command that changes the cluster or its world. */
export function applyCommand(
  command: NodeCommand | ShapeCommand | LinkCommand,
  cluster: Cluster,
  parts: ScenarioParts,
): void {
  if (isLinkChange(command)) return changeLinks(command, cluster.world.links);
  switch (command.type) {
    case "calm":
      return cluster.world.calm();
    case "renew":
      return cluster.world.renew(throughText);
    case "tags":
      return cluster.setTags(command.name, command.tags);
    case "set":
    case "delete":
      parts.need("maps");
      // This call throws if the name is unknown.
      cluster.world.addressOf(command.name);
      return write(command, parts);
    case "publish":
      return parts.publish(command.names, cluster);
    default:
      if (command.type === "tell") parts.need("state");
      for (const name of command.names) applyToNode(name, command, cluster);
  }
}

/** Executes a command for one of the nodes that it names. */
function applyToNode(
  name: string,
  command: Exclude<NodeCommand, { type: "tags" | "set" | "delete" | "publish" }>,
  cluster: Cluster,
): void {
  const { world } = cluster;
  switch (command.type) {
    case "add":
      return cluster.add(name, undefined, command.at, command.as);
    case "tell":
      return cluster.tell(name);
    case "leave":
      return cluster.leave(name);
    case "join":
      return cluster.join(name, command.via);
    case "kill":
      return world.crash(name);
    case "vanish":
      return world.vanish(name);
    case "proxy":
      return world.restartProxy(name, command.forMs);
    case "restart":
      return world.restart(name, command.at, command.memory);
    case "pause":
      return world.pause(name, command.forMs, {
        fullAcceptQueue: command.fullAcceptQueue === true,
      });
    case "resume":
      return world.resume(name);
    case "slow":
      return world.slow(name, command.ms);
    case "stall":
      return world.stall(name, command.forMs, command.everyMs);
    case "clock":
      return world.jumpClock(name, command.ms);
    case "drift":
      return world.drift(name, command.share);
    case "nat":
      return world.rewrite(name, command.on ? (command.at ?? world.outsideOf(name)) : undefined);
    case "keys":
      return changeKeys(name, command, cluster);
    case "label":
      return cluster.secrets.label(name, command.label);
    case "version":
      return cluster.setProgram(name, command.protocol);
    default:
      return assertNever(command);
  }
}

function changeKeys(
  name: string,
  { act, keys }: Extract<NodeCommand, { type: "keys" }>,
  { secrets }: Cluster,
): void {
  const [key = ""] = keys;
  switch (act) {
    case "install":
      return secrets.install(name, key);
    case "use":
      return secrets.use(name, key);
    case "remove":
      return secrets.remove(name, key);
    case "only":
      return secrets.only(name, keys);
    default:
      return assertNever(act);
  }
}

function write(
  command: Extract<NodeCommand, { type: "set" | "delete" }>,
  { maps }: ScenarioParts,
): void {
  const { name } = command;
  if (command.type === "delete") for (const key of command.keys) maps?.delete(name, key);
  else for (const [key, value] of command.entries) maps?.set(name, key, value);
}

/** Serializes the data to text and parses it again, as if it had been stored in a file. */
function throughText<T extends Saved>(saved: T): T {
  return readPlain(writePlain(saved)) as T;
}
