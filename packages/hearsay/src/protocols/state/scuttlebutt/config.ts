/**
 * Options of the state that each node owns, and their checks.
 * @module
 */
import {
  checkInteger,
  DAY_MS,
  HOUR_MS,
  option,
  optionError,
  optionTable,
} from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";

/**
 * Whose changes go first if not all fit the budget. `fair`: all owners get the same bytes, in
 * turns, so that a small key does not wait for a large one. `breadth`: all get the same number of
 * keys. `depth`: the owner with most missing keys goes first.
 */
export type DeltaOrder = "fair" | "breadth" | "depth";

/** Pace, limits and order of three-way exchanges. */
export interface StateConfig {
  /**
   * Ms between two exchanges that a node begins while nothing changes. @default
   * 1000
   */
  readonly intervalMs: number;
  /** The same while there is news; at most `intervalMs`. @default 200 */
  readonly eagerMs: number;
  /**
   * How nodes find differences. `summary`: by sums over parts of the owners. `full`: by the digests
   * of all owners, 20 bytes each, in every exchange. @default "summary"
   */
  readonly digest: "summary" | "full";
  /** Whose changes go first if not all fit. */
  readonly order: DeltaOrder;
  /** Bytes of one packet. @default 1200 */
  readonly packetBytes: number;
  /** Bytes of changes in one step of an exchange; at least `packetBytes`. @default 8192 */
  readonly budgetBytes: number;
  /**
   * Keys in one step of an exchange; `Infinity` leaves the limit to the bytes. @default Infinity
   */
  readonly budgetKeys: number;
  /**
   * A node that lacks more bytes than this, or a value that fits no packet, uses a stream. @default
   * 32768
   */
  readonly streamBytes: number;
  /**
   * Whether dead members and seeds also get gossip, with Cassandra's probabilities. This reconnects
   * parts that were cut off. @default true
   */
  readonly toDeadAndSeeds: boolean;
  /**
   * Ms for which a deletion is remembered: longer than a member is usually away. A member that
   * returns later gets the whole state of the owner. @default 1 hour
   */
  readonly graceMs: number;
  /**
   * Versions of a run start at a random number below this, which distinguishes two runs that begin
   * in the same second; 0 starts at 1. @default 65,536
   */
  readonly versionsBelow: number;
  /**
   * Bytes of a key in UTF-8. Longer ones are refused with `ERR_OPTION`. Received ones may have
   * 1,024 (`tooLarge`). @default 256
   */
  readonly maxKeyBytes: number;
  /**
   * Bytes of a value. Larger ones are refused with `ERR_MESSAGE_TOO_LARGE`. Received ones may have
   * 1 MiB (`tooLarge`). @default 65,536
   */
  readonly maxValueBytes: number;
  /**
   * Keys of one member. Deletions are forgotten early if their room is needed. More are refused
   * with `ERR_QUEUE_FULL`; those of others are ignored (`ownerTooLarge`). @default
   * 1024
   */
  readonly maxKeys: number;
  /**
   * Bytes of the state of one member, with 32 for each key. More are refused with `ERR_QUEUE_FULL`;
   * those of others are ignored (`ownerTooLarge`). @default 1 MiB
   */
  readonly maxOwnerBytes: number;
  /**
   * Bytes of the state of all members. More are not stored (`stateFull`).
   * @default 256 MiB
   */
  readonly maxBytes: number;
}

/** The digest of an owner with a long name must fit, with a range and its surroundings. */
export const LEAST_PACKET_BYTES = 192;

export const STATE_OPTIONS: OptionTable<StateConfig> = optionTable<StateConfig>(
  {
    // Cassandra's interval.
    intervalMs: option.integer(1, HOUR_MS, 1000),
    // The interval at which memberlist gossips in a LAN.
    eagerMs: option.integer(1, HOUR_MS, 200),
    digest: option.oneOf(["summary", "full"], "summary"),
    order: option.oneOf(["fair", "breadth", "depth"], "fair"),
    // A packet below memberlist's 1400 bytes, about seven of them in a step, and a stream for more
    // than four steps.
    packetBytes: option.integer(LEAST_PACKET_BYTES, 65_000, 1200),
    budgetBytes: option.integer(LEAST_PACKET_BYTES, 1 << 20, 8192),
    budgetKeys: option.parsed(
      "a whole number in 1..1048576, or Infinity",
      (name, value) => {
        if (value !== Infinity) checkInteger(name, value, 1, 1 << 20);
        return value as number;
      },
      Infinity,
    ),
    streamBytes: option.integer(1024, 1 << 30, 32_768),
    toDeadAndSeeds: option.boolean(true),
    // A longer time keeps more tombstones, and a shorter one sends more whole states.
    graceMs: option.integer(1, 31 * DAY_MS, HOUR_MS),
    // Two runs rarely draw the same start, and versions stay short on the wire.
    versionsBelow: option.integer(0, 1 << 24, 65_536),
    // Each node stores the state of all members.
    maxKeyBytes: option.integer(1, 1024, 256),
    maxValueBytes: option.integer(1, 1 << 20, 65_536),
    maxKeys: option.integer(1, 65_536, 1024),
    maxOwnerBytes: option.integer(1024, 16 << 20, 1 << 20),
    maxBytes: option.integer(1024, 2_147_483_647, 1 << 28),
  },
  {
    isShared: true,
    check({ intervalMs, eagerMs, packetBytes, budgetBytes }) {
      if (eagerMs > intervalMs)
        throw optionError("eagerMs", `at most intervalMs (${intervalMs})`, eagerMs);
      checkInteger("budgetBytes", budgetBytes, packetBytes, 1 << 20);
    },
  },
);

/** The defaults of `StateConfig`. */
export const STATE_DEFAULTS: StateConfig = STATE_OPTIONS.defaults;

/**
 * Checks the options and fills in the defaults.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveStateConfig(partial?: Partial<StateConfig>): StateConfig {
  return STATE_OPTIONS.resolve(partial);
}
