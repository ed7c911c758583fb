/**
 * Detects platform settings that turn a graceful shutdown into a crash, and reports each with its
 * remedy.
 *
 * Each check reads what its platform exposes. The checks run when the node starts, and then every
 * second, because some settings can be detected only by their effects.
 * @see docs/internals/lifecycle.md#platform-settings
 * @module
 */
import fs from "node:fs";
import { join } from "node:path";
import { HearsayError } from "../../../core/kernel/index.ts";
import type { Variables } from "../../../runtime/platform/probes.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";

const CHECK_INTERVAL_MS = 1000;
/**
 * The margin by which a suggested grace period exceeds `closeTimeoutMs`. Docker's 10 s exceed the
 * default by the same margin.
 */
const MARGIN_MS = 2000;
/**
 * A gap between two checks counts as a suspension above this length. A shorter gap may be caused by
 * a busy host or a clock correction.
 */
const SUSPENSION_MS = 10_000;

export interface Host {
  readonly env: Variables;
  /** The application's folder. */
  readonly folder: string;
  /** Whether the cluster can have members on other machines. */
  readonly isNetworked: boolean;
}

/** Returns a description of the problem and its remedy, or `false` if there is none now. */
type Check = () => string | false;

/** Reports each problem once, until the returned function is called. */
export function watchSettings(
  host: Host,
  closeTimeoutMs: number,
  report: (error: HearsayError) => void,
): () => void {
  const pending = new Set([pm2, railway, fly].flatMap((checks) => checks(host, closeTimeoutMs)));
  if (pending.size === 0) return () => {};
  const run = (): void => {
    const problems: string[] = [];
    for (const check of pending) {
      const problem = check();
      if (problem === false) continue;
      problems.push(problem);
      pending.delete(check);
    }
    // All problems are reported in one error, because process warnings with the same code are
    // throttled.
    if (problems.length > 0) report(new HearsayError("ERR_PLATFORM", problems.join(". ")));
  };
  const timer = realTime.setInterval(run, CHECK_INTERVAL_MS).unref();
  run();
  return () => realTime.clearInterval(timer);
}

/**
 * PM2 copies an application's settings into its environment variables. The defaults here come from
 * PM2's `constants.js`.
 */
function pm2({ env }: Host, closeTimeoutMs: number): Check[] {
  if (env["pm_id"] === undefined || env["pm_exec_path"] === undefined) return [];
  const killMs = Number(env["kill_timeout"]) || Number(env["PM2_KILL_TIMEOUT"]) || 1600;
  const listenMs = Number(env["listen_timeout"]) || Number(env["PM2_GRACEFUL_LISTEN_TIMEOUT"]);
  const isCluster = env["exec_mode"] === "cluster_mode";
  const startWith = (setting: string, ms: number): string =>
    `Start the application with --${setting}-timeout ${ms}, or set ${setting}_timeout: ${ms} in its ecosystem file`;
  const earlyStop = "stops the old workers before the new ones have their sessions and maps";
  let hasListened = false;
  return [
    () => tooShort("PM2", killMs, closeTimeoutMs, (ms) => startWith("kill", ms)),
    () =>
      isCluster &&
      !listenMs &&
      `PM2 waits only 3000 ms for a new worker to listen, so after a slower start, \`pm2 reload\` ${earlyStop}. ${startWith("listen", 60_000)}`,
    () => {
      if (!isCluster || !listenMs || hasListened) return false;
      hasListened = isListeningWorker();
      const startMs = Math.round(process.uptime() * 1000);
      return (
        hasListened &&
        startMs > listenMs + CHECK_INTERVAL_MS &&
        `This worker took about ${startMs} ms to listen, but PM2 waits only ${listenMs} ms, so \`pm2 reload\` ${earlyStop}. ${startWith("listen", Math.max(60_000, 2000 * Math.ceil(startMs / 1000)))}`
      );
    },
    // PM2 sends its `shutdown` message on a stop or a restart, but not on a reload
    // (`God.killProcess`).
    () =>
      process.platform === "win32" &&
      env["shutdown_with_message"] !== "true" &&
      !env["PM2_KILL_USE_MESSAGE"] &&
      'On Windows, PM2 kills a process without a signal, so every stop is a crash. Start the application with --shutdown-with-message --wait-ready, call process.send("ready") when it listens, close it at the message "shutdown", and deploy with `pm2 restart --parallel 1` instead of `pm2 reload` (docs/deploy.md#one-machine)',
  ];
}

