/** The machine of the node "b", whose database, peers and clock a test plays by hand. */
import { decodeUtf8, encodeUtf8 } from "../../../../core/codec/index.ts";
import { Sfc32 } from "../../../../core/kernel/index.ts";
import type { DatabaseRow, Instant, PeerId, RowWrite } from "../../../../core/kernel/index.ts";
import { DurableProtocol } from "../durable.ts";
import type { DurableCommand, DurableEvent, Operation, RowStoreCall } from "../events.ts";
import type { DurableParts, Step } from "../state.ts";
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

export class ScriptedNode {
  readonly machine: DurableProtocol;
  readonly events: DurableEvent[] = [];
  readonly posted: DurableMessage[] = [];
  /** The receiver and the flow of each posted message. */
  readonly routes: [PeerId, number][] = [];
  readonly flushes: PeerId[] = [];
  readonly expected: Map<PeerId, boolean> = new Map();
  /** The names that this node has declared. */
  readonly names: Set<string> = new Set();
  /** Commands for the plain store. */
  readonly commands: { mutation: object }[] = [];
  /** The members that have declared each `kind name`. */
  readonly declared: Record<string, PeerId[]> = {};
  /** The cluster names of peers, where they differ from that of this node. */
  readonly clusters: Record<string, string> = {};
  /** Raising it directly simulates a pause of the process. */
  now = 0;
  isDirectorySettled = true;
  readonly #calls = new Map<number, RowStoreCall>();
  readonly #rng = new Sfc32(1);
  #ids = 0;
  readonly #effects = {
    notify: (event: DurableEvent) => {
      if (event.type === "databaseCall") this.#calls.set(event.call, event.request);
      else if (event.type === "databaseCallEnded") this.#calls.delete(event.call);
      else this.events.push(event);
    },
    post: (peer: PeerId, message: DurableMessage, flow: number) => {
      this.posted.push(message);
      this.routes.push([peer, flow]);
    },
    signalDirectory: ({ name, isOpen }: { name: string; isOpen: boolean }) =>
      this.names[isOpen ? "add" : "delete"](name),
    command: (_: string, command: { mutation: object }) => this.commands.push(command),
    drop() {},
    flush: (peer: PeerId) => this.flushes.push(peer),
    expect: (peer: PeerId, isExpected: boolean) => this.expected.set(peer, isExpected),
  } as unknown as Step["effects"];

  /** Starts with the map "m", which is ready and has these rows, and with the cursor "0". */
  constructor(rows: DatabaseRow[] = [], parts: Partial<DurableParts> = {}) {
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
    this.handle({ type: "start" });
    this.command({ type: "open", map: "m" });
    this.next("changes").answer([], { cursor: "0" });
    this.open("m");
    this.next("load").answer(rows);
  }

  get databaseMs(): number {
    return 1_000_000 + this.now;
  }

  /** Opens a map that needs no migration. Its load remains to be answered. */
  open(map: string): void {
    this.command({ type: "open", map });
    this.command({ type: "joined", map });
    this.advance(0);
    this.next("read").answer([storedRow(map, 1, "1", { map: "~migrated" })]);
  }

  handle(input: object): void {
    this.machine.handle(input as never, this.now as Instant, this.#rng, this.#effects);
  }

  command(command: DurableCommand): void {
    this.handle({ type: "command", command });
  }

  receive(message: DurableMessage, peer: PeerId = PEER_A): void {
    this.handle({ type: "message", peer, message, isPosted: true });
  }

  gossip(row: DatabaseRow, ageMs = 0): void {
    this.receive({ type: "rows", map: row.map, nowMs: this.databaseMs - ageMs, rows: [row] });
  }

  flushed(peer: PeerId, ticket: number): void {
    this.session({ type: "flushed", peer, ticket });
  }

  session(input: object): void {
    this.machine.handleSession(input as never, this.now as Instant, this.#rng, this.#effects);
  }

  release(peer: PeerId): void {
    this.machine.releaseMessages(peer, this.now as Instant, this.#effects);
  }

  /** A peer opens or closes a name in the directory. */
  declare(peer: PeerId, kind: "durable" | "store", name: string, isOpen = true): void {
    const others = this.declared[`${kind} ${name}`]?.filter((one) => one !== peer) ?? [];
    this.declared[`${kind} ${name}`] = isOpen ? [...others, peer] : others;
    const input = { type: "changed", peer, kind, names: [name], isOpen };
    this.machine.handleDirectory(input as never, this.now as Instant, this.#rng, this.#effects);
  }

  eventsOf<T extends DurableEvent["type"]>(type: T): Extract<DurableEvent, { type: T }>[] {
    return this.events.filter((event) => event.type === type) as never;
  }

  advance(ms: number): void {
    const end = this.now + ms;
    for (let i = 0; this.machine.deadline <= end; i++) {
      if (i === 10_000) throw new Error("the deadline does not advance");
      this.now = Math.max(this.now, this.machine.deadline);
      this.handle({ type: "timeout" });
    }
    this.now = end;
  }

  /** Returns the id of an operation. */
  operate(operation: Operation, timeoutMs = 10_000, key = "k", map = "m"): number {
    const id = ++this.#ids;
    this.command({ type: "operate", id, map, key, operation, timeoutMs });
    this.command({ type: "flush" });
    return id;
  }

  outcome(id: number): object | undefined {
    const [event, second] = this.eventsOf("durableSettled").filter((one) => one.id === id);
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
        this.command({ type: "failed", call, message: "down", mayHaveRun }),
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
}
