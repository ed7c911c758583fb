/** One `Searches`, for whose store, directory and peers the test speaks. Peers are numbers. */
import { Script } from "../../../core/composition/test/script.ts";
import { RecordedEffects } from "../../../core/kernel/index.ts";
import type { PeerId } from "../../../core/kernel/index.ts";
import type { InputContext } from "../input-context.ts";
import type { SyncRequest, SyncResponse } from "../messages.ts";
import type { AntiEntropyParts } from "../parts.ts";
import { Doubts } from "../doubts.ts";
import { Searches } from "../searches.ts";
import type { IncompleteReason, StoreSearch } from "../store.ts";

export function peers(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

export class ScriptedSearch extends Script<Searches> {
  readonly doubts: Doubts;
  replicas: number[];
  members: number[];
  /** The members in the zone of the node. If none of them is a replica, the node is a root. */
  near: number[] = [];
  spares: number[] = [];
  unlisted: number[] = [];
  relayed: number[] = [];
  suspects: number[] = [];
  readonly unheard: number[] = [];
  isSettled = true;
  isDirectoryComplete = true;
  isSearching = true;
  isFull = false;
  isReceiving = false;
  isStalled = false;
  isQueueing = false;
  hasInherited = false;
  isSpare = false;
  /** Whether a closing replica is handing the store over to the node. */
  isOffered = false;
  /** Whether the store still has to merge a snapshot when its search ends. */
  hasSnapshot = false;
  rows = 0;
  others = 0;
  gap: IncompleteReason | undefined;

  constructor(replicas: number[], members = replicas) {
    super();
    this.replicas = replicas;
    this.members = members;
    const search: StoreSearch = {
      isActive: () => this.isSearching,
      isFound: () => false,
      isFull: () => this.isFull,
      isReceiving: () => this.isReceiving,
      isStalled: () => this.isStalled,
      hasInherited: () => this.hasInherited,
      rows: () => this.rows,
      history: () => 0,
      others: () => this.others,
      gap: () => this.gap,
      expect: (rows) => this.#record("expect", rows),
      waits: (_turn, names) => this.#record("waits", ...names),
      end: (_turn, lostRows, gap) => {
        this.#record("end", gap, lostRows);
        [this.isSearching, this.gap] = [this.hasSnapshot, gap];
      },
    };
    const isComplete = (): boolean => this.isDirectoryComplete;
    const row = (store: string): unknown =>
      store.startsWith("map")
        ? { store: { isSpare: this.isSpare }, comparison: { search } }
        : undefined;
    const parts = {
      name: "self",
      peers: {
        has: (peer: number) => this.members.includes(peer),
        nameOf: String,
        addressOf: String,
      },
      replicas: {
        hasDirectory: true,
        get isComplete() {
          return isComplete();
        },
        of: () => this.replicas,
        named: (name: string) => this.members.find((peer) => `${peer}` === name),
        unheard: this.unheard,
        isIdleHere: () => false,
        candidates: () => this.members,
        hasAtMost: (count: number) => this.members.length <= count,
        used: () => this.replicas.filter((peer) => !this.spares.includes(peer)),
        isMember: (peer: number) => this.members.includes(peer),
        isNear: (peer: number) => this.near.includes(peer),
        isSettled: () => this.isSettled,
      },
      inflow: { isQueueing: () => this.isQueueing },
      named: { of: () => undefined },
      unlisted: { sample: () => [...this.unlisted] },
      stores: { get: row, find: row },
      isOffered: () => this.isOffered,
      members: () => this.members.filter((peer) => !this.suspects.includes(peer)),
      turn: () => ({ wallMs: 0 }),
      compare: (_stores: string[], peer: number, _context: unknown, isPosted?: boolean) =>
        this.#record("compare", peer, isPosted && "in session"),
    } as unknown as AntiEntropyParts;
    this.doubts = new Doubts(parts, () => true);
    this.machine = new Searches({ ...parts, doubts: this.doubts });
    this.machine.opened("map");
  }

  get context(): InputContext {
    const isRelayed = (peer: PeerId): boolean => this.relayed.includes(peer);
    const send = (peer: PeerId, message: never) => this.#sent(peer, message);
    const post = (peer: PeerId, message: never) => this.#sent(peer, message, "in session");
    const effects = Object.assign(new RecordedEffects(), { isRelayed, send, post });
    return { now: this.now, rng: this.rng, effects };
  }

  set(changes: Partial<ScriptedSearch>): this {
    return Object.assign(this, changes);
  }

  begin(options: Parameters<Searches["begin"]>[2] = {}): this {
    this.machine.begin("map", this.context, options);
    return this;
  }

  answer(peer: number, state: SyncResponse["state"], rows = 0, gap = "", isPosted = false): this {
    const response = { type: "syncResponse", store: "map", state, rows, gap } as const;
    this.machine.onSyncResponse(response, peer as PeerId, isPosted, this.context);
    return this;
  }

  askedBy(peer: number, more: Partial<SyncRequest> = {}, isPosted = false): this {
    const request = {
      type: "syncRequest",
      store: "map",
      isChosen: false,
      gap: "",
      ...more,
    } as const;
    this.machine.onSyncRequest(request, peer as PeerId, isPosted, this.context);
    return this;
  }

  /** A replica closes the store. */
  closes(peer: number, change: "closed" | "failed" = "closed"): this {
    this.replicas = this.replicas.filter((other) => other !== peer);
    this.machine.onReplica("map", peer as PeerId, change);
    return this;
  }

  down(peer: number, reason: "failed" | "left"): this {
    this.members = this.members.filter((other) => other !== peer);
    this.machine.onGone(peer as PeerId, reason === "failed", this.context);
    return this.replicas.includes(peer)
      ? this.closes(peer, reason === "left" ? "closed" : reason)
      : this;
  }

  exits(peer: number): this {
    this.machine.onEnded(peer as PeerId, this.context);
    return this;
  }

  /** A comparison has brought a complete copy. */
  copied(): this {
    this.isSearching = false;
    this.machine.review("map", this.context);
    return this;
  }

  timeout(): void {
    this.machine.timeout(this.context);
  }

  #record(...words: unknown[]): void {
    this.note(words.filter(Boolean).join(" "));
  }

  #sent(peer: PeerId, message: SyncRequest | SyncResponse, path = ""): void {
    if (message.type === "syncResponse")
      this.#record("tell", peer, message.state, message.rows, message.gap, path);
    else this.#record(message.isChosen ? "choose" : "ask", peer, message.gap, path);
  }
}
