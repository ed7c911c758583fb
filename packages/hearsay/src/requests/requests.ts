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
 * - A request for a key can pass over members that lack its handler: see `KeyServers`.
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
import { HandlerDirectory } from "./handler-directory.ts";
import type { SavedHandlerDirectory } from "./handler-directory.ts";
import { KeyServers } from "./key-servers.ts";
import { OwnHandlers } from "./own-handlers.ts";
import type { SavedOwnHandlers } from "./own-handlers.ts";
import { OwnRequests } from "./own-requests.ts";
import type { SavedOwnRequests } from "./own-requests.ts";
import type { RequestsParts } from "./parts.ts";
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
  readonly handlers: SavedOwnHandlers;
  readonly directory: SavedHandlerDirectory;
}

/**
 * Bytes of a message for names and numbers, at most. Rounded up from the limits of handler, key and
 * trace.
 */
const MARGIN_BYTES = 2048;

export class Requests implements Tenant<RequestsMessage, RequestsCommand> {
  readonly name = "requests";
  readonly wire: TenantWire<RequestsMessage>;
  /** Largest value of a request or of an answer, encoded. */
  readonly maxValueBytes: number;
  readonly #members: LivingMembers;
  readonly #partners = new Partners();
  readonly #handlers = new OwnHandlers();
  readonly #directory = new HandlerDirectory(this.#partners, () => this.#own.nextAttempt());
  readonly #servers: KeyServers;
  readonly #own: OwnRequests;
  readonly #handled: HandledRequests;

  constructor({ name, peers, maxFrameBytes = MAX_REQUEST_BYTES, config: given }: RequestsOptions) {
    const config = resolveRequestsConfig(given);
    const { maxWaitingBytes: fullBytes, maxMembers: maxLinks } = config;
    const sessions = { fullBytes, maxLinks, isReadByOldPeers: true };
    this.wire = { channel: REQUESTS_CHANNEL, messages: REQUESTS_MESSAGES, sessions };
    this.maxValueBytes = Math.min(maxFrameBytes, MAX_REQUEST_BYTES) - MARGIN_BYTES;
    const members = new LivingMembers(peers);
    const directory = this.#directory;
    this.#members = members;
    this.#servers = new KeyServers({ name, peers, members, directory, handlers: this.#handlers });
    const parts: RequestsParts = {
      name,
      peers,
      config,
      members,
      directory,
      servers: this.#servers,
      partners: this.#partners,
      send: (peer, message, now, effects) => {
        if (peer === SELF) this.#onMessage(SELF, message, now, effects);
        else effects.post(peer, message);
      },
    };
    this.#own = new OwnRequests(parts);
    this.#handled = new HandledRequests(parts);
  }

  get deadline(): Instant {
    return this.#own.deadline;
  }

  /** Whether the line of a key in a command may end at this member. The owner has rank 0. */
  endsLine(handler: string, member: string, rank: number): boolean {
    return this.#servers.endsLine(handler, member, rank);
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
        if (input.signal.type === "peerDown")
          this.#directory.onPeerDown(input.signal.peer, effects);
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
        this.#handlers.onSessionDown(peer);
        this.#directory.onSessionDown(peer, input.reason);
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
      handlers: this.#handlers.save(),
      directory: this.#directory.save(),
    };
  }

  restore(saved: Saved): void {
    const { members, own, handled, partners, handlers, directory } = saved as SavedRequests;
    this.#members.restore(members);
    this.#own.restore(own);
    this.#handled.restore(handled);
    this.#partners.restore(partners);
    this.#handlers.restore(handlers);
    this.#directory.restore(directory);
  }

  #onCommand(command: RequestsCommand, now: Instant, effects: Effects): void {
    switch (command.type) {
      case "request":
        return this.#own.ask(command, now, effects);
      case "route":
        return this.#own.route(command.id, command, now, effects);
      case "cancel":
        return this.#own.cancel(command.id, now, effects);
      case "take":
        return this.#own.take(command.id, command.bytes, now, effects);
      case "answer":
      case "part":
      case "end":
      case "refuse":
        return this.#handled.reply(command, now, effects);
      case "claim":
        return this.#handled.claim(command.handling, command.before, now, effects);
      case "handler":
        return this.#handlers.set(command.handler, command.isPresent, effects);
      case "drain":
        return this.#partners.drain(effects);
      default:
        assertNever(command);
    }
  }

  #onMessage(peer: PeerId, message: RequestsMessage, now: Instant, effects: Effects): void {
    switch (message.type) {
      case "request":
        if (message.isQuestion === true)
          return this.#handlers.onQuestion(peer, message.handler, effects);
        return this.#handled.receive(peer, message, now, effects);
      case "answer":
      case "part":
      case "end":
        return this.#own.receive(peer, message, now, effects);
      case "refusal":
        if (this.#directory.onRefusal(peer, message, now, effects)) return;
        return this.#own.receive(peer, message, now, effects);
      case "presence":
        return this.#directory.onPresence(peer, message, now, effects);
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
