/**
 * Runs a command in a new network namespace, so that a real-time test never receives the packets of
 * another test that has used the same port. The namespace is deleted when its last process exits.
 * @module
 */
import { spawnSync } from "node:child_process";

/**
 * Sets up loopback, and a private address for nodes that look for one. There is no route out of the
 * namespace.
 */
const SET_UP = [
  "ip link set lo up",
  "ip link add eth0 type veth peer name eth1",
  "ip address add 10.76.0.1/24 dev eth0",
  "ip link set eth1 addrgenmode none up",
  "ip link set eth0 addrgenmode none up",
  'exec "$@"',
].join(" && ");

const AS_ROOT = ["unshare", "--net", "sh", "-c", SET_UP, "sh"];

/**
 * Users other than root also need a user namespace. They keep their user ID, and drop the
 * namespace's capabilities after the setup.
 */
const AS_USER = [
  ["unshare", "--map-current-user", "--keep-caps", ...AS_ROOT.slice(1)],
  ["setpriv", "--inh-caps=-all", "--ambient-caps=-all"],
].flat();

/** @type {readonly string[] | undefined} */
let prefix;

/**
 * Returns the command prefix that creates the namespace. It is empty if the system does not allow
 * namespaces.
 * @returns {readonly string[]}
 */
export function ownNetwork() {
  return (prefix ??= process.platform === "linux" ? workingPrefix() : []);
}

/** @returns {readonly string[]} */
function workingPrefix() {
  const words = process.getuid?.() === 0 ? AS_ROOT : AS_USER;
  const [program = "", ...args] = words;
  const { status, stderr, error } = spawnSync(program, [...args, "true"], { encoding: "utf8" });
  if (status === 0) return words;
  const reason = error?.message ?? stderr.trim();
  process.stderr.write(`Tests in real time share this machine's network: ${reason}\n`);
  return [];
}
