/**
 * What the kernel knows for certain about this process and about other processes.
 *
 * A process is described as `SCOPE.PID.START`. The scope is a hash of everything that gives a
 * process id its meaning, and a process can only check another process with the same scope. A node
 * in a worker thread appends `.TID`, because `worker.terminate()` stops the node without any
 * notice.
 * @see proc(5), pid_namespaces(7), time_namespaces(7); docs/protocols/exits.md
 * @module
 */
import crypto from "node:crypto";
import fs from "node:fs";
import os from "node:os";
import { addressHost } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import type { HostProcess } from "../host/clock.ts";
import { isLoopback } from "./network.ts";
import { systemCode } from "./socket-error.ts";
import { probe, visibleHostname } from "./probes.ts";

/** The fields of `/proc/PID/stat` that are read. */
interface ProcessStat {
  readonly pid: number;
  readonly state: string;
  readonly threads: number;
  /** The number of clock ticks from the system boot to the start of the process. */
  readonly start: string;
}

const DESCRIPTION = /^(\w+)\.([1-9]\d{0,9})\.(\d*)(?:\.([1-9]\d{0,9}))?$/u;

/** @param bound `undefined` if the node does not use the kernel's sockets */
export function hostProcess(address: Address, bound: Address | undefined): HostProcess {
  const machine = machineOf(address);
  if (machine === undefined) return {};
  const [pids, network] = [namespaceOf("pid"), namespaceOf("net")];
  const isLinux = process.platform === "linux";
  const hasSocket = bound !== undefined && (network !== "" || !isLinux);
  const socket = hasSocket ? digest([machine, network, bound, address]) : "";
  if (isLinux && pids === "") return { socket };
  // Start times are relative to the time namespace of the reader.
  const scope = digest([machine, pids, namespaceOf("time")]);
  const own = [scope, process.pid, statOf(process.pid)?.start ?? ""].join(".");
  const worker = workerThreadId();
  return {
    socket,
    kernel: worker === undefined ? own : `${own}.${worker}`,
    hasExited: (description) => {
      const [, itsScope, pid, start, thread] = DESCRIPTION.exec(description) ?? [];
      if (itsScope !== scope) return false;
      if (hasExited(Number(pid), start)) return true;
      return thread !== undefined && hasThreadExited(Number(pid), thread);
    },
  };
}

/**
 * Whether a process in this PID namespace has certainly exited.
 * @param start the start time of the process, which distinguishes it from a later process with the
 * same id
 */
export function hasExited(pid: number, start = ""): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // With `EPERM`, the process exists. Unlike a missing file in /proc, `ESRCH` does not depend on
    // `hidepid`.
    if (systemCode(error) === "ESRCH") return true;
  }
  const stat = statOf(pid);
  if (stat === undefined) return false;
  // The main thread becomes a zombie while other threads may still run.
  const isZombie = (stat.state === "Z" || stat.state === "X") && stat.threads <= 1;
  return isZombie || (start !== "" && start !== stat.start);
}

/**
 * Returns the kernel's id of this thread, or `undefined` in the main thread or if /proc does not
 * show it.
 */
function workerThreadId(): string | undefined {
  const path = probe(() => fs.readlinkSync("/proc/thread-self")) ?? "";
  const [, pid, thread] = /^(\d+)\/task\/(\d+)$/u.exec(path) ?? [];
  return Number(pid) === process.pid && thread !== pid ? thread : undefined;
}

/** A missing entry proves the exit only if /proc shows the main thread of the same process. */
function hasThreadExited(pid: number, thread: string): boolean {
  try {
    fs.accessSync(`/proc/${pid}/task/${thread}`);
    return false;
  } catch (error) {
    if (systemCode(error) !== "ENOENT" || statOf(pid) === undefined) return false;
    return readStat(`${pid}/task/${pid}`) !== undefined;
  }
}

/**
 * Returns the id of this process's namespace, or an empty string if the system has no such
 * namespaces or hides them.
 */
export function namespaceOf(kind: "net" | "pid" | "time"): string {
  return probe(() => fs.readlinkSync(`/proc/self/ns/${kind}`)) ?? "";
}

/**
 * Returns a string that identifies the running kernel, or `undefined` if it cannot be identified.
 */
function machineOf(address: Address): string | undefined {
  const isLocal = isLoopback(address);
  if (process.platform === "linux") {
    const boot = probe(() => fs.readFileSync("/proc/sys/kernel/random/boot_id", "utf8"));
    // Virtual machines that are cloned from a memory snapshot share the boot id, but not their
    // address.
    return boot ? `${boot} ${isLocal ? "loopback" : addressHost(address)}` : undefined;
  }
  // Only macOS and Windows are trusted here, because other systems have jails or zones, which hide
  // running processes.
  if (!isLocal || (process.platform !== "darwin" && process.platform !== "win32")) return undefined;
  // The host name alone is not enough, because a tunnel can connect the loopback addresses of two
  // machines with the same name.
  const home = probe(() => fs.statSync(os.homedir()));
  return home && [visibleHostname(), home.ino, home.birthtimeMs].join(" ");
}

/**
 * Also returns `undefined` if /proc shows another PID namespace, in which the id refers to a
 * different process.
 */
function statOf(pid: number): ProcessStat | undefined {
  if (process.platform !== "linux" || readStat("self")?.pid !== process.pid) return undefined;
  return readStat(`${pid}`);
}

function readStat(pid: string): ProcessStat | undefined {
  const text = probe(() => fs.readFileSync(`/proc/${pid}/stat`, "utf8")) ?? "";
  // The second field is the name of the program, which may contain spaces and parentheses.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const [state, threads, start] = [fields[0], fields[17], fields[19]];
  if (state === undefined || start === undefined) return undefined;
  return { pid: Number.parseInt(text, 10), state, threads: Number(threads), start };
}

function digest(parts: readonly string[]): string {
  return crypto.createHash("sha256").update(parts.join("\n")).digest("hex").slice(0, 20);
}
