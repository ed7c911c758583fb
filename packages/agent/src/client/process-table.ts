/**
 * Lists the processes of this machine: from `/proc` on Linux, and from `ps` elsewhere.
 * @module
 */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";

export interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /**
   * The `ps` of macOS does not show sessions, so entries from `ps` have their process group here.
   */
  readonly session: number;
  /**
   * The start time of the process, as a string without spaces. It distinguishes two processes that
   * have had the same id.
   */
  readonly started: string;
  /** Whether the process is running. The value is `false` for a zombie. */
  readonly isAlive: boolean;
}

/**
 * The maximum number of times that /proc is listed, because a machine that forks constantly has new
 * processes in every listing.
 */
const LISTINGS = 8;
const PS_TIMEOUT_MS = 1000;

/** Lists the processes, or returns `undefined` if the system does not expose them. */
export function processTable(): ProcessEntry[] | undefined {
  try {
    return process.platform === "linux" ? tableFromProc() : tableFromPs();
  } catch {
    return undefined;
  }
}

function tableFromProc(): ProcessEntry[] | undefined {
  // In the /proc of another PID namespace, the ids belong to other processes.
  if (readlinkSync("/proc/self") !== String(process.pid)) return undefined;
  const entries = new Map<string, ProcessEntry | undefined>();
  // A process can fork and exit between the listing and the read. The next listing has its child.
  for (let i = 0; i < LISTINGS; i++) {
    const fresh = readdirSync("/proc").filter((name) => /^\d+$/u.test(name) && !entries.has(name));
    for (const name of fresh) entries.set(name, entryFromProc(name));
    if (fresh.length === 0) break;
  }
  return [...entries.values()].filter((entry) => entry !== undefined);
}

function entryFromProc(pid: string): ProcessEntry | undefined {
  let stat: string;
  try {
    stat = readFileSync(`/proc/${pid}/stat`, "latin1");
  } catch (error) {
    // The process has exited, or belongs to a user whose processes are hidden.
    const { code = "" } = error as NodeJS.ErrnoException;
    if (["ENOENT", "ESRCH", "EACCES", "EPERM"].includes(code)) return undefined;
    throw error;
  }
  // These are fields 3 and later of proc_pid_stat(5). The command name before them can contain
  // spaces and parentheses.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [state, parent, group, session] = fields;
  const [threads, started = ""] = [fields[17], fields[19]];
  return {
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
    session: Number(session),
    started,
    // A process whose main thread has exited shows as a zombie while its other threads work.
    isAlive: (state !== "Z" && state !== "X") || Number(threads) > 1,
  };
}

export function tableFromPs(): ProcessEntry[] {
  const columns = ["pid", "ppid", "pgid", "stat", "lstart"].flatMap((name) => ["-o", `${name}=`]);
  const text = execFileSync("/bin/ps", ["-A", ...columns], {
    encoding: "latin1",
    env: { LC_ALL: "C", TZ: "UTC" },
    stdio: ["ignore", "pipe", "ignore"],
    timeout: PS_TIMEOUT_MS,
  });
  return text
    .trim()
    .split("\n")
    .map((line) => {
      const [pid, parent, group, state = "", ...start] = line.trim().split(/\s+/u);
      return {
        pid: Number(pid),
        parent: Number(parent),
        group: Number(group),
        session: Number(group),
        started: start.join("_"),
        isAlive: !state.startsWith("Z"),
      };
    });
}
