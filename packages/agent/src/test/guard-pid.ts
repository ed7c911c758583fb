/** A shell word for the process id of a program's guard, which on Linux is its grandparent. */
export const GUARD_PID: string =
  process.platform === "linux" ? `$(cut -d " " -f 4 /proc/$PPID/stat)` : "$PPID";
