/**
 * What the benchmarks of several processes share: processes that are asked questions, and answer them.
 * @module
 */
import { fork } from "node:child_process";

/** The same in all processes of a machine. */
export const milliseconds = () => Number(process.hrtime.bigint()) / 1e6;

export const sum = (rows, field) => rows.reduce((total, row) => total + row[field], 0);

/** The value of `--name`, which is taken out of `args`. */
export function option(args, name, value) {
  const at = args.indexOf(`--${name}`);
  return at < 0 ? value : args.splice(at, 2)[1];
}

/** Whether this process was started by `Child`. */
export const isChild = () => process.send !== undefined;

/** The next message of a process. Rejects if the process ends first, as it does when a package is missing. */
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

/** A process that runs `file`, as the leader sees it. */
export class Child {
  #child;

  /** With `hasOwnNetwork`, the process runs in a new network namespace of Linux. */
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

/** Answers the questions of the process that has started this one. */
export function serve(answers) {
  process.on("message", async (question) => {
    process.send((await answers[question.type](question)) ?? {});
  });
}
