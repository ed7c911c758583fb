/**
 * Detects a crashed process within a fraction of a probe interval, with the help of its kernel.
 *
 *     member            watcher             witnesses          all members
 *       │◀─── watch ──────│                     │                   │       watches.ts
 *       ✗ ──── FIN ──────▶│── witnessRequest ──▶│                   │       accusations.ts
 *       │◀── dial, pings ─┴─────────────────────┤                   │       witness.ts
 *       │                 │◀──── testimony ─────│                   │
 *       │                 │──────────── verdict, flooded ──────────▶│       verdicts.ts
 *       │◀─────────────────────── last calls ───────────────────────│
 *
 * Invariant: nothing here affects a member unless a watch on that member has ended. A paused
 * process and an unreachable host close no connection, so they keep their whole suspicion.
 * @see docs/protocols/crashes.md
 * @module
 */
import { TYPE_BYTE } from "../../../core/codec/index.ts";
import { assertNever, earlier, NEVER } from "../../../core/kernel/index.ts";
import type { ExchangeInput, Instant, PeerId } from "../../../core/kernel/index.ts";
import type { Claims } from "../claims/claims.ts";
import type { PushPull } from "../exchange/push-pull.ts";
import { isGone } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import { Accusations } from "./accusations.ts";
import { Closings } from "./closings.ts";
import { CrashContext } from "./context.ts";
import type { CrashParts } from "./context.ts";
import { HeldWatches } from "./held-watches.ts";
import { Verdicts } from "./verdicts.ts";
import { Watches } from "./watches.ts";
import type { CrashMessage } from "./wire.ts";

export class Crashes {
  readonly accusations: Accusations;
  readonly closings: Closings;
  private readonly context: CrashContext;
  private readonly watches: Watches | undefined;
  private readonly held: HeldWatches;
  private readonly verdicts: Verdicts;
  readonly #pushPull: PushPull;

  /** Without `hasWatches`, the node still testifies, and accepts verdicts about other members. */
  constructor(parts: CrashParts, claims: Claims, pushPull: PushPull, hasWatches: boolean) {
    const context = (this.context = new CrashContext(parts));
    const { call } = parts;
    this.#pushPull = pushPull;
    const closings = (this.closings = new Closings(context));
    this.verdicts = new Verdicts(context, claims, closings);
    this.accusations = new Accusations(context, closings, (verdict) => {
      this.verdicts.handleVerdict(verdict);
    });
    this.held = new HeldWatches(context, hasWatches);
    this.watches = hasWatches
      ? new Watches(context, {
          broken: (watch) => this.accusations.start(watch),
          restored: ({ name, address }) => {
            closings.retract(name);
            // A restarted seed knows no member until one contacts it.
            pushPull.exchangeEarly(address, call.now, call.effects);
          },
        })
      : undefined;
  }

  /** The time at which `handleTimeout` must next be called. */
  get deadline(): Instant {
    const watching = earlier(this.watches?.deadline ?? NEVER, this.held.deadline);
    return earlier(watching, this.accusations.deadline);
  }

  handleTimeout(now: Instant): void {
    this.watches?.handleTimeout(now);
    this.held.handleTimeout(now);
    this.accusations.handleTimeout(now);
  }

  /** Called after a member has joined, has made a new alive claim, or has gone. */
  handleMember(member: Member, isRestart = false): void {
    this.watches?.handleMember(member);
    this.held.handleMember(member);
    this.closings.handleMember(member);
    this.verdicts.handleMember(member, isRestart, this.watches?.has(member) === true);
  }

  /** A firewall may now block UDP around this node, so all its watches need a new datagram. */
  handleUdpBlocked(): void {
    this.watches?.retest();
    this.held.retest();
  }

  handleUdpRestored(): void {
    this.watches?.resumeTests();
  }

  handleNamed(process: string): void {
    this.context.process = process;
    this.watches?.introduce();
    this.held.introduce();
  }

  /** Handles a message. Only members are heard, because each message causes several more. */
  handleMessage(message: CrashMessage, peer: PeerId): void {
    const { table, self } = this.context;
    const sender = table.byPeer(peer);
    if (sender === undefined || isGone(self)) return;
    switch (message.type) {
      case "witnessRequest": {
        const member = table.get(message.node);
        if (member === undefined || member === self) return;
        return this.accusations.witness.examine(member, sender, message.rttMs);
      }
      case "testimony":
        return this.accusations.handleTestimony(message, sender);
      case "verdict":
        return this.verdicts.handleVerdict(message);
      default:
        assertNever(message);
    }
  }

  /**
   * Returns whether the stream is a watch. An accepted stream counts as a state exchange until its
   * first byte arrives.
   */
  handleStream(input: ExchangeInput): boolean {
    const { exchange } = input;
    if (input.type === "chunk" && input.part === undefined && input.bytes[0] === TYPE_BYTE.user) {
      const from = this.#pushPull.surrender(exchange, this.context.call.now);
      if (from !== undefined) this.held.accept(exchange, from);
    }
    if (this.held.owns(exchange)) this.held.handleExchange(input);
    else if (this.watches?.owns(exchange) === true) this.watches.handleExchange(input);
    else return false;
    return true;
  }
}
