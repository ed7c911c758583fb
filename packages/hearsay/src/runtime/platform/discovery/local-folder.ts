/**
 * The private folder of local discovery, and the entries in it.
 *
 * File operations are synchronous, because the folder is tiny, and they must not wait behind the
 * program's work in the Node.js thread pool.
 * @module
 */
import crypto from "node:crypto";
import fs from "node:fs";
import os from "node:os";
import { join } from "node:path";
import { DAY_MS } from "../../../core/kernel/index.ts";
import { hasExited, namespaceOf } from "../host-process.ts";
import { probe } from "../probes.ts";
import { realTime } from "../real-time.ts";
import { ServiceFailure } from "../services/service-failure.ts";
import { systemCode } from "../socket-error.ts";

/**
 * The entries of other programs are deleted this long after they expired. It is a whole day, so
 * that no paused process loses its entry.
 */
const STALE_MS = DAY_MS;

export interface Entry {
  readonly group: string;
  readonly pid: number;
  readonly address: string;
  readonly path: string;
  /** The time since the entry expired. It is negative if the entry has not expired yet. */
  readonly ageMs: number;
}

export function groupOf(identity: string): string {
  // The namespaces are part of the group, because containers can share the folder without sharing
  // loopback or process ids.
  const text = [identity, namespaceOf("net"), namespaceOf("pid")].join("\n");
  return crypto.createHash("sha256").update(text).digest("hex").slice(0, 24);
}

export function fileOf(group: string, pid: number, address: string): string {
  return `${group}_${pid}_${encodeURIComponent(address)}`;
}

/**
 * Creates or renews an entry. Opening an existing file does not change its modification time, so
 * the entry never looks expired during a renewal.
 */
export function register(path: string, ttlMs: number): void {
  const expires = new Date(realTime.wallMs() + ttlMs);
  fs.closeSync(fs.openSync(path, "a"));
  fs.utimesSync(path, expires, expires);
}

/** Returns the entries of these groups whose processes exist, and deletes obsolete entries. */
export function entriesOf(folder: string, groups: readonly string[]): Entry[] {
  return fs.readdirSync(folder).flatMap((file) => entryOf(folder, file, groups) ?? []);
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

/**
 * Calls `act` with the registry's folder, after checking that the folder is private. Other users
 * must not be able to add or read addresses.
 */
export function inFolder<T>(act: (folder: string) => T): T {
  const uid = process.getuid?.();
  const folder = join(probe(() => os.tmpdir()) ?? "/tmp", `hearsay-${uid ?? "user"}`);
  const expected = `the folder ${folder}, open only to this user`;
  let remedy = "remove it, or set TMPDIR (TEMP on Windows) to a folder that this user can write to";
  try {
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
    const stats = fs.lstatSync(folder);
    const isPrivate = uid === undefined || (stats.uid === uid && stats.mode % 0o100 === 0);
    if (stats.isDirectory() && isPrivate) return act(folder);
  } catch (cause) {
    if (systemCode(cause) === "ERR_ACCESS_DENIED")
      remedy = "allow it with --allow-fs-read and --allow-fs-write";
    throw new ServiceFailure({ expected, received: systemCode(cause), remedy, cause });
  }
  throw new ServiceFailure({ expected, received: "a folder that other users can access", remedy });
}
