/**
 * Sends answers to queries: those of this node, and those that it relays for others.
 *
 * Answers only go to members. Otherwise a forged query could make a whole cluster send to a
 * stranger.
 * @module
 */
import { addressBytes, addressPort, formatAddress, NO_PEER } from "../kernel/index.ts";
import type { Address, Instant, Rng, TenantEffects } from "../kernel/index.ts";
import type { SerfLayerOptions } from "./config.ts";
import type { LayerMessage } from "./multicast-wire.ts";
import type { OwnQueries, OwnQueriesEffects } from "./own-queries.ts";
import type { Spreader } from "./spreader.ts";
import type { QueryAnswer, Relayed } from "./wire.ts";

type Effects = TenantEffects<LayerMessage>;

export class AnswerRoutes {
  readonly #options: SerfLayerOptions;
  readonly #own: OwnQueries;
  readonly #spreader: Spreader;

  constructor(options: SerfLayerOptions, own: OwnQueries, spreader: Spreader) {
    this.#options = options;
    this.#own = own;
    this.#spreader = spreader;
  }

  /** An answer to a query of this node. */
  take(answer: QueryAnswer, effects: Effects): void {
    this.#own.handleAnswer(answer, this.#ownEffects(effects));
  }

  handleTimeout(now: Instant, effects: Effects): void {
    this.#own.handleTimeout(now, this.#ownEffects(effects));
  }

  /** Sends an answer. If the query wants it, other members relay it, too. */
  send(answer: QueryAnswer, to: Address, relayFactor: number, rng: Rng, effects: Effects): void {
    const { address, peers, sampler } = this.#options;
    if (to === address) return this.take(answer, effects);
    const peer = peers.at(to);
    if (!this.#isMember(to)) return effects.drop("answerToStranger");
    effects.send(peer, answer);
    if (relayFactor === 0 || sampler.size < relayFactor) return;
    const target = { ip: addressBytes(to), port: addressPort(to), zone: "" };
    const message: Relayed = {
      type: "relay",
      to: { address: target, name: peers.nameOf(peer) },
      answer,
    };
    for (const relay of sampler.sample(relayFactor, peer, rng)) effects.send(relay, message);
  }

  /** Relays an answer for another member. */
  passOn({ to, answer }: Relayed, effects: Effects): void {
    const { address, peers } = this.#options;
    const target = formatAddress(to.address.ip, to.address.port);
    if (target === address) return this.take(answer, effects);
    if (target === undefined || !this.#isMember(target)) return effects.drop("relayToStranger");
    effects.send(peers.at(target), answer);
  }

  #ownEffects(effects: Effects): OwnQueriesEffects {
    return {
      notify: (event) => effects.notify(event),
      drop: (reason) => effects.drop(reason),
      askAgain: (name, query) => {
        const member = this.#options.members.describe(name);
        const at = member && formatAddress(member.addr, member.port);
        if (at === undefined || !this.#isMember(at)) return;
        this.#spreader.sendToMember(this.#options.peers.at(at), query, effects);
      },
    };
  }

  #isMember(address: Address): boolean {
    const { peers, members } = this.#options;
    const peer = peers.at(address);
    return peer !== NO_PEER && members.stateOf(peers.nameOf(peer)) !== undefined;
  }
}
