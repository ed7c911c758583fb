/**
 * Writes to maps, and the copies that an application waits for.
 *
 *     write ──▶ machine ──▶ set on this node                  copies 0: done
 *                 └──▶ other nodes ──▶ confirmed              copies 1: done
 *                 too few within timeoutMs                    ERR_TIMEOUT; the value stays set on this node
 *
 * A write that is the only one in its turn of the event loop is sent at once. When a program writes more in a turn, all is sent
 * together at the end of the turn.
 *
 * @module
 */
import {
  assertNever,
  earlier,
  HearsayError,
  later,
  LazyMap,
  LazySet,
  NEVER,
} from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { MANY_WRITES, mutationOf } from "../protocol/index.ts";
import type { MapCommand, MapHost, MapWrite, NodeMapHost } from "../protocol/index.ts";
import { noop } from "../../../runtime/calls/noop.ts";
import type { CheckedWriteOptions, WriteResult } from "./write-options.ts";

/** Only a write with `copies: "all"` has a result. */
export type PendingWrite = Promise<WriteResult | void>;

/** A write without its copies. */
export type AskedWrite = OmitAwaited<MapWrite>;
type OmitAwaited<W> = W extends unknown ? Omit<W, "awaited"> : never;

export type WritingHost = MapHost &
  Required<Pick<MapHost, "nextTurn">> &
  Pick<NodeMapHost, "replicasOf">;

/** After a pause of this length, a write is a lone one. */
const LONE_MS = 50;

/** A write that waits for copies. */
interface Awaited {
  readonly store: string;
  readonly options: CheckedWriteOptions;
  readonly resolve: (result?: WriteResult) => void;
  readonly reject: (error: Error) => void;
  readonly endsAt: Instant;
  /** Why it has failed when its time is over. */
  readonly late: () => Error;
}

export class MapWrites {
  readonly #host: WritingHost;
  readonly #awaited = new LazyMap<number, Awaited>();
  #tickets: number;
  #lastAt: Instant | undefined;
  /** Writes since the event loop last went on. */
  #inTurn = 0;
  /** Writes in the turn before. */
  #inLastTurn = 0;
  /** Stores whose writes were gathered in this turn. */
  readonly #gathered = new LazySet<string>();
  /** When the next time limit may end. */
  #checksAt: Instant = NEVER;
  #cancelCheck: () => void = noop;
  #isRefusing = false;

  /** `firstTicket` is chosen at random: an earlier run of this node may still get confirmations. */
  constructor(host: WritingHost, firstTicket: number) {
    this.#host = host;
    this.#tickets = firstTicket;
  }

