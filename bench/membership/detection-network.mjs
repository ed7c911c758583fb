/**
 * The two hosts of a cluster in `detection.mjs`, and the firewall rules that disturb them. The near
 * host is the network namespace of this process, which must be private. The far host is a second
 * namespace.
 * @module
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";

function run(host, line, input) {
  const [program, ...args] = [...host.prefix, ...line];
  execFileSync(program, args, { input: `${input.join("\n")}\n` });
}

/** Creates the far host, and connects both hosts. A command runs on a host after its `prefix`. */
export async function connectHosts() {
  // The namespace exists until this process exits and closes the pipe.
  const holder = spawn("unshare", ["-n", "sh", "-c", "echo; exec cat"]);
  await once(holder.stdout, "data");
  const near = { address: "10.77.0.1", prefix: [] };
  const far = { address: "10.77.0.2", prefix: ["nsenter", "-t", `${holder.pid}`, "-n"] };
  const batch = ["ip", "-batch", "-"];
  run(near, batch, [`link add wire type veth peer name wire netns ${holder.pid}`]);
  for (const host of [near, far]) {
    const address = `address add ${host.address}/24 dev wire`;
    run(host, batch, ["link set lo up", address, "link set wire up"]);
  }
  return { near, far };
}

/**
 * Replaces the rules for the packets that a host receives. Rules for sent packets would make
 * `send` fail, which a real network does not.
 */
export function filter(host, ...rules) {
  const chain = ["chain input {", "type filter hook input priority 0", ...rules, "}"];
  const table = ["table ip faults {", ...chain, "}"];
  run(host, ["nft", "-f", "-"], ["table ip faults", "delete table ip faults", ...table]);
}

export const DROP = ["iifname wire drop"];
export const REJECT = [
  "iifname wire tcp flags & rst == 0 reject with tcp reset",
  "iifname wire ip protocol udp reject",
];
export const lose = (percent) => [`numgen random mod 100 < ${percent} drop`];
