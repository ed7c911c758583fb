/**
 * Detects lost writes of a map, by recording which writes were acknowledged and which processes
 * have them.
 *
 *     begin ─▶ set or delete ─▶ acknowledged ─▶ look, look, …
 *                                  ├─ a process had the write and has an older value: write lost
 *                                  └─ all processes that had it have exited: no guarantee applies
 *
 * Each key has one writer at a time, so the writes of a key can be numbered, and a replica has
 * either the latest write or an older write.
 * @module
 */

/** A process, that is, one lifetime of a node. */
interface NamedNode {
  readonly name: string;
}

/**
 * Returns the number of the write that a node has for a key, or `undefined` if the key is missing.
 */
export type ReadWrite<Node> = (node: Node, key: string) => number | undefined;

interface Key<Node> {
  readonly kinds: ("set" | "delete")[];
  /** The last acknowledged write, and the processes that have this write or a later write. */
  claim: { readonly write: number; readonly replicas: ReadonlySet<Node> } | undefined;
}

export class WriteHistory<Node extends NamedNode> {
  readonly #keys = new Map<string, Key<Node>>();
  readonly #read: ReadWrite<Node>;
  /** The number of comparisons made. */
  looks = 0;

  constructor(read: ReadWrite<Node>) {
    this.#read = read;
  }

  /**
   * Records the start of a write. Returns the number of the write, which the value must contain.
   */
  begin(key: string, kind: "set" | "delete"): number {
    const known: Key<Node> = this.#keys.get(key) ?? { kinds: [], claim: undefined };
    this.#keys.set(key, known);
    return known.kinds.push(kind) - 1;
  }

  /**
   * Whether a process has the most recently started write of a key. If so, its next write must
   * replace all earlier writes.
   */
  isUpToDate(node: Node, key: string): boolean {
    const last = (this.#keys.get(key)?.kinds.length ?? 0) - 1;
    return this.#read(node, key) === (last < 0 ? undefined : last);
  }

  acknowledged(key: string, write: number, writer: Node): void {
    const known = this.#keys.get(key);
    if (known !== undefined) known.claim = { write, replicas: new Set([writer]) };
  }

  /** @throws Error if a running process no longer has a write that it had */
  look(running: readonly Node[]): void {
    for (const [name, key] of this.#keys) {
      const { claim } = key;
      if (claim === undefined) continue;
      const replicas = running.filter((node) => {
        const view = this.#viewOf(node, name, key, claim.write);
        if (view === "older" && claim.replicas.has(node)) throw this.#lost(node, name, claim.write);
        return view === "has" || (view === "unclear" && claim.replicas.has(node));
      });
      key.claim = replicas.length === 0 ? undefined : { ...claim, replicas: new Set(replicas) };
    }
  }

  /** @throws Error if one of the running processes lacks an acknowledged write */
  check(running: readonly Node[]): void {
    this.look(running);
    for (const [name, key] of this.#keys) {
      if (key.claim === undefined) continue;
      const { write } = key.claim;
      const lacking = running.find((node) => this.#viewOf(node, name, key, write) === "older");
      if (lacking !== undefined) throw this.#lost(lacking, name, write);
    }
  }

  /** A missing key may have been deleted by a later write, or may never have arrived. */
  #viewOf(
    node: Node,
    name: string,
    { kinds }: Key<Node>,
    write: number,
  ): "has" | "older" | "unclear" {
    this.looks++;
    const present = this.#read(node, name);
    if (present !== undefined) return present >= write ? "has" : "older";
    return kinds.includes("delete", write) ? "unclear" : "older";
  }

  #lost(node: Node, key: string, write: number): Error {
    const has = this.#read(node, key);
    const what = has === undefined ? "nothing" : `write ${has}`;
    return new Error(`${node.name} has lost write ${write} of key ${key}, and has ${what}`);
  }
}
