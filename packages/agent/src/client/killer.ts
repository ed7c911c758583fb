/**
 * Kills a program whose guard has died. The guard's watchdog starts this process, with the
 * program's sessions as arguments.
 * @module
 */
import { ProgramProcesses } from "./program-processes.ts";

new ProgramProcesses(process.argv.slice(2)).kill();
