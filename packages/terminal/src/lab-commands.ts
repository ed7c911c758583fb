/**
 * The commands that `@hearsay/lab` implements. The agent lists them in its help, even if that
 * package is not installed.
 * @module
 */

/** The lab's commands. `usage` is the synopsis that appears in the list of all commands. */
export const LAB_COMMANDS = {
  sim: {
    usage: "sim",
    description: "simulate clusters: run scenarios, search for bugs, measure and compare",
  },
  papers: {
    usage: "papers [options] [paper] [cases...]",
    description: "compare the results of hearsay with those of papers",
  },
  experiment: {
    usage: "experiment [args...]",
    description: "run an experiment in the simulator, with any parameters",
  },
  replay: {
    usage: "replay [options] <file>",
    description: "run a recorded node again, and compare the results",
  },
} as const;
