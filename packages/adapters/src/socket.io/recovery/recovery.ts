/**
 * Connection state recovery across servers.
 *
 *     server a                                server b
 *     holds the session   ◀──── claim ─────── the client reconnects
 *     sends the missed events, and ─────────▶ adds the events that server a
 *     its progress for each sender            had not received yet
 *
 * A server that shuts down transfers its sessions to another server in the same way.
 * @see docs/internals/adapters.md#connection-state-recovery
 * @module
 */
import { randomBytes } from "node:crypto";
import { HearsayError } from "hearsay";
import { CONVERGENCE_MS, RESPONSE_MS } from "hearsay/internal";
import type { ProgramNode } from "../../node/program-node.ts";
import { reportTrouble } from "../../node/troubles.ts";
import { Journal } from "./journal.ts";
import type { EventEntry, Progress, Stamp } from "./journal.ts";
import { eventsFor } from "./missed-events.ts";
import type { Session } from "./missed-events.ts";
import { SavedSessions } from "./saved-sessions.ts";
import type { Archive } from "./saved-sessions.ts";

/**
 * How long a reconnecting client waits for each round of responses, as for `fetchSockets`. After a
 * timeout, the client gets a new session.
 */
const CLAIM_MS = CONVERGENCE_MS;
/**
 * The timeout for each of the two steps of a session transfer. Both steps together fit into the
 * time that `node.close()` gives an adapter.
 */
const TRANSFER_MS = 2 * RESPONSE_MS;

/** Servers without recovery ignore these messages. */
export type Greeting = { readonly type: "hello"; readonly stamp: Stamp } | { readonly type: "bye" };

interface Claim {
  readonly type: "claim";
  readonly nsp: string;
  readonly pid: string;
  readonly offset: string;
}

interface Adoption {
  readonly type: "adopt";
  readonly archives: readonly Archive[];
  readonly progress: Progress;
  readonly mark: number;
}

/**
 * A recovery request. `mark` requests the journal position of a server that can adopt sessions.
 * `sync` only waits for the events that were sent before its response.
 */
export type RecoveryCall = Claim | Adoption | { readonly type: "mark" | "sync" };

interface Claimed {
  readonly session: Session;
  readonly packets: readonly Uint8Array[];
  readonly progress: Progress;
}

/**
 * A session, and the encoded packets that its client has missed up to a position in this server's
 * journal.
 */
export interface Restored {
  readonly session: Session;
  readonly packets: readonly Uint8Array[];
  readonly position: number;
}

/** A client's connection. The client reconnects when the connection closes. */
export interface Transport {
  close(): void;
}

export interface RecoveryDependencies {
  servers(): string[];
  /** Sends a greeting to one server, or to all servers if `server` is omitted. */
  greet(greeting: Greeting, server?: string): void;
  /**
   * Sends a request to one server, or to all servers if `server` is omitted. Resolves with their
   * responses, or with `undefined` after the timeout.
   */
  call(call: RecoveryCall, timeoutMs: number, server?: string): Promise<unknown[] | undefined>;
  /**
   * Disconnects the socket with this private id, or all sockets, so that their sessions are saved.
   * Returns their connections.
   */
  release(pid?: string): Transport[];
}

export class Recovery {
  readonly run: string = randomBytes(6).toString("base64url");
  readonly journal: Journal;
  readonly sessions: SavedSessions;
  readonly #program: ProgramNode;
  readonly #dependencies: RecoveryDependencies;
  /** The servers that stamp their events. */
  readonly #peers = new Map<string, { readonly run: string; hasClosed: boolean }>();
  readonly #reported = new Set<string>();
  readonly #restoring = new Set<Promise<unknown>>();
  #isClosing = false;
  #hasReleased = false;
  #hasSaidGoodbye = false;

