/**
 * Checks node state. For each key of an owner, a node must either have the current value or know
 * that its copy is older. No node may have a version that the owner never wrote. After the faults,
 * all nodes must have the same state.
 * @module
 */
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  StateDigest,
  StateChanged,
  StateRow,
} from "../../../hearsay/src/gossip/scuttlebutt/protocol/index.ts";
import type { WorldEvent } from "../world/world-options.ts";
import type { Checker } from "./checker.ts";

/** The methods of a node's state machine that the checker uses. */
export interface StateReader {
  standing(owner: string): StateDigest | undefined;
  of(owner: string, now: Instant): StateRow[];
  owners(): string[];
}

interface Written extends StateDigest {
  readonly rows: readonly StateRow[];
}

interface NodeState {
  /** The node's member name. */
  readonly member: string;
  readonly machine: StateReader;
  /** Identifies the process, whose machine is replaced when its state is saved and restored. */
  readonly startedAt: number;
}

export class Scuttlebutt implements Checker {
  readonly name = "scuttlebutt";
  looks = 0;
  /** The state machine of each node's latest process. */
  readonly #states = new Map<string, NodeState>();
  /** The state that each process of an owner has written, as of its latest change. */
  readonly #written = new Map<string, Map<number, Written>>();
  /**
   * The names that two nodes share. They are not checked, because each of the two nodes lacks the
   * other's writes.
   */
  readonly #contested = new Set<string>();

  /** Registers the state machine of a node's new process. */
  made(node: string, member: string, machine: StateReader, startedAt = 0): void {
    this.#states.set(node, { member, machine, startedAt });
    for (const [other, state] of this.#states) {
      if (other !== node && state.member === member) this.#contested.add(member);
    }
  }

  event({ node, event, at }: WorldEvent): string | undefined {
    if (event.type !== "stateChanged") return undefined;
    const { owner } = event as StateChanged;
    const state = this.#states.get(node);
    if (state === undefined) return undefined;
    if (state.member === owner) {
      this.#note(state, at);
      return undefined;
    }
    return this.#violation(state, owner, at);
  }

  /**
   * Lists the differences between live nodes. Call it after the nodes have had time to converge.
   */
  missing(isThere: (node: string) => boolean, at: Instant): string[] {
    const there = [...this.#states].filter(([node]) => isThere(node));
    const members = new Set(there.map(([, { member }]) => member));
    const missing: string[] = [];
    for (const [node, { machine }] of there) {
      for (const owner of machine.owners()) {
        if (members.has(owner)) continue;
        missing.push(`${node} still has the state of ${owner}, which is gone`);
      }
      for (const [, { member: owner, machine: own }] of there) {
        const [ours, theirs] = [textOf(own.of(owner, at)), textOf(machine.of(owner, at))];
        if (ours === theirs || this.#contested.has(owner)) continue;
        missing.push(
          `${node} has ${theirs || "nothing"} as the state of ${owner}, expected ${ours}`,
        );
      }
    }
    return missing;
  }

  #note({ member, machine, startedAt }: NodeState, at: Instant): void {
    const standing = machine.standing(member);
    if (standing === undefined) return;
    const processes = this.#written.get(member) ?? new Map<number, Written>();
    this.#written.set(member, processes);
    processes.set(startedAt, { ...standing, rows: machine.of(member, at) });
  }

  /**
   * The writes of the process that a copy comes from. Processes that start in the same second share
   * a generation, and only their ranges of versions tell them apart.
   */
  #sourceOf({ owner, generation, version }: StateDigest): Written | undefined {
    const candidates = [...(this.#written.get(owner)?.values() ?? [])]
      .filter((written) => written.generation === generation)
      .toSorted((a, b) => a.version - b.version);
    return candidates.find((written) => written.version >= version) ?? candidates.at(-1);
  }

  #violation({ machine }: NodeState, owner: string, at: Instant): string | undefined {
    const known = machine.standing(owner);
    const written = known && this.#sourceOf(known);
    if (written === undefined || known === undefined || this.#contested.has(owner))
      return undefined;
    this.looks++;
    const held = new Map(machine.of(owner, at).map((row) => [row.key, row]));
    for (const { key, version, value } of written.rows) {
      if (version > known.version) break;
      const own = held.get(key);
      if (own?.version !== version) {
        const what = own === undefined ? "no version" : `version ${own.version}`;
        return `has ${what} of key ${key} of ${owner}, although it is up to date through version ${known.version} and the key was written at version ${version}`;
      }
      if (own.value.join() !== value.join()) {
        return `has different bytes for key ${key} of ${owner} than were written at version ${version}`;
      }
    }
    return undefined;
  }
}

function textOf(rows: readonly StateRow[]): string {
  return rows.map(({ key, version, value }) => `${key}@${version}=${value.length}`).join(" ");
}
