/**
 * Runs a command in a new network namespace, so that a test in real time never gets the packets of
 * another test that has used the same port. The namespace ends with its last process.
 * @module
 */
import { spawnSync } from "node:child_process";

/** Loopback, and a private address for nodes that look for one. No route leads out. */
const SET_UP = [
  "ip link set lo up",
  "ip link add eth0 type veth peer name eth1",
  "ip address add 10.76.0.1/24 dev eth0",
  "ip link set eth1 addrgenmode none up",
  "ip link set eth0 addrgenmode none up",
  'exec "$@"',
].join(" && ");

const AS_ROOT = ["unshare", "--net", "sh", "-c", SET_UP, "sh"];

/** Other users need a user namespace too. They keep their id, and drop its capabilities after the set-up. */
const AS_USER = [
  ["unshare", "--map-current-user", "--keep-caps", ...AS_ROOT.slice(1)],
  ["setpriv", "--inh-caps=-all", "--ambient-caps=-all"],
].flat();

/** @type {readonly string[] | undefined} */
let prefix;

/**
 * The words to put before a command. There are none if the system allows no namespace.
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
