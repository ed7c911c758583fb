/**
 * Options of the state that each node owns, and their checks.
 * @module
 */
import { checkInteger, optionError, withDefaults } from "../kernel/index.ts";

/**
 * Whose changes go first if not all fit the budget. `fair`: all owners get the same bytes, in
 * turns, so that a small key does not wait for a large one. `breadth`: all get the same number of
 * keys. `depth`: the owner with most missing keys goes first.
 */
export type DeltaOrder = "fair" | "breadth" | "depth";

/** Pace, limits and order of three-way exchanges. */
export interface StateConfig {
  /**
   * Ms between two exchanges that a node begins while nothing changes. Range 1..3,600,000. @default
   * 1000
   */
  readonly intervalMs: number;
  /** The same while there is news. Range 1..`intervalMs`. @default 200 */
  readonly eagerMs: number;
  /**
   * How nodes find differences. `summary`: by sums over parts of the owners. `full`: by the digests
   * of all owners, 20 bytes each, in every exchange. @default "summary"
   */
  readonly digest: "summary" | "full";
  /** Whose changes go first if not all fit. */
  readonly order: DeltaOrder;
  /** Bytes of one packet. Range 192..65,000. @default 1200 */
  readonly packetBytes: number;
  /** Bytes of changes in one step of an exchange. Range `packetBytes`..1,048,576. @default 8192 */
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
   * returns later gets the whole state of the owner. Range 1..31 days. @default 1 hour
   */
  readonly graceMs: number;
  /**
   * Versions of a run start at a random number below this, which distinguishes two runs that begin
   * in the same second; 0 starts at 1. Range 0..16,777,216. @default 65,536
   */
  readonly versionsBelow: number;
  /**
   * Bytes of a key in UTF-8. Longer ones are refused with `ERR_OPTION`. Received ones may have
   * 1,024 (`tooLarge`). Range 1..1024. @default 256
   */
  readonly maxKeyBytes: number;
  /**
   * Bytes of a value. Larger ones are refused with `ERR_MESSAGE_TOO_LARGE`. Received ones may have
   * 1 MiB (`tooLarge`). Range 1..1,048,576. @default 65,536
   */
  readonly maxValueBytes: number;
  /**
   * Keys of one member. Deletions are forgotten early if their room is needed. More are refused
   * with `ERR_QUEUE_FULL`; those of others are ignored (`ownerTooLarge`). Range 1..65,536. @default
   * 1024
   */
  readonly maxKeys: number;
  /**
   * Bytes of the state of one member, with 32 for each key. More are refused with `ERR_QUEUE_FULL`;
   * those of others are ignored (`ownerTooLarge`). Range 1024..16 MiB. @default 1 MiB
   */
  readonly maxOwnerBytes: number;
  /**
   * Bytes of the state of all members. More are not stored (`stateFull`). Range 1024..2 GiB.
   * @default 256 MiB
   */
  readonly maxBytes: number;
}

/** The defaults of `StateConfig`. */
export const STATE_DEFAULTS: StateConfig = {
  // Cassandra's interval.
  intervalMs: 1000,
  // The interval at which memberlist gossips in a LAN.
  eagerMs: 200,
  digest: "summary",
  order: "fair",
  // A packet below memberlist's 1400 bytes, about seven of them in a step, and a stream for more
  // than four steps.
  packetBytes: 1200,
  budgetBytes: 8192,
  budgetKeys: Infinity,
  streamBytes: 32_768,
  toDeadAndSeeds: true,
  // A longer time keeps more tombstones, and a shorter one sends more whole states.
  graceMs: 3_600_000,
  // Two runs rarely draw the same start, and versions stay short on the wire.
  versionsBelow: 65_536,
  // Each node stores the state of all members.
  maxKeyBytes: 256,
  maxValueBytes: 65_536,
  maxKeys: 1024,
  maxOwnerBytes: 1 << 20,
  maxBytes: 1 << 28,
};

/** The digest of an owner with a long name must fit, with a range and its surroundings. */
export const LEAST_PACKET_BYTES = 192;

/** Configurations that are checked already. The nodes of an experiment share one. */
const RESOLVED = new WeakSet<object>([STATE_DEFAULTS]);
const ORDERS: ReadonlySet<unknown> = new Set<DeltaOrder>(["fair", "breadth", "depth"]);

/**
 * Fills defaults and checks every rule.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveStateConfig(partial: Partial<StateConfig> = STATE_DEFAULTS): StateConfig {
  if (RESOLVED.has(partial)) return partial as StateConfig;
  const config: StateConfig = withDefaults(STATE_DEFAULTS, partial);
  const { intervalMs, digest, order, packetBytes, budgetKeys, toDeadAndSeeds } = config;
  checkInteger("intervalMs", intervalMs, 1, 3_600_000);
  checkInteger("eagerMs", config.eagerMs, 1, 3_600_000);
  if (config.eagerMs > intervalMs) {
    throw optionError("eagerMs", `at most intervalMs (${intervalMs})`, config.eagerMs);
  }
  if (digest !== "summary" && digest !== "full") {
    throw optionError("digest", "summary or full", digest);
  }
  if (!ORDERS.has(order)) throw optionError("order", "fair, breadth or depth", order);
  checkInteger("packetBytes", packetBytes, LEAST_PACKET_BYTES, 65_000);
  checkInteger("budgetBytes", config.budgetBytes, packetBytes, 1 << 20);
  if (budgetKeys !== Infinity) checkInteger("budgetKeys", budgetKeys, 1, 1 << 20);
  checkInteger("streamBytes", config.streamBytes, 1024, 1 << 30);
  if (typeof toDeadAndSeeds !== "boolean") {
    throw optionError("toDeadAndSeeds", "true or false", toDeadAndSeeds);
  }
  checkInteger("graceMs", config.graceMs, 1, 31 * 86_400_000);
  checkInteger("versionsBelow", config.versionsBelow, 0, 1 << 24);
  checkInteger("maxKeyBytes", config.maxKeyBytes, 1, 1024);
  checkInteger("maxValueBytes", config.maxValueBytes, 1, 1 << 20);
  checkInteger("maxKeys", config.maxKeys, 1, 65_536);
  checkInteger("maxOwnerBytes", config.maxOwnerBytes, 1024, 16 << 20);
  checkInteger("maxBytes", config.maxBytes, 1024, 2_147_483_647);
  RESOLVED.add(config);
  return config;
}
