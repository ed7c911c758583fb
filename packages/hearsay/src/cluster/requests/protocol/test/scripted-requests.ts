/** One `Requests` named "self". The test plays the application, the sessions and the peers. */
import { PeerTable } from "../../../../core/composition/index.ts";
import { channelBit, RecordedEffects, Sfc32 } from "../../../../core/kernel/index.ts";
import type { Address, ChannelSet, Instant, PeerId } from "../../../../core/kernel/index.ts";
import type { SessionEnd, SessionInput } from "../../../../core/kernel/index.ts";
import type { TenantEffect, TenantInput } from "../../../../core/kernel/index.ts";
import type { RequestsConfig } from "../config.ts";
import type { RequestCommand, RequestsCommand, RequestsEvent } from "../events.ts";
import { Requests } from "../requests.ts";
import { GREETING, REQUESTS_CHANNEL } from "../wire.ts";
import type { RequestMessage, RequestsMessage } from "../wire.ts";

export const VALUE = { payload: Uint8Array.of(7), isJson: true };
const REQUEST = {
  type: "request",
  handler: "job",
  key: undefined,
  isStream: false,
  isRetry: false,
  ...VALUE,
} as const;

/** The getters show the effects of the latest step only. */
export class ScriptedRequests {
  readonly peers = new PeerTable();
  readonly machine: Requests;
  effects: TenantEffect<RequestsMessage>[] = [];
  now = 0 as Instant;
  readonly #recorded = new RecordedEffects<RequestsMessage>();
  readonly #rng = new Sfc32(1);
  readonly #repliesToGreetings: boolean;

  /**
   * The members are "a" to "h", and "old", which does not support requests. By default, they reply
   * to a greeting within the same step, and the effects omit the greeting.
   */
  constructor(config: Partial<RequestsConfig> = {}, { repliesToGreetings = true } = {}) {
    this.#repliesToGreetings = repliesToGreetings;
    this.machine = new Requests({ name: "self", peers: this.peers, config });
    for (const name of "abcdefgh") {
      this.peers.setChannels(this.peer(name), channelBit(REQUESTS_CHANNEL) as ChannelSet);
      this.up(name);
    }
    this.up("old");
  }

  get posts(): (RequestsMessage & { to: string })[] {
    return this.#all("post").map(({ peer, message }) => {
      return Object.assign({ to: this.peers.nameOf(peer) }, message);
    });
  }

  get events(): RequestsEvent[] {
    return this.#all("notify").map(({ event }) => event as RequestsEvent);
  }

  get drops(): string[] {
    return this.#all("drop").map(({ reason }) => reason);
  }

  /** The changes to whether the session must notice the loss of its peer. */
  get expectations(): boolean[] {
    return this.#all("expect").map(({ isExpected }) => isExpected);
  }

  /** The members that were asked whether they have a handler. */
  get questioned(): string[] {
    return this.posts.flatMap((post) => ("isQuestion" in post && post.isQuestion ? post.to : []));
  }

  peer(name: string): PeerId {
    return this.peers.intern(name, `10.0.0.${name.charCodeAt(0)}:1` as Address);
  }

  up(name: string): this {
    return this.input({ type: "signal", signal: { type: "peerUp", peer: this.peer(name) } });
  }

  down(name: string): this {
    const signal = { type: "peerDown", peer: this.peer(name), reason: "failed" } as const;
    return this.input({ type: "signal", signal });
  }

  command(command: RequestsCommand): this {
    return this.input({ type: "command", command });
  }

  request(id: number, more: Partial<RequestCommand> = {}): this {
    return this.command({ ...REQUEST, id, to: "a", timeoutMs: 1000, ...more });
  }

  receive(name: string, message: RequestsMessage): this {
    const peer = this.peer(name);
    const from = this.peers.addressOf(peer);
    return this.input({ type: "message", message, peer, from, carrier: "link", isPosted: true });
  }

  requestedBy(name: string, id: number, more: Partial<RequestMessage> = {}): this {
    return this.receive(name, { ...REQUEST, id, ...more });
  }

  answeredBy(name: string, id: number): this {
    return this.receive(name, { type: "answer", id, ...VALUE });
  }

  refusedBy(name: string, id: number, code: string, hasRun = false): this {
    return this.receive(name, { type: "refusal", id, code, words: "refused", hasRun });
  }

  /** The member replies to this node's greeting. */
  greetedBy(name: string): this {
    return this.refusedBy(name, GREETING.id, "ERR_NO_HANDLER");
  }

  sessionDown(name: string, reason: SessionEnd, unsent: number[] = []): this {
    return this.session({ type: "sessionDown", peer: this.peer(name), reason, unsent });
  }

  recalled(name: string, ticket: number, wasSent: boolean): this {
    return this.session({ type: "recalled", peer: this.peer(name), ticket, wasSent });
  }

  session(input: SessionInput): this {
    this.machine.handleSession(input, this.now, this.#rng, this.#recorded);
    return this.#endStep();
  }

  input(input: TenantInput<RequestsMessage, RequestsCommand>): this {
    this.machine.handle(input, this.now, this.#rng, this.#recorded);
    return this.#endStep();
  }

  run(ms: number): this {
    const end = (this.now + ms) as Instant;
    while (this.machine.deadline <= end) {
      this.now = this.machine.deadline;
      this.machine.handle({ type: "timeout" }, this.now, this.#rng, this.#recorded);
      if (this.machine.deadline <= this.now) throw new Error("a timer is still due");
    }
    this.now = end;
    return this.#endStep();
  }

  #endStep(): this {
    const effects = this.#recorded.take();
    this.effects = effects.flatMap((effect) => {
      const isGreeting = effect.type === "post" && effect.message === GREETING;
      if (!isGreeting || !this.#repliesToGreetings) return effect;
      return this.greetedBy(this.peers.nameOf(effect.peer)).effects;
    });
    return this;
  }

  #all<T extends TenantEffect["type"]>(type: T) {
    type Effect = Extract<TenantEffect<RequestsMessage>, { type: T }>;
    return this.effects.filter((effect): effect is Effect => effect.type === type);
  }
}
