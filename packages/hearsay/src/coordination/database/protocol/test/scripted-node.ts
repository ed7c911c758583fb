/** The machine of the node "b", whose database, peers and clock a test plays by hand. */
import { decodeUtf8, encodeUtf8 } from "../../../../core/codec/index.ts";
import type { Effect } from "../../../../core/composition/test/outputs.ts";
import { Scripted } from "../../../../core/composition/test/scripted.ts";
import type { DatabaseRow, PeerId, RowWrite } from "../../../../core/kernel/index.ts";
import { DurableProtocol } from "../durable.ts";
import type { DurableEvent, Operation, RowStoreCall } from "../events.ts";
import type { DurableParts } from "../state.ts";
import type { DurableMessage } from "../wire.ts";

/** The peers "a" and "c". */
export const PEER_A = 1 as PeerId;
export const PEER_C = 3 as PeerId;
export const SCRIPT_KEEP_MS = 60_000;

type Method = RowStoreCall["method"];
type Call<M extends Method> = Extract<RowStoreCall, { method: M }> & {
  answer(items?: readonly object[], more?: object): void;
  fail(mayHaveRun?: boolean): void;
};

export function storedRow(
  key: string,
  stamp: number,
  value?: string,
  more?: Partial<DatabaseRow>,
): DatabaseRow {
  const bytes = value === undefined ? undefined : encodeUtf8(value);
  return { map: "m", key, stamp, writer: "other", value: bytes, expiresAt: undefined, ...more };
}

export class ScriptedNode extends Scripted<DurableProtocol, DurableEvent, number> {
  /** The names that this node has declared. */
  readonly names: Set<string> = new Set();
  /** Commands for the plain store. */
  readonly commands: { mutation: object }[] = [];
  /** The members that have declared each `kind name`. */
  readonly declared: Record<string, PeerId[]> = {};
  /** The cluster names of peers, where they differ from that of this node. */
  readonly clusters: Record<string, string> = {};
  isDirectorySettled = true;
  protected override maxWakeUpsAtOnce = 10_000;
  readonly #calls = new Map<number, RowStoreCall>();
  #ids = 0;

  /** Starts with the map "m", which is ready and has these rows, and with the cursor "0". */
  constructor(rows: DatabaseRow[] = [], parts: Partial<DurableParts> = {}) {
    super();
    this.provide({ command: (_, command) => this.commands.push(command as never) });
    this.machine = new DurableProtocol({
      name: "b",
      peers: { nameOf: (peer: PeerId) => (peer === PEER_A ? "a" : "c"), has: () => true },
      directory: {
        membersWith: (kind: string, name: string) => this.declared[`${kind} ${name}`] ?? [],
        members: [PEER_A, PEER_C],
        isSettled: () => this.isDirectorySettled,
      },
      keepMs: SCRIPT_KEEP_MS,
      limits: {},
      cluster: "",
      clusterOf: (member: string) => this.clusters[member] ?? parts.cluster ?? "",
      ...parts,
    } as unknown as DurableParts);
    this.start();
    this.command({ type: "open", map: "m" });
    this.next("changes").answer([], { cursor: "0" });
    this.open("m");
    this.next("load").answer(rows);
  }

  get posted() {
    return this.history.sent();
  }

  get databaseMs(): number {
    return 1_000_000 + this.now;
  }

  /** Opens a map that needs no migration. Its load remains to be answered. */
  open(map: string): void {
    this.command({ type: "open", map });
    this.command({ type: "joined", map });
    this.run(0);
    this.next("read").answer([storedRow(map, 1, "1", { map: "~migrated" })]);
  }

  gossip(row: DatabaseRow, ageMs = 0): void {
    this.receive(PEER_A, {
      type: "rows",
      map: row.map,
      nowMs: this.databaseMs - ageMs,
      rows: [row],
    });
  }

  flushed(peer: number, ticket: number): void {
    this.session("flushed", peer, { ticket });
  }

  release(peer: PeerId): void {
    this.invoke((effects) => this.machine.releaseMessages(peer, this.now, effects));
  }

  /** A peer opens or closes a name in the directory. */
  declare(peer: PeerId, kind: "durable" | "store", name: string, isOpen = true): void {
    const others = this.declared[`${kind} ${name}`]?.filter((one) => one !== peer) ?? [];
    this.declared[`${kind} ${name}`] = isOpen ? [...others, peer] : others;
    this.fromDirectory({ type: "changed", peer, kind, names: [name], isOpen });
  }

  /** Returns the id of an operation. */
  operate(operation: Operation, timeoutMs = 10_000, key = "k", map = "m"): number {
    const id = ++this.#ids;
    this.command({ type: "operate", id, map, key, operation, timeoutMs });
    this.command({ type: "flush" });
    return id;
  }

  outcome(id: number): object | undefined {
    const [event, second] = this.history.eventsOf("durableSettled").filter((one) => one.id === id);
    if (second !== undefined) throw new Error(`the operation ${id} was settled twice`);
    return event?.failure ?? event?.result;
  }

  value(key: string, map = "m"): string | undefined {
    const value = this.machine.table(map)?.row(key)?.value;
    return value && decodeUtf8(value);
  }

  isCalling(method: Method): boolean {
    return [...this.#calls.values()].some((call) => call.method === method);
  }

  /** Takes the oldest call of this method. */
  next<M extends Method>(method: M): Call<M> {
    const [call, request] = [...this.#calls].find(([, one]) => one.method === method) ?? [];
    if (call === undefined) throw new Error(`the machine has not called ${method}`);
    this.#calls.delete(call);
    const page = { cursor: "next", hasMore: false, isRestored: false };
    return {
      ...request,
      answer: (items = [], more = {}) => {
        const answer = { items, nowMs: this.databaseMs, ...page, ...more };
        this.command({ type: "answered", call, answer });
      },
      fail: (mayHaveRun = false) =>
        void this.command({ type: "failed", call, message: "down", mayHaveRun }),
    } as Call<M>;
  }

  /** Commits the next write with this stamp. */
  commit(stamp: number): RowWrite {
    const { writes, answer } = this.next("write");
    answer([{ isWritten: true, row: { ...writes[0], stamp } }]);
    return writes[0] as RowWrite;
  }

  /** Refuses the next write, because its key has this row. */
  refuse(row: DatabaseRow | undefined): RowWrite {
    const { writes, answer } = this.next("write");
    answer([{ isWritten: false, row }]);
    return writes[0] as RowWrite;
  }
  protected override record(effect: Effect<DurableMessage>): void {
    const event = effect.type === "notify" ? (effect.event as DurableEvent) : undefined;
    if (event?.type === "databaseCall") this.#calls.set(event.call, event.request);
    else if (event?.type === "databaseCallEnded") this.#calls.delete(event.call);
    else super.record(effect);
    if (effect.type === "signalDirectory" && effect.input.type === "declare") {
      this.names[effect.input.isOpen ? "add" : "delete"](effect.input.name);
    }
  }
}
