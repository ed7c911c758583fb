/**
 * A registry for the processes of one machine. Each node has an empty file in a folder that only
 * this user can read. The file's modification time is the time at which the entry expires.
 *
 *     TMPDIR/hearsay-UID/GROUP_PID_ADDRESS
 *
 * Nodes without a common secret are in different groups. Each node also has a file for each name
 * of its application, so that a mismatch of secrets can be detected.
 *
 * A paused process cannot renew its entry, so an expired entry is still listed while its process
 * exists and its port is in use.
 * @module
 */
import dgram from "node:dgram";
import fs from "node:fs";
import net from "node:net";
import { join } from "node:path";
import { CONVERGENCE_MS, splitHostPort } from "../../../core/kernel/index.ts";
import type { Discovery, DiscoveryQuery } from "../../../core/kernel/index.ts";
import { hasExited } from "../host-process.ts";
import { systemCode } from "../socket-error.ts";
import { entriesOf, fileOf, groupOf, inFolder, register } from "./local-folder.ts";
import type { Entry } from "./local-folder.ts";

/**
 * @param identities a node lists the nodes that share at least one of these identities with it
 * @param name the name of the provider in messages
 * @param applicationNames identify the application. Another process that has one of these names
 * but no common identity has a different secret.
 * @param onRenewal is called whenever the node has written its entry
 */
export function localDiscovery(
  identities: readonly string[],
  name: string,
  applicationNames: readonly string[] = [],
  onRenewal?: (folder: string) => void,
): Discovery {
  const groups = identities.map(groupOf);
  const ownGroups = [...groups, ...applicationNames.map(groupOf)];
  let hasWarned = false;
  const ownFiles = ({ address }: DiscoveryQuery): string[] =>
    ownGroups.map((group) => fileOf(group, process.pid, address));
  return {
    name,
    isRegistry: true,
    listsAll: true,
    isExact: true,
    async find(query) {
      const entries = inFolder((folder) => {
        for (const file of ownFiles(query)) register(join(folder, file), query.ttlMs);
        onRenewal?.(folder);
        const all = entriesOf(folder, ownGroups);
        const unknownPeer = all.find((entry) => hasOtherSecret(entry, folder, groups));
        if (unknownPeer !== undefined && !hasWarned) warnOfOtherSecret(unknownPeer);
        hasWarned ||= unknownPeer !== undefined;
        return all.filter(({ group }) => groups.includes(group));
      });
      const listed = new Set<string>();
      for (const { address, path, ageMs } of entries) {
        if (ageMs <= 0 || (await isTaken(address))) listed.add(address);
        // The entry is stale: its node was in a worker thread, or another process has reused the
        // PID. Do not delete it too early, because a file that is being created looks as if it has
        // just expired.
        else if (ageMs > CONVERGENCE_MS) fs.rmSync(path, { force: true });
      }
      return [...listed];
    },
    withdraw: (query) =>
      inFolder((folder) => {
        for (const file of ownFiles(query).toReversed()) {
          fs.rmSync(join(folder, file), { force: true });
        }
      }),
  };
}

/**
 * Whether the entry belongs to another process of this application with a different secret. This
 * process is ignored, because a process that creates nodes with different secrets does so on
 * purpose.
 */
function hasOtherSecret(entry: Entry, folder: string, groups: readonly string[]): boolean {
  const { pid, address, path, ageMs } = entry;
  if (groups.includes(entry.group) || pid === process.pid || ageMs > 0) return false;
  if (groups.some((group) => fs.existsSync(join(folder, fileOf(group, pid, address))))) {
    return false;
  }
  // A node creates this file last and deletes it first, so if the file still exists, the node is
  // not merely leaving. But if the node has crashed in the meantime, its other files may have been
  // removed first.
  return fs.existsSync(path) && !hasExited(pid);
}

function warnOfOtherSecret({ pid, address }: Entry): void {
  const problem = `process ${pid} runs this application at ${address} with a different secret, or only one of the two processes has a secret, so they form separate clusters`;
  const fix =
    "Give both the same HEARSAY_SECRET. To keep them apart on purpose, give each its own HEARSAY_CLUSTER";
  process.emitWarning(`${problem}. ${fix}`, { type: "HearsayWarning", code: "ERR_KEY" });
}

/**
 * Whether a socket is bound to this address. The test tries to bind the address, which sends
 * nothing, and works even while the owner is paused.
 */
async function isTaken(address: string): Promise<boolean> {
  const { host = "", port = 0 } = splitHostPort(address) ?? {};
  const server = net.createServer((socket) => socket.destroy());
  // Test UDP as well. Node.js binds TCP with SO_REUSEADDR, so macOS allows binding an address whose
  // owner has bound a wildcard.
  const socket = dgram.createSocket(host.includes(":") ? "udp6" : "udp4");
  const codes = await Promise.all([
    new Promise((resolve) => {
      server.once("error", (error) => resolve(systemCode(error)));
      server.listen({ host, port, exclusive: true }, () => server.close(resolve));
    }),
    new Promise((resolve) => {
      socket.once("error", (error) => socket.close(() => resolve(systemCode(error))));
      socket.bind({ address: host, port, exclusive: true }, () => socket.close(() => resolve("")));
    }),
  ]);
  return codes.includes("EADDRINUSE");
}
