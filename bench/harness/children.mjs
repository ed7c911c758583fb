/**
 * Helpers for multi-process benchmarks, in which a parent process sends requests to its child
 * processes.
 * @module
 */
import { fork } from "node:child_process";

/** Reads a clock that all processes of a machine share. */
export const milliseconds = () => Number(process.hrtime.bigint()) / 1e6;

export const sum = (rows, field) => rows.reduce((total, row) => total + row[field], 0);

/**
 * Removes the option `--name` from `args` and returns its value. Returns `value` if the option is
 * absent.
 */
export function option(args, name, value) {
  const at = args.indexOf(`--${name}`);
  return at < 0 ? value : args.splice(at, 2)[1];
}

/** Returns whether this process was started by `Child`. */
export const isChild = () => process.send !== undefined;

/**
 * Resolves with the next message from a child process. Rejects if the process exits first, which
 * happens when a package is missing.
 */
export function next(child) {
  return new Promise((resolve, reject) => {
    const onExit = () => reject(new Error("a process of the benchmark has ended"));
    child.once("exit", onExit);
    child.once("message", (message) => {
      child.off("exit", onExit);
      resolve(message);
    });
  });
}

/** The parent's handle to a child process that runs `file`. */
export class Child {
  #child;

  /** With `hasOwnNetwork`, the process runs in a new Linux network namespace. */
  constructor(file, { hasOwnNetwork = false } = {}) {
    const launcher = hasOwnNetwork && {
      execPath: "unshare",
      execArgv: [process.getuid() === 0 ? "-n" : "-rn", process.execPath, ...process.execArgv],
    };
    this.#child = fork(file, { serialization: "advanced", ...launcher });
  }

  ask(question) {
    this.#child.send(question);
    return next(this.#child);
  }

  end(signal = "SIGTERM") {
    this.#child.kill(signal);
  }
}

export const askAll = (children, question) =>
  Promise.all(children.map((child) => child.ask(question)));

/** Answers the requests of the parent process. */
export function serve(answers) {
  // A node would otherwise transfer its data for seconds, and disturb the next measurement.
  process.on("SIGTERM", () => process.exit(0));
  process.on("message", async (question) => {
    process.send((await answers[question.type](question)) ?? {});
  });
}
