/**
 * A registry for the processes of one machine: an empty file for each node, in a folder that only this user can read.
 *
 *     TMPDIR/hearsay-UID/GROUP_PID_ADDRESS          its time of change is when it expires
 *
 * Nodes without a common secret are in different groups. Each also has a file in its application's group, which shows the mismatch.
 *
 * A paused process cannot renew its entry, so an expired entry is listed while its process exists and its port is taken.
 *
 * File operations are synchronous: the folder is tiny, and must not wait behind the program's work in Node's thread pool.
 * @module
 */
import crypto from "node:crypto";
import dgram from "node:dgram";
import fs from "node:fs";
import net from "node:net";
import os from "node:os";
import { join } from "node:path";
import { CONVERGENCE_MS, DAY_MS, splitHostPort } from "../../../core/kernel/index.ts";
import type { Discovery, DiscoveryQuery } from "../../../core/kernel/index.ts";
import { hasExited, namespaceOf } from "../host-process.ts";
import { ServiceFailure } from "../services/service-failure.ts";
import { systemCode } from "../socket-error.ts";
import { realTime } from "../real-time.ts";

/**
 * Other programs' entries that expired so long ago are deleted. A day, so that no paused process
 * loses its entry.
 */
const STALE_MS = DAY_MS;

interface Entry {
  readonly group: string;
  readonly pid: number;
  readonly address: string;
  readonly path: string;
  /** The time since it expired; negative before. */
  readonly ageMs: number;
}

/**
 * @param identities a node lists those that share one of these with it
 * @param name names it in messages
 * @param application another process that has this in common with a node, but no identity, has a different secret
 */
export function localDiscovery(
  identities: readonly string[],
  name: string,
  application?: string,
): Discovery {
  const groups = identities.map(groupOf);
  const ownGroups = application === undefined ? groups : [...groups, groupOf(application)];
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
        const files = fs.readdirSync(folder);
        const all = files.flatMap((file) => entryOf(folder, file, ownGroups) ?? []);
        const unknownPeer = all.find((entry) => hasOtherSecret(entry, folder, groups));
        if (unknownPeer !== undefined && !hasWarned) warnOfOtherSecret(unknownPeer);
        hasWarned ||= unknownPeer !== undefined;
        return all.filter(({ group }) => groups.includes(group));
      });
      const listed = new Set<string>();
      for (const { address, path, ageMs } of entries) {
        if (ageMs <= 0 || (await isTaken(address))) listed.add(address);
        // Its node was in a worker thread, or another process has its id. A file that is being created looks just expired.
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

function groupOf(identity: string): string {
  // Containers can share the folder without sharing loopback or process ids.
  const text = [identity, namespaceOf("net"), namespaceOf("pid")].join("\n");
  return crypto.createHash("sha256").update(text).digest("hex").slice(0, 24);
}

function fileOf(group: string, pid: number, address: string): string {
  return `${group}_${pid}_${encodeURIComponent(address)}`;
}

/** One process that creates nodes with different secrets does so on purpose. */
function hasOtherSecret(entry: Entry, folder: string, groups: readonly string[]): boolean {
  const { pid, address, path, ageMs } = entry;
  if (groups.includes(entry.group) || pid === process.pid || ageMs > 0) return false;
  if (groups.some((group) => fs.existsSync(join(folder, fileOf(group, pid, address))))) {
    return false;
  }
  // A node creates this file last and deletes it first, so the node is not just leaving. But if it
  // has crashed meanwhile, its other files may have been removed first.
  return fs.existsSync(path) && !hasExited(pid);
}

function warnOfOtherSecret({ pid, address }: Entry): void {
  const problem = `process ${pid} runs this application at ${address} with a different secret, or only one of the two processes has a secret, so they form separate clusters`;
  const fix =
    "Give both the same HEARSAY_SECRET. To keep them apart on purpose, give each its own HEARSAY_CLUSTER";
  process.emitWarning(`${problem}. ${fix}`, { type: "HearsayWarning", code: "ERR_KEY" });
}

/** Opening a file that is there does not change its time, so it never seems expired meanwhile. */
function register(path: string, ttlMs: number): void {
  const expires = new Date(realTime.wallMs() + ttlMs);
  fs.closeSync(fs.openSync(path, "a"));
  fs.utimesSync(path, expires, expires);
}

function entryOf(folder: string, file: string, groups: readonly string[]): Entry | undefined {
  const [, group, pid, address = ""] = /^([\da-f]+)_([1-9]\d*)_(.+)$/u.exec(file) ?? [];
  const path = join(folder, file);
  const stats = fs.statSync(path, { throwIfNoEntry: false });
  if (group === undefined || stats === undefined) return undefined;
  const [isOurs, ageMs] = [groups.includes(group), realTime.wallMs() - stats.mtimeMs];
  if (isOurs ? hasExited(Number(pid)) : ageMs > STALE_MS) fs.rmSync(path, { force: true });
  else if (isOurs)
    return { group, pid: Number(pid), address: decodeURIComponent(address), path, ageMs };
  return undefined;
}

/** Another user must not plant addresses here, nor read them. */
function inFolder<T>(act: (folder: string) => T): T {
  const uid = process.getuid?.();
  const folder = join(os.tmpdir(), `hearsay-${uid ?? "user"}`);
  const expected = `the folder ${folder}, open only to this user`;
  let cure = "remove it, or set TMPDIR (TEMP on Windows) to a folder that this user can write to";
  try {
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
    const stats = fs.lstatSync(folder);
    const isPrivate = uid === undefined || (stats.uid === uid && stats.mode % 0o100 === 0);
    if (stats.isDirectory() && isPrivate) return act(folder);
  } catch (cause) {
    if (systemCode(cause) === "ERR_ACCESS_DENIED")
      cure = "allow it with --allow-fs-read and --allow-fs-write";
    throw new ServiceFailure({ expected, received: systemCode(cause), cure, cause });
  }
  throw new ServiceFailure({ expected, received: "a folder that other users can access", cure });
}

/** Whether a socket has this address. Binding it sends nothing, and works while its owner is paused. */
async function isTaken(address: string): Promise<boolean> {
  const { host = "", port = 0 } = splitHostPort(address) ?? {};
  const server = net.createServer((socket) => socket.destroy());
  // Node.js binds TCP with SO_REUSEADDR, so macOS grants an address whose owner has bound a wildcard.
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
