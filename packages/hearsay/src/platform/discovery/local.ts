/**
 * A registry for the processes of one machine: an empty file for each node, in a folder that only this user can read.
 *
 *     TMPDIR/hearsay-UID/GROUP_PID_ADDRESS          its time of change is when it expires
 *
 * Calls are synchronous: the folder is tiny, and must not wait behind the program's work in Node's thread pool.
 * @module
 */
import { join } from "node:path";
import { DAY_MS } from "../../core/kernel/index.ts";
import type { Discovery, DiscoveryQuery } from "../../core/kernel/index.ts";
import { crypto, fs, os } from "../builtins.ts";
import { ServiceFailure } from "../services/service-failure.ts";
import { systemCode } from "../socket-error.ts";

/**
 * Other programs' entries that expired so long ago are deleted. A day, so that no paused process
 * loses its entry.
 */
const STALE_MS = DAY_MS;

/**
 * @param identities a node lists those that share one of these with it
 * @param name names it in messages
 */
export function localDiscovery(identities: readonly string[], name: string): Discovery {
  const groups = identities.map((identity) => {
    const text = [identity, namespaceOf("net"), namespaceOf("pid")].join("\n");
    return crypto().createHash("sha256").update(text).digest("hex").slice(0, 24);
  });
  const ownFiles = ({ address }: DiscoveryQuery): string[] =>
    groups.map((group) => `${group}_${process.pid}_${encodeURIComponent(address)}`);
  return {
    name,
    isRegistry: true,
    find: (query) =>
      inFolder((folder) => {
        for (const file of ownFiles(query)) register(join(folder, file), query.ttlMs);
        const files = fs().readdirSync(folder);
        return files.flatMap((file) => entryOf(folder, file, groups) ?? []);
      }),
    withdraw: (query) =>
      inFolder((folder) => {
        for (const file of ownFiles(query)) fs().rmSync(join(folder, file), { force: true });
      }),
  };
}

/** Opening a file that is there does not change its time, so it never seems expired meanwhile. */
function register(path: string, ttlMs: number): void {
  const expires = new Date(Date.now() + ttlMs);
  fs().closeSync(fs().openSync(path, "a"));
  fs().utimesSync(path, expires, expires);
}

function entryOf(folder: string, file: string, groups: readonly string[]): string | undefined {
  const [, group, pid, address = ""] = /^([\da-f]+)_([1-9]\d*)_(.+)$/u.exec(file) ?? [];
  const path = join(folder, file);
  const stats = fs().statSync(path, { throwIfNoEntry: false });
  if (group === undefined || stats === undefined) return undefined;
  const [isOurs, ageMs] = [groups.includes(group), Date.now() - stats.mtimeMs];
  if (isOurs ? !isRunning(Number(pid)) : ageMs > STALE_MS) fs().rmSync(path, { force: true });
  else if (isOurs && ageMs <= 0) return decodeURIComponent(address);
  return undefined;
}

/** Another user must not plant addresses here, nor read them. */
function inFolder<T>(act: (folder: string) => T): T {
  const uid = process.getuid?.();
  const folder = join(os().tmpdir(), `hearsay-${uid ?? "user"}`);
  const expected = `the folder ${folder}, open only to this user`;
  const cure = "remove it, or set TMPDIR to a folder that this user can write to";
  try {
    fs().mkdirSync(folder, { recursive: true, mode: 0o700 });
    const stats = fs().lstatSync(folder);
    const isPrivate = uid === undefined || (stats.uid === uid && stats.mode % 0o100 === 0);
    if (stats.isDirectory() && isPrivate) return act(folder);
  } catch (cause) {
    throw new ServiceFailure({ expected, received: systemCode(cause), cure, cause });
  }
  throw new ServiceFailure({ expected, received: "one that others can use", cure });
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Containers can share the folder without sharing loopback or process ids. */
function namespaceOf(kind: "net" | "pid"): string {
  try {
    return fs().readlinkSync(`/proc/self/ns/${kind}`);
  } catch {
    return "";
  }
}
