/**
 * The snapshot file of Serf's agent. It records the members, so that a restarted agent can find its
 * cluster again.
 *
 *     alive: web-1 10.0.0.1:7946
 *     not-alive: web-2
 *     clock: 41
 *     leave
 *
 * Each change appends a line, and the file is compacted when it grows large. Serf's agent and ours
 * can read each other's snapshots.
 * @module
 */
import { appendFileSync } from "node:fs";
import { CommandError, UsageError } from "@hearsay/terminal";
import type { HearsayNode, Logger, MemberView } from "hearsay";
import { readUpTo } from "../files/bounded-read.ts";
import { replaceFile } from "../files/replace-file.ts";

/** The interval at which the Lamport clocks are saved. This is Serf's clockUpdateInterval. */
const CLOCKS_EVERY_MS = 500;

/**
 * The file is compacted when it exceeds both `MIN_BYTES` and `BYTES_A_MEMBER` per member. Both
 * values are Serf's.
 */
const MIN_BYTES = 128 * 1024;
const BYTES_A_MEMBER = 256;

const CLOCKS = { clock: "members", "event-clock": "events", "query-clock": "queries" } as const;

type SnapshotNode = Pick<HearsayNode, "name" | "on" | "join" | "serf">;

export class SerfSnapshot {
  readonly #file: string;
  readonly #logger: Pick<Logger, "info" | "warn">;
  readonly #members: Map<string, string>;
  /** The last used Lamport time of each clock, keyed by the keyword of its line. */
  readonly #clocks: Map<string, number>;
  #offs: readonly (() => void)[] = [];
  #bytes: number;
  #timer: NodeJS.Timeout | undefined;
  #hasFailed = false;
  /** Whether the file lacks lines, or ends in the middle of one. */
  #isIncomplete: boolean;
  /** Whether another member is already known, so that `rejoin` can stop trying. */
  #hasPeers = false;
  #isClosed = false;

  /**
   * Reads the file, if it exists.
   * @param rejoins whether to keep the recorded members even if this node left the cluster
   * @throws CommandError if the file cannot be read
   */
  constructor(file: string, rejoins: boolean, logger: Pick<Logger, "info" | "warn">) {
    this.#file = file;
    this.#logger = logger;
    const text = readSnapshot(file);
    const { members, clocks, hasLeft } = contentOf(text, rejoins);
    if (hasLeft) {
      const remedy = "use --rejoin to join them, or --join to name another member";
      logger.info(
        { file },
        `this node left the cluster, so it does not join the members of the snapshot; ${remedy}`,
      );
    }
    this.#members = members;
    this.#clocks = clocks;
    this.#bytes = Buffer.byteLength(text);
    this.#isIncomplete = text !== "" && !text.endsWith("\n");
  }