/**
 * Railway does not document whether a draining time from the service's settings or from
 * `railway.json` appears in the environment variable.
 */
function railway({ env, isNetworked }: Host, closeTimeoutMs: number): Check[] {
  if (!env["RAILWAY_PRIVATE_DOMAIN"] || !isNetworked) return [];
  const variable = "RAILWAY_DEPLOYMENT_DRAINING_SECONDS";
  const platform = env[variable] ? "Railway" : "By default, Railway";
  const remedy = (ms: number): string => `Set the service variable ${variable}=${ms / 1000}`;
  return [
    () => tooShort(platform, 1000 * (Number(env[variable]) || 0), closeTimeoutMs, remedy),
    () =>
      env["npm_lifecycle_event"] !== undefined &&
      "A package manager has started this process, so Railway's SIGTERM may not reach it, and a deployment is then a crash. Set the service's start command to run node directly, such as `node server.mjs`",
  ];
}

/**
 * Fly.io does not expose its settings as environment variables, and only some images contain
 * `fly.toml`.
 */
function fly({ env, folder, isNetworked }: Host, closeTimeoutMs: number): Check[] {
  const app = env["FLY_APP_NAME"];
  if (!app || !isNetworked) return [];
  const toml = textOf(join(folder, "fly.toml"));
  const valueOf = (key: string): string | undefined =>
    new RegExp(`^\\s*${key}\\s*=\\s*["']?([\\w.-]+)`, "mu").exec(toml)?.[1];
  const isOurs = valueOf("app") === app;
  const [, seconds] = /^(\d+)s?$/u.exec(valueOf("kill_timeout") ?? "5") ?? [];
  const remedy = (ms: number): string => `Set kill_timeout = ${ms / 1000} in fly.toml`;
  const ofSuspension =
    'A suspended machine does not leave the cluster, so the others may lose their majority. Set auto_stop_machines = "stop" or "off" in fly.toml';
  const pauseMs = pauseMeter();
  return [
    () =>
      isOurs &&
      seconds !== undefined &&
      tooShort("Fly.io", 1000 * Number(seconds), closeTimeoutMs, remedy),
    () =>
      isOurs &&
      valueOf("auto_stop_machines") === "suspend" &&
      `fly.toml lets Fly.io suspend idle machines. ${ofSuspension}`,
    () => {
      const ms = pauseMs();
      return (
        ms > SUSPENSION_MS &&
        `This machine did not run for ${Math.round(ms / 1000)} s, probably because Fly.io suspended it. ${ofSuspension}`
      );
    },
  ];
}

/**
 * Describes the problem if the platform's grace period is shorter than `closeTimeoutMs`.
 * @param remedy returns the instructions for setting a grace period, which is a whole number of
 * seconds
 */
function tooShort(
  platform: string,
  graceMs: number,
  closeTimeoutMs: number,
  remedy: (graceMs: number) => string,
): string | false {
  if (graceMs >= closeTimeoutMs) return false;
  const neededMs = 1000 * Math.ceil((closeTimeoutMs + MARGIN_MS) / 1000);
  return `${platform} kills this process ${graceMs} ms after asking it to stop, but close() can take ${closeTimeoutMs} ms, so a deployment can lose data or the cluster's majority. ${remedy(neededMs)}`;
}

/**
 * Returns a function that measures how much time has passed since its previous call without the
 * process using the CPU. It reads the wall clock, because a monotonic clock may stop in a suspended
 * virtual machine.
 */
function pauseMeter(): () => number {
  const idleMs = (): number => {
    const { user, system } = process.cpuUsage();
    return realTime.wallMs() - (user + system) / 1000;
  };
  let last = idleMs();
  return () => {
    const before = last;
    last = idleMs();
    return last - before;
  };
}

function isListeningWorker(): boolean {
  const cluster = process.getBuiltinModule("node:cluster") as { worker?: { state?: string } };
  return cluster.worker?.state === "listening";
}

function textOf(path: string): string {
  try {
    return fs.readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
