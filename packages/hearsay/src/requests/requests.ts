/**
 * Requests from one member to another. Each gets an answer, a stream of answers, or a reason why
 * there is none.
 *
 *     command request ──▶ OwnRequests ──── session ────▶ HandledRequests ──▶ event requestReceived
 *     event answered  ◀── OwnRequests ◀─── session ───── HandledRequests ◀── command answer
 *
 * - The session delivers each attempt once, whatever happens to connections. If the session ends, the request fails, and says
 *   whether the handler may have run.
 * - Members that do not run this protocol get no requests: `ERR_PEER_INCAPABLE`.
 * - Requests of a node to itself take the same way without a session.
 *
 * @see docs/requests.md
 * @module
 */
import { assertNever, LivingMembers, NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, Peers, Rng, Saved, SessionEffects } from "../kernel/index.ts";
import type { SessionInput, Tenant, TenantInput, TenantWire } from "../kernel/index.ts";
import { resolveRequestsConfig } from "./config.ts";
import type { RequestsConfig } from "./config.ts";
import type { RequestsCommand } from "./events.ts";
import { HandledRequests } from "./handled-requests.ts";
import type { SavedHandledRequests } from "./handled-requests.ts";
import { OwnRequests } from "./own-requests.ts";
import type { OwnRequestsParts, SavedOwnRequests } from "./own-requests.ts";
import { Partners, SELF } from "./partners.ts";
import type { Effects, SavedPartners } from "./partners.ts";
import { MAX_REQUEST_BYTES, REQUESTS_CHANNEL, REQUESTS_MESSAGES } from "./wire.ts";
import type { RequestsMessage } from "./wire.ts";

/** Options of `Requests`. */
export interface RequestsOptions {
  /** The name of this node. */
  readonly name: string;
  /** The peer table that all protocols of a node share. */
  readonly peers: Peers;
  /** Largest message on a link. @default 1 MiB */
  readonly maxFrameBytes?: number;
  /** Options that differ from the defaults. */
  readonly config?: Partial<RequestsConfig>;
}

interface SavedRequests {
  readonly members: ReadonlyMap<string, PeerId>;
  readonly own: SavedOwnRequests;
  readonly handled: SavedHandledRequests;
  readonly partners: SavedPartners;
}

/** Bytes of a message for names and numbers, at most. */
const MARGIN_BYTES = 2048;

export class Requests implements Tenant<RequestsMessage, RequestsCommand> {
  readonly name = "requests";
  readonly wire: TenantWire<RequestsMessage>;
  /** Largest value of a request or of an answer, encoded. */
  readonly maxValueBytes: number;
  readonly #members: LivingMembers;
  readonly #partners = new Partners();
  readonly #own: OwnRequests;
  readonly #handled: HandledRequests;

  constructor({ name, peers, maxFrameBytes = MAX_REQUEST_BYTES, config: given }: RequestsOptions) {
    const config = resolveRequestsConfig(given);
    const { maxWaitingBytes: fullBytes, maxMembers: maxLinks } = config;
    const sessions = { fullBytes, maxLinks, isReadByOldPeers: true };
    this.wire = { channel: REQUESTS_CHANNEL, messages: REQUESTS_MESSAGES, sessions };
    this.maxValueBytes = Math.min(maxFrameBytes, MAX_REQUEST_BYTES) - MARGIN_BYTES;
    this.#members = new LivingMembers(peers);
    const parts: OwnRequestsParts = {
      name,
      peers,
      config,
      members: this.#members,
      partners: this.#partners,
      toSelf: (message, now, effects) => this.#onMessage(SELF, message, now, effects),
    };
    this.#own = new OwnRequests(parts);
    this.#handled = new HandledRequests(parts);
  }

  get deadline(): Instant {
    return this.#own.deadline;
  }

  handle(
    input: TenantInput<RequestsMessage, RequestsCommand>,
    now: Instant,
    _rng: Rng,
    effects: SessionEffects<RequestsMessage>,
  ): void {
    switch (input.type) {
      case "message":
        // Only a link proves which member is at the other end.
        if (input.carrier !== "link" || input.peer === NO_PEER) return effects.drop("notLinked");
        return this.#onMessage(input.peer, input.message, now, effects);
      case "command":
        return this.#onCommand(input.command, now, effects);
      case "signal":
        if (input.signal.type === "peerUp") this.#partners.onReturned(input.signal.peer);
        return this.#members.handle(input.signal);
      case "timeout":
        return this.#own.timeout(now, effects);
      default:
    }
  }

  handleSession(
    input: SessionInput,
    now: Instant,
    _rng: Rng,
    effects: SessionEffects<RequestsMessage>,
  ): void {
    const { peer } = input;
    switch (input.type) {
      case "sessionDown":
        this.#partners.forget(peer, effects);
        this.#handled.onSessionDown(peer, effects);
        return this.#own.onSessionDown(peer, input.reason, new Set(input.unsent), now, effects);
      case "sessionFull":
      case "sessionFree":
        return this.#partners.setFull(peer, input.type === "sessionFull");
      case "recalled":
        return this.#own.onRecalled(input.ticket, input.wasSent, now, effects);
      default:
    }
  }

  save(): SavedRequests {
    return {
      members: this.#members.save(),
      own: this.#own.save(),
      handled: this.#handled.save(),
      partners: this.#partners.save(),
    };
  }

  restore(saved: Saved): void {
    const { members, own, handled, partners } = saved as SavedRequests;
    this.#members.restore(members);
    this.#own.restore(own);
    this.#handled.restore(handled);
    this.#partners.restore(partners);
  }

  #onCommand(command: RequestsCommand, now: Instant, effects: Effects): void {
    switch (command.type) {
      case "request":
        return this.#own.ask(command, now, effects);
      case "route":
        return this.#own.route(command.id, command.to, command.noOwner, now, effects);
      case "cancel":
        return this.#own.cancel(command.id, now, effects);
      case "take":
        return this.#own.take(command.id, command.bytes, now, effects);
      case "answer":
      case "part":
      case "end":
      case "refuse":
        return this.#handled.reply(command, now, effects);
      case "drain":
        return this.#partners.drain(effects);
      default:
        assertNever(command);
    }
  }

  #onMessage(peer: PeerId, message: RequestsMessage, now: Instant, effects: Effects): void {
    switch (message.type) {
      case "request":
        return this.#handled.receive(peer, message, now, effects);
      case "answer":
      case "part":
      case "end":
      case "refusal":
        return this.#own.receive(peer, message, now, effects);
      case "more":
        return this.#handled.onMore(peer, message.id, message.bytes, effects);
      case "cancel":
        return this.#handled.onCancel(peer, message.id, effects);
      case "leaving":
        return this.#partners.onLeaving(peer, effects);
      case "released":
        return this.#partners.onReleased(peer, effects);
      default:
        assertNever(message);
    }
  }
}