  /** Records the node's members and clocks from now on. */
  follow(node: SnapshotNode): void {
    const alive = ({ member }: { member: MemberView }): void => {
      this.#hasPeers ||= member.name !== node.name;
      if (this.#members.get(member.name) === member.address) return;
      this.#members.set(member.name, member.address);
      this.#append(`alive: ${member.name} ${member.address}`);
    };
    const gone = ({ member }: { member: MemberView }): void => {
      const isOther = member.name !== node.name;
      if (isOther && this.#members.delete(member.name)) this.#append(`not-alive: ${member.name}`);
    };
    this.#offs = [
      node.on("join", alive),
      node.on("update", alive),
      node.on("leave", gone),
      node.on("fail", gone),
    ];
    this.#timer = setInterval(() => this.#noteClocks(node), CLOCKS_EVERY_MS).unref();
  }

  /**
   * @param hasLeft whether this node has left the cluster, in which case Serf does not rejoin the
   * old members automatically
   * @returns whether the file is up to date
   */
  close(hasLeft: boolean): boolean {
    this.#isClosed = true;
    for (const off of this.#offs) off();
    clearInterval(this.#timer);
    if (hasLeft) this.#append("leave");
    else if (this.#hasFailed) this.#write("");
    return !this.#hasFailed;
  }

  /**
   * Restores the clocks of the previous agent process in a node that has just started, so that
   * nothing is delivered twice.
   * @param catchesUp whether the node's first join replays the events that it missed while it was
   * down
   */
  async resume({ name, serf }: SnapshotNode, catchesUp: boolean): Promise<void> {
    // An agent that was killed soon after joining has recorded members, but no clocks.
    if (this.#clocks.size > 0) {
      const next = (line: string): number => (this.#clocks.get(line) ?? 0) + 1;
      const [members, events, queries] = [next("clock"), next("event-clock"), next("query-clock")];
      await serf.resume({ members, events, queries });
    }
    const hasOthers = [...this.#members.keys()].some((member) => member !== name);
    if (catchesUp && hasOthers) await serf.replay();
  }

  /**
   * Joins one of the members that were last recorded as alive. One responding member is enough,
   * because it knows the others.
   */
  async rejoin(node: SnapshotNode): Promise<void> {
    const previous = [...this.#members].filter(([name]) => name !== node.name);
    for (const [name, address] of previous.toSorted(() => Math.random() - 0.5)) {
      if (this.#hasPeers || this.#isClosed) return;
      try {
        await node.join(address);
        this.#logger.info({ name, address }, "joined a member from the snapshot");
        return;
      } catch {
        // Try the next member.
      }
    }
    if (previous.length === 0 || this.#isClosed) return;
    const remedy = "name a running member with --join";
    this.#logger.warn({ tried: previous.length }, `no member of the snapshot answers; ${remedy}`);
  }

  #noteClocks({ serf }: SnapshotNode): void {
    for (const [line, clock] of Object.entries(CLOCKS)) {
      // Serf writes the last time that was used, not the next one.
      const time = serf.clocks[clock] - 1;
      if (time <= (this.#clocks.get(line) ?? 0)) continue;
      this.#clocks.set(line, time);
      this.#append(`${line}: ${time}`);
    }
  }

  #append(line: string): void {
    this.#write(recordOf(line));
  }

  #write(text: string): void {
    try {
      const max = Math.max(MIN_BYTES, BYTES_A_MEMBER * this.#members.size);
      if (this.#isIncomplete || this.#bytes + text.length > max) this.#compact();
      appendFileSync(this.#file, text, { mode: 0o600 });
      this.#bytes += Buffer.byteLength(text);
      this.#hasFailed = false;
    } catch (error) {
      if (!this.#hasFailed) {
        this.#logger.warn({ err: error, file: this.#file }, "the snapshot cannot be written");
      }
      this.#hasFailed = true;
      this.#isIncomplete = true;
    }
  }

  #compact(): void {
    const lines = [
      ...Array.from(this.#members, ([name, address]) => `alive: ${name} ${address}`),
      ...Array.from(this.#clocks, ([line, time]) => `${line}: ${time}`),
    ];
    const text = lines.map(recordOf).join("");
    replaceFile(this.#file, text);
    this.#isIncomplete = false;
    this.#bytes = Buffer.byteLength(text);
  }
}

/** Replaces line breaks, because a line break in a member's name would start a new record. */
function recordOf(line: string): string {
  return `${line.replaceAll(/[\r\n]/gu, " ")}\n`;
}

/**
 * The maximum size, in bytes, of the file of `--serf-snapshot`. An agent that is given a larger
 * file exits with status 2. A snapshot is compacted at 256 bytes for each member, so the limit is
 * enough for 250,000 members.
 */
const MAX_SNAPSHOT_BYTES = 64 << 20;

/** @throws CommandError, UsageError */
function readSnapshot(file: string): string {
  try {
    return readUpTo("--serf-snapshot", file, MAX_SNAPSHOT_BYTES).toString();
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return "";
    throw new CommandError(`--serf-snapshot: cannot read ${file}: ${message}`);
  }
}

interface SnapshotContent {
  /** The addresses of the members that were last recorded as alive, keyed by name. */
  readonly members: Map<string, string>;
  readonly clocks: Map<string, number>;
  /** Whether this node left the cluster, and no member has been recorded since. */
  readonly hasLeft: boolean;
}

/** Parses a snapshot. An incomplete last line is ignored. */
function contentOf(text: string, rejoins: boolean): SnapshotContent {
  let hasLeft = false;
  const members = new Map<string, string>();
  const clocks = new Map<string, number>();
  for (const line of text.split("\n").slice(0, -1)) {
    const [, name, address] = /^alive: (.+) (\S+)$/su.exec(line) ?? [];
    const [, clock, time] = /^((?:event-|query-)?clock): (\d{1,15})$/u.exec(line) ?? [];
    if (name !== undefined && address !== undefined) {
      members.set(name, address);
      hasLeft = false;
    } else if (clock !== undefined) clocks.set(clock, Number(time));
    else if (line.startsWith("not-alive: ")) members.delete(line.slice("not-alive: ".length));
    else if (line === "leave" && !rejoins) {
      members.clear();
      clocks.clear();
      hasLeft = true;
    }
  }
  return { members, clocks, hasLeft };
}