  /** @param hasEmitted whether this server has already sent events without stamps */
  constructor(program: ProgramNode, dependencies: RecoveryDependencies, hasEmitted: boolean) {
    const now = (): number => program.platform.now();
    this.#program = program;
    this.#dependencies = dependencies;
    this.journal = new Journal(now);
    this.journal.expect([this.run, hasEmitted ? 1 : 0]);
    this.sessions = new SavedSessions(this.journal, now);
    this.greet();
  }

  get isClosing(): boolean {
    return this.#isClosing;
  }

  /** Whether `handOver` has disconnected the sockets. */
  get hasReleased(): boolean {
    return this.#hasReleased;
  }

  /** The stamp for this server's next event. */
  get nextStamp(): Stamp {
    return [this.run, this.journal.countOf(this.run) + 1];
  }

  /** Tells one server, or all servers, how many events this server has emitted. */
  greet(server?: string): void {
    this.#dependencies.greet(
      { type: "hello", stamp: [this.run, this.journal.countOf(this.run)] },
      server,
    );
  }

  down(server: string): void {
    const peer = this.#peers.get(server);
    this.#peers.delete(server);
    if (peer?.hasClosed === true) this.journal.end(peer.run);
    else this.journal.vanish(peer?.run);
    if (peer === undefined && !this.#isClosing) this.#reportUnstamped();
  }

  receiveGreeting(greeting: Greeting, server: string): void {
    const peer = this.#peers.get(server);
    if (greeting.type === "hello") {
      this.journal.expect(greeting.stamp);
      if (peer !== undefined) peer.hasClosed = false;
      this.meet(server, greeting.stamp);
    } else if (peer !== undefined) peer.hasClosed = true;
  }

  /** Registers a server that is known to stamp its events. */
  meet(server: string, [run]: Stamp): void {
    if (this.#peers.has(server)) return;
    this.#peers.set(server, { run, hasClosed: false });
    // Greet again, because the server may have enabled recovery after it received the first
    // greeting.
    this.greet(server);
    if (this.#hasSaidGoodbye) this.#dependencies.greet({ type: "bye" }, server);
  }

  /** Handles a recovery request. If the result is `undefined`, the response contains no value. */
  async answer(call: RecoveryCall): Promise<unknown> {
    if (call.type === "claim") return this.#claim(call);
    if (call.type === "adopt") return this.#adopt(call);
    return call.type === "mark" && !this.#isClosing ? this.journal.position : undefined;
  }

  /**
   * Restores a session. Resolves with `undefined` unless the client can receive every event that it
   * has missed.
   */
  async restore(nsp: string, pid: string, offset: string): Promise<Restored | undefined> {
    if (this.#isClosing) return undefined;
    const restored = this.#restore(nsp, pid, offset);
    this.#restoring.add(restored);
    return restored.finally(() => this.#restoring.delete(restored));
  }

  async #restore(nsp: string, pid: string, offset: string): Promise<Restored | undefined> {
    const mark = this.journal.position;
    const claim: Claim = { type: "claim", nsp, pid, offset };
    const asked = this.#dependencies.servers();
    const own = this.#claim(claim);
    // Contact the other servers even for a local session, because their responses prove that no
    // sender has crashed unnoticed.
    const answers = await this.#dependencies.call(
      own === undefined ? claim : { type: "sync" },
      CLAIM_MS,
    );
    if (answers === undefined) return undefined;
    if (this.#unstamped().some((server) => asked.includes(server))) this.#reportUnstamped();
    const claimed = own ?? (answers[0] as Claimed | undefined);
    if (claimed === undefined) return undefined;
    const { session, packets, progress } = claimed;
    return this.#withEventsBeyond(progress, mark, (later) => ({
      session,
      packets: [...packets, ...eventsFor(session, later).map(({ bytes }) => bytes)],
      position: this.journal.position,
    }));
  }

  /** Disconnects the clients, and transfers their sessions to a server that keeps running. */
  async handOver(): Promise<void> {
    this.#isClosing = true;
    if (this.#restoring.size > 0) await this.#finishRestoring();
    this.#hasReleased = true;
    const transports = this.#dependencies.release();
    if (!this.sessions.isEmpty) await this.#transferSessions();
    // Close the connections only after the transfer, so that no client reconnects while its session
    // is in flight.
    for (const transport of transports) transport.close();
  }

  /**
   * Waits for the restores in progress. A claimed session has left its previous server, so its
   * socket must connect to this server to be included in the transfer.
   */
  #finishRestoring(): Promise<void> {
    const { platform } = this.#program;
    return new Promise((resolve) => {
      platform.setTimeout(resolve, RESPONSE_MS);
      // socket.io connects a restored socket in later microtasks.
      void Promise.allSettled(this.#restoring).then(() => platform.setTimeout(resolve, 0));
    });
  }

  async #transferSessions(): Promise<void> {
    // Choose the first server that responds, so that a paused server does not delay the shutdown.
    const successor = await Promise.any(
      this.#dependencies.servers().map(async (server) => {
        const [mark] = (await this.#dependencies.call({ type: "mark" }, TRANSFER_MS, server)) ?? [];
        return typeof mark === "number" ? { server, mark } : Promise.reject();
      }),
    ).catch(() => {});
    if (successor === undefined || this.#unstamped().length > 0) return;
    const { server, mark } = successor;
    const { progress } = this.journal;
    const archives = this.sessions.takeAll();
    const adoption: Adoption = { type: "adopt", archives, progress, mark };
    if ((await this.#dependencies.call(adoption, TRANSFER_MS, server)) !== undefined) return;
    this.report(
      `timed out while transferring sessions to ${server}: their clients may get new sessions`,
    );
  }

  /** Tells the other servers that this server has sent its last event. */
  sayGoodbye(): void {
    this.#hasSaidGoodbye = true;
    this.#dependencies.greet({ type: "bye" });
  }

  /** Undoes `handOver` and `sayGoodbye` for a new server in this process. */
  resume(): void {
    this.#isClosing = this.#hasReleased = this.#hasSaidGoodbye = false;
    this.greet();
  }

  /** Reports each problem once. */
  report(text: string, cause?: unknown): void {
    if (this.#reported.has(text)) return;
    this.#reported.add(text);
    const message = `socket.io's connection state recovery ${text}`;
    reportTrouble(this.#program, new HearsayError("ERR_MISSED", message, { cause }));
  }

  #claim({ nsp, pid, offset }: Claim): Claimed | undefined {
    // The client may notice a broken connection long before its server does.
    for (const transport of this.#dependencies.release(pid)) transport.close();
    const [session, events] = this.sessions.take(nsp, pid, offset) ?? [];
    if (session === undefined || events === undefined || this.#unstamped().length > 0)
      return undefined;
    return { session, packets: events.map(({ bytes }) => bytes), progress: this.journal.progress };
  }

  async #adopt({ archives, progress, mark }: Adoption): Promise<undefined> {
    await this.#withEventsBeyond(progress, mark, (later) => {
      for (const archive of archives) this.sessions.adopt(archive, later);
    });
  }

  /**
   * Calls `use` with the events beyond another server's `progress`, before any further event can
   * arrive.
   */
  async #withEventsBeyond<T>(
    progress: Progress,
    mark: number,
    use: (events: EventEntry[]) => T,
  ): Promise<T | undefined> {
    const isUnsure = this.journal.isBehind(progress) || this.#unstamped().length > 0;
    if (isUnsure) await this.#dependencies.call({ type: "sync" }, CLAIM_MS);
    const events = this.#unstamped().length > 0 ? undefined : this.journal.beyond(progress, mark);
    return events && use(events);
  }

  /**
   * Returns the servers that do not stamp their events, and so send them only to the rooms of
   * connected clients. Servers that have not greeted this server yet are included.
   */
  #unstamped(): string[] {
    return this.#dependencies.servers().filter((server) => !this.#peers.has(server));
  }

  #reportUnstamped(): void {
    this.report(
      "is suspended while a server lacks the option connectionStateRecovery: " +
        "set the option on all servers with this key, also on those that only emit",
    );
  }
}
