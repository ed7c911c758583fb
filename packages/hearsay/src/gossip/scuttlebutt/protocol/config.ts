/**
 * Options of the per-member state, and their validation.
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
 * Which changes are sent first when they do not all fit into the budget. With `fair`, members get
 * equal shares of the bytes in turn, so a small key does not wait for a large key. With `breadth`,
 * members get equal numbers of keys. With `depth`, the member with the most missing keys goes
 * first.
 */
export type DeltaOrder = "fair" | "breadth" | "depth";

/** Timing, limits and ordering of the exchanges that replicate per-member state. */
export interface StateConfig {
  /**
   * The interval between the exchanges that a node starts while nothing is changing, in
   * milliseconds.
   * @default 1000
   */
  readonly intervalMs: number;
  /**
   * The interval between exchanges while changes are spreading, in milliseconds. It must not exceed
   * `intervalMs`.
   * @default 200
   */
  readonly eagerMs: number;
  /**
   * How nodes find differences. `summary` compares checksums over groups of members. `full` sends a
   * 20-byte digest of every member in each exchange.
   * @default "summary"
   */
  readonly digest: "summary" | "full";
  /** Which changes are sent first when they do not all fit into the budget. */
  readonly order: DeltaOrder;
  /** The maximum size of a packet, in bytes. @default 1200 */
  readonly packetBytes: number;
  /**
   * The maximum size of the changes that one step of an exchange carries, in bytes. It must be at
   * least `packetBytes`.
   * @default 8192
   */
  readonly budgetBytes: number;
  /**
   * The maximum number of keys in one step of an exchange. With `Infinity`, only `budgetBytes`
   * applies.
   * @default Infinity
   */
  readonly budgetKeys: number;
  /**
   * A node uses a stream if it is missing more than this many bytes, or if it is missing a value
   * that does not fit into a packet.
   * @default 32768
   */
  readonly streamBytes: number;
  /**
   * Whether dead members and seeds also receive gossip, with the same probabilities as in
   * Cassandra. This reconnects the sides of a partition.
   * @default true
   */
  readonly toDeadAndSeeds: boolean;
  /**
   * How long the tombstone of a deleted key is kept, in milliseconds. It should exceed a member's
   * usual downtime, because a member that returns later must receive the owner's whole state.
   * @default 1 hour
   */
  readonly graceMs: number;
  /**
   * The upper bound for the random first version of a generation, which distinguishes two processes
   * that start in the same second. With 0, versions start at 1.
   * @default 65,536
   */
  readonly versionsBelow: number;
  /**
   * The maximum size of a key, in bytes of UTF-8. A longer key is rejected with `ERR_OPTION`.
   * Received keys may have up to 1,024 bytes (`tooLarge`).
   * @default 256
   */
  readonly maxKeyBytes: number;
  /**
   * The maximum size of a value, in bytes. A larger value is rejected with `ERR_MESSAGE_TOO_LARGE`.
   * Received values may have up to 1 MiB (`tooLarge`).
   * @default 65,536
   */
  readonly maxValueBytes: number;
  /**
   * The maximum number of keys of one member. Tombstones are dropped early to free capacity.
   * Further local keys are rejected with `ERR_QUEUE_FULL`, and received keys are ignored
   * (`ownerTooLarge`).
   * @default 1024
   */
  readonly maxKeys: number;
  /**
   * The maximum size of one member's state in bytes, counting 32 extra bytes for each key. Further
   * local writes are rejected with `ERR_QUEUE_FULL`, and received writes are ignored
   * (`ownerTooLarge`).
   * @default 1 MiB
   */
  readonly maxOwnerBytes: number;
  /**
   * The maximum total size of the state of all members, in bytes. Further state is not stored
   * (`stateFull`).
   * @default 256 MiB
   */
  readonly maxBytes: number;
}

/**
 * A packet must have space for the digest of an owner with a long name, a range and the headers.
 */
export const MIN_PACKET_BYTES = 192;

export const STATE_OPTIONS: OptionTable<StateConfig> = optionTable<StateConfig>(
  {
    // Cassandra gossips at the same interval.
    intervalMs: option.integer(1, HOUR_MS, 1000),
    // The interval at which memberlist gossips in a LAN.
    eagerMs: option.integer(1, HOUR_MS, 200),
    digest: option.oneOf(["summary", "full"], "summary"),
    order: option.oneOf(["fair", "breadth", "depth"], "fair"),
    // A packet is smaller than memberlist's 1400 bytes. One step of an exchange has about seven
    // packets, and a stream is used for data that would take more than four steps.
    packetBytes: option.integer(MIN_PACKET_BYTES, 65_000, 1200),
    budgetBytes: option.integer(MIN_PACKET_BYTES, 1 << 20, 8192),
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
    // A longer time keeps more tombstones, and a shorter time causes more transfers of whole
    // states.
    graceMs: option.integer(1, 31 * DAY_MS, HOUR_MS),
    // With this range, two processes rarely pick the same first version, and versions stay short on
    // the wire.
    versionsBelow: option.integer(0, 1 << 24, 65_536),
    // These limits are small because each node stores the state of all members.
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
