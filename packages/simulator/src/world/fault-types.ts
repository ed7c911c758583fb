/**
 * The types of the faults in a timeline. Each is the name of the method that injects the fault, or
 * of the faulty store. `command` is a command of a trial's own.
 * @module
 */

export const FAULT_TYPES = [
  "kill",
  "vanish",
  "restart",
  "restartProxy",
  "add",
  "leave",
  "command",
  "calm",
  "pause",
  "resume",
  "slow",
  "stall",
  "stepClock",
  "drift",
  "disk",
  "database",
  "arbiter",
  "partition",
  "bridge",
  "ring",
  "cut",
  "flap",
  "repair",
  "clog",
  "unclog",
  "silence",
  "block",
  "reject",
  "unblock",
  "setLatency",
  "setLoss",
  "setBandwidth",
  "setLine",
  "setMtu",
  "setBlackHole",
  "setJitter",
  "setDuplication",
  "setReplay",
  "setCorruption",
] as const;

export type FaultType = (typeof FAULT_TYPES)[number];
