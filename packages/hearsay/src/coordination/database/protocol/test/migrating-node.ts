/** A scripted node with the further map "n", a real plain store for it, and a database that answers by itself. */
import { decodeUtf8, encodeUtf8 } from "../../../../core/codec/index.ts";
import type { DatabaseRow, RowKey, RowWrite } from "../../../../core/kernel/index.ts";
import { stampOf } from "../../../../gossip/crdt/index.ts";
import type { MapStore } from "../../../../gossip/maps/protocol/index.ts";
import { Scene } from "../../../../gossip/maps/protocol/test/scene.ts";
import type { DurableCommand } from "../events.ts";
import { idOf } from "../state.ts";
import { ScriptedNode } from "./scripted-node.ts";

export class MigratingNode extends ScriptedNode {
  readonly store: MapStore;
  readonly #scene: Scene;
  readonly #rows: Map<string, DatabaseRow>;

  /** `stored` describes the node's disk. The node has not joined its cluster yet. */
  constructor(rows: DatabaseRow[] = [], stored: object = {}) {
    const scene = new Scene();
    const { store } = scene.node("b");
    super([], { plain: { name: "plain", store: () => store, wallMs: () => 0 } });
    this.store = store;
    this.#scene = scene;
    this.#rows = new Map(rows.map((row) => [idOf(row), row]));
    this.tell("open");
    this.tell("stored", { hasSnapshot: false, hasDisk: false, ...stored });
  }

  get isPlainOpen(): boolean {
    return this.history.eventsOf("plainWanted").at(-1)?.isOpen === true;
  }

  /** A command for the map, and all that follows at once. */
  tell(type: DurableCommand["type"], fields: object = {}): this {
    this.command({ type, map: "n", ...fields } as DurableCommand);
    this.serve();
    return this;
  }

  /** Lets time pass, and answers all calls. */
  serve(ms = 0): void {
    const end = this.now + ms;
    for (let i = 0; i < 1000; i++) {
      this.run(0);
      for (const { mutation } of this.commands.splice(0)) this.#mutate(mutation);
      if (this.#answer()) continue;
      if (this.now === end) return;
      this.now = Math.min(end, this.machine.deadline);
    }
    throw new Error("the machine never becomes idle");
  }

  /** A write of a plain replica at this time. */
  writePlain(key: string, ms: number, text?: string, more: object = {}): void {
    const value = text === undefined ? undefined : encodeUtf8(text);
    this.#mutate({ type: "committed", rows: [{ key, order: stampOf(ms), value, ...more }] });
    this.command({ type: "plainChanged", map: "n", keys: [key] });
  }

  plainValue(key: string): string | undefined {
    const [value] = this.store.values(key);
    return value && decodeUtf8(value);
  }

  hasMark(mark: string): boolean {
    return this.#find({ map: mark, key: "n" })?.value !== undefined;
  }

  #mutate(mutation: object): void {
    this.store.mutate(mutation, { ...this.#scene.turn, wallMs: this.databaseMs });
  }

  #find(key: RowKey): DatabaseRow | undefined {
    return this.#rows.get(idOf(key));
  }

  #answer(): boolean {
    const all = [...this.#rows.values()].filter(({ map }) => map === "n");
    if (this.isCalling("load")) this.next("load").answer(all);
    else if (this.isCalling("changes")) this.next("changes").answer(all);
    else if (this.isCalling("read")) {
      const { keys, answer } = this.next("read");
      answer(keys.flatMap((key) => this.#find(key) ?? []));
    } else if (this.isCalling("write")) {
      const { writes, answer } = this.next("write");
      answer(writes.map((write) => ({ isWritten: true, row: this.#write(write) })));
    } else return false;
    return true;
  }

  /** The database has no other writers, so each write succeeds. */
  #write(write: RowWrite): DatabaseRow {
    const stamp =
      write.stamp ?? Math.max(this.databaseMs * 1000, (this.#find(write)?.stamp ?? 0) + 1);
    const expiresAt = write.ttlMs === undefined ? undefined : this.databaseMs + write.ttlMs;
    const row = { ...write, stamp, expiresAt };
    this.#rows.set(idOf(row), row);
    return row;
  }
}