  /**
   * Returns a promise if there is something to wait for.
   * @throws HearsayError `ERR_STATE`, and the error of a write that the machine refuses
   */
  write(store: string, asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined {
    const { copies } = options;
    if (this.#isRefusing) throw new HearsayError("ERR_STATE", "the node is stopping");
    const pace = this.#paceOf(store);
    const isOnlyOne = pace !== "gathered" && this.#inTurn + this.#awaited.size === 0;
    const isDone =
      copies === 0
        ? this.#command(writeOf(this.#host, store, asked, undefined, pace))
        : this.#keep(store, options, (awaited) => writeOf(this.#host, store, asked, awaited, pace));
    // The caller waits for the network, so the event loop goes on anyway.
    if (isOnlyOne && this.#awaited.size > 0) return isDone;
    if (this.#inTurn++ === 0) this.#host.nextTurn(this.#onTurn);
    return isDone;
  }

  /** The last hand-over begins, so no later write could reach another replica. */
  refuse(): void {
    this.#isRefusing = true;
  }

  /** Sends the writes that were gathered. */
  spread(): void {
    const isMany = this.#inTurn >= MANY_WRITES;
    for (const store of this.#gathered) {
      this.#host.command(mutationOf(this.#host, store, { type: "spread", isMany }));
    }
    this.#gathered.clear();
  }

  #paceOf(store: string): MapWrite["pace"] {
    const now = this.#host.now();
    const isLone = this.#lastAt === undefined || now - this.#lastAt > LONE_MS;
    this.#lastAt = now;
    if (isLone) return undefined;
    if (this.#inTurn === 0 && this.#inLastTurn < 2) return "frequent";
    this.#gathered.add(store);
    return "gathered";
  }

  readonly #onTurn = (): void => {
    this.spread();
    this.#inLastTurn = this.#inTurn;
    this.#inTurn = 0;
  };

  /** Enough nodes have confirmed the write. */
  kept({ ticket, copies = 0, unconfirmed = [] }: { ticket: number } & Partial<WriteResult>): void {
    const awaited = this.#awaited.get(ticket);
    if (awaited === undefined) return;
    this.#awaited.delete(ticket);
    const { options } = awaited;
    if (options.strict === true && unconfirmed.length > 0) {
      const message = `copies: the write was not confirmed by ${unconfirmed.join(", ")}. It stays set on this node and ${copies} others: repeat it when all replicas are reachable`;
      awaited.reject(
        new HearsayError("ERR_TIMEOUT", message, { option: "copies", received: unconfirmed }),
      );
    } else awaited.resolve(options.copies === "all" ? { copies, unconfirmed } : undefined);
  }

  /** A map was closed here: its writes wait no longer. */
  abandon(store: string, error: Error): void {
    for (const [ticket, awaited] of this.#awaited) {
      if (awaited.store === store) this.#fail(ticket, error);
    }
  }

  close(error: Error): void {
    this.#cancelCheck();
    for (const ticket of this.#awaited.keys()) this.#fail(ticket, error);
  }

  /** Resolves when there are enough copies. */
  #keep(
    store: string,
    options: CheckedWriteOptions,
    command: (awaited: NonNullable<MapWrite["awaited"]>) => MapCommand,
  ): PendingWrite {
    const { copies, timeoutMs } = options;
    const ticket = ++this.#tickets;
    const late = (): Error => {
      const holders = this.#host.replicasOf(store).length;
      const lacking = copies === "all" ? "not all replicas" : `fewer than ${copies} other nodes`;
      const message = `copies: ${lacking} confirmed the write within ${timeoutMs} ms; ${holders} are known to have this name open. The write stays set on this node`;
      return new HearsayError("ERR_TIMEOUT", message, { option: "copies", received: copies });
    };
    const kept = new Promise<WriteResult | void>((resolve, reject) => {
      const endsAt = later(this.#host.now(), timeoutMs);
      this.#awaited.set(ticket, { store, options, resolve, reject, endsAt, late });
      this.#checkAt(endsAt);
    });
    const wanted = copies === "all" ? { ticket, copies: 0, isForAll: true } : { ticket, copies };
    this.#host.command(command(wanted), (error) => {
      if (error !== undefined) this.#fail(ticket, error);
    });
    return kept;
  }

  #fail(ticket: number, error: Error): void {
    const awaited = this.#awaited.get(ticket);
    this.#awaited.delete(ticket);
    awaited?.reject(error);
  }

  #checkAt(at: Instant): void {
    if (at >= this.#checksAt) return;
    this.#cancelCheck();
    this.#checksAt = at;
    this.#cancelCheck = this.#host.after(at - this.#host.now(), () => this.#checkTimeouts());
  }

  /** Gives up the writes whose time is over. */
  #checkTimeouts(): void {
    const now = this.#host.now();
    let next: Instant = NEVER;
    for (const [ticket, { store, endsAt, late }] of this.#awaited) {
      if (now < endsAt) next = earlier(next, endsAt);
      else {
        this.#host.command(mutationOf(this.#host, store, { type: "unawait", ticket }));
        this.#fail(ticket, late());
      }
    }
    this.#checksAt = NEVER;
    this.#checkAt(next);
  }

  /**
   * Returns a promise only if the host does not call back at once.
   * @throws HearsayError if the machine refuses the command
   */
  #command(command: MapCommand): Promise<void> | undefined {
    let isSettled = false;
    let refusal: Error | undefined;
    let settle = noop;
    this.#host.command(command, (error) => {
      isSettled = true;
      refusal = error;
      settle();
    });
    if (refusal !== undefined) throw refusal;
    if (isSettled) return undefined;
    return new Promise((resolve, reject) => {
      settle = () => (refusal === undefined ? resolve() : reject(refusal));
    });
  }
}

/** The command of a write, made without copying what is asked: programs write thousands of times a second. */
function writeOf(
  host: MapHost,
  store: string,
  asked: AskedWrite,
  awaited: MapWrite["awaited"],
  pace: MapWrite["pace"],
): MapCommand {
  switch (asked.type) {
    case "set": {
      const { key, value, ttlMs } = asked;
      return mutationOf(host, store, { type: "set", key, value, ttlMs, awaited, pace });
    }
    case "delete":
      return mutationOf(host, store, { type: "delete", key: asked.key, awaited, pace });
    case "add":
      return mutationOf(host, store, { type: "add", amount: asked.amount, awaited, pace });
    default:
      return assertNever(asked);
  }
}
