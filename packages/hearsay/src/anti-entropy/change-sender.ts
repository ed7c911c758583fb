/**
 * Sends changes as news: to some peers at once, which pass them on.
 * @module
 */
import { NO_PEER } from "../kernel/index.ts";
import type { PeerId, Peers, PeerSampler, Rng, TenantEffects } from "../kernel/index.ts";
import type { AntiEntropyConfig } from "./config.ts";
import type { Speaker } from "./speaker.ts";
import type { StoreCopies } from "./store.ts";
import { ROW_RANGES } from "./wire.ts";
import type { AntiEntropyMessage, News } from "./wire.ts";

type Effects = TenantEffects<AntiEntropyMessage>;

export class ChangeSender {
  readonly #config: AntiEntropyConfig;
  readonly #peers: Peers;
  readonly #sampler: PeerSampler;
  readonly #speaker: Speaker;

  constructor(config: AntiEntropyConfig, peers: Peers, sampler: PeerSampler, speaker: Speaker) {
    this.#config = config;
    this.#peers = peers;
    this.#sampler = sampler;
    this.#speaker = speaker;
  }

  /**
   * Sends a change of this node, to at least as many peers as it waits for copies. Returns the
   * number of peers.
   */
  start(
    store: string,
    delta: Uint8Array,
    rng: Rng,
    effects: Effects,
    wanted?: StoreCopies["wanted"],
  ): number {
    const news: News = { type: "news", store, hops: this.#config.newsHops, delta };
    return this.#tell(news, NO_PEER, rng, effects, wanted);
  }

  /**
   * Sends many changes of this node that were collected. Each peer gets them from here, and does
   * not pass them on: that would double the traffic, and comparisons repair what is lost. If there
   * are many at once, peers to which all of them go get them on links.
   */
  startBurst(
    store: string,
    delta: Uint8Array,
    rng: Rng,
    effects: Effects,
    wanted?: StoreCopies["wanted"],
    isOneOfMany = false,
  ): void {
    const { newsFanout, newsHops } = this.#config;
    const isToAll = this.#sampler.size <= newsFanout;
    const news: News = { type: "news", store, hops: isToAll ? 0 : newsHops, delta };
    this.#tell(news, NO_PEER, rng, effects, wanted, isOneOfMany && isToAll);
  }

  /** Passes on a change that was new here, unless it has come far enough. */
  passOn(news: News, from: PeerId, rng: Rng, effects: Effects): void {
    const hops = Math.min(news.hops, this.#config.newsHops) - 1;
    if (hops >= 0) this.#tell({ ...news, hops }, from, rng, effects);
  }

  #tell(
    news: News,
    except: PeerId,
    rng: Rng,
    effects: Effects,
    wanted?: StoreCopies["wanted"],
    isOneOfMany = false,
  ): number {
    const { newsFanout } = this.#config;
    const fanout = newsFanout === Infinity ? this.#sampler.size : newsFanout;
    const count = Math.max(fanout, wanted?.copies ?? 0);
    if (count === 0) return 0;
    const offer = wanted && ({ ...news, type: "offer", ticket: wanted.ticket } as const);
    const peers = this.#sampler.sample(count, except, rng);
    let told = 0;
    for (const peer of peers) {
      const message = offer && this.#peers.understands(peer, ROW_RANGES) ? offer : news;
      if (this.#speaker.sendChange(message, isOneOfMany, peer, effects)) told++;
    }
    return told;
  }
}
