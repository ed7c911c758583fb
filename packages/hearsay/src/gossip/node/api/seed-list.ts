/**
 * Looks up the addresses that a gossip node's option `seeds` or `discovery` names.
 * @module
 */
import {
  describeThrown,
  HearsayError,
  later,
  MINUTE_MS,
  optionError,
  RESPONSE_MS,
  within,
} from "../../../core/kernel/index.ts";
import type { Discovery, DiscoveryQuery } from "../../../core/kernel/index.ts";
import {
  askPage,
  providerHangs,
  providerListsNothing,
  WITHDRAW_MS,
  withdrawalFailed,
} from "../../bootstrap/api/listing.ts";
import { resolveAll } from "../../bootstrap/api/seeds.ts";
import { ANSWER_MS } from "../../bootstrap/protocol/index.ts";
import { timedResolver } from "../../../runtime/discovery/timed-resolver.ts";
import type { Resolver } from "../../../runtime/host/clock.ts";
import { checkSeeds, DEFAULT_PORT } from "../../../runtime/options/network-options.ts";
import { RARE_LOOKUP_MS } from "../../peer-finder/index.ts";
import type { SeedPage } from "../../peer-finder/index.ts";
import type { RunningGossip } from "./running-gossip.ts";

const LIST_TIMEOUT_MS = 10 * RESPONSE_MS;

export class SeedList {
  readonly #node: RunningGossip;
  readonly #resolver: Resolver;
  readonly #startedAt: number;

  constructor(node: RunningGossip) {
    this.#node = node;
    this.#resolver = timedResolver(node.ports, node.signal);
    this.#startedAt = node.ports.clock.now();
  }

  /** Looks up one page of seed addresses. The promise never rejects. */
  async lookUp(from: string | undefined): Promise<SeedPage> {
    const { discovery } = this.#node.options;
    try {
      if (discovery !== undefined) return await this.#discover(discovery, from);
      return await resolveAll(await this.#seeds(), this.#resolver);
    } catch (error) {
      if (discovery !== undefined) this.#report("fails", error as HearsayError);
      const address = discovery === undefined ? "seeds()" : "discovery";
      return { unresolved: [{ address, reason: describeThrown(error).message }] };
    }
  }

  /** Notifies the discovery provider that the node is closing. The promise never rejects. */
  async withdraw(): Promise<void> {
    const { discovery } = this.#node.options;
    if (discovery === undefined) return;
    await this.#call(discovery, WITHDRAW_MS, async (query) =>
      discovery.withdraw?.({ ...query, ttlMs: 0 }),
    ).catch((cause: unknown) => this.#report("withdraw", withdrawalFailed(discovery, cause)));
  }

  async #seeds(): Promise<readonly string[]> {
    const {
      options: { seeds },
      ports: { clock },
      signal,
    } = this.#node;
    if (typeof seeds !== "function") return seeds;
    const onTimeout = (): never => {
      throw new HearsayError("ERR_TIMEOUT", `no result within ${LIST_TIMEOUT_MS} ms`);
    };
    const deadline = { clock, at: later(clock.now(), LIST_TIMEOUT_MS), onTimeout };
    const listed = await within<unknown>(Promise.resolve(seeds()), { signal, deadline });
    if (Array.isArray(listed)) return checkSeeds(listed);
    throw optionError("seeds", "an array of host[:port]", listed);
  }

  async #discover(provider: Discovery, from: string | undefined): Promise<SeedPage> {
    const { options, ports, view } = this.#node;
    const { addresses, malformed, unresolved, next } = await this.#call(
      provider,
      ANSWER_MS,
      (query) => askPage(provider, query, this.#resolver, options.bind.port || DEFAULT_PORT, from),
    );
    const isWhole = from === undefined && next === undefined;
    options.checkList?.(addresses);
    if (malformed !== undefined) this.#report("malformed", malformed);
    // An empty list is reported only after a minute, because a provider can take a while to list a
    // new instance.
    const mustListSelf = provider.listsAll && ports.clock.now() - this.#startedAt >= MINUTE_MS;
    if (mustListSelf && isWhole && addresses.length === 0 && view.size === 0)
      this.#report("nothing", providerListsNothing(provider));
    const reason = (malformed ?? unresolved)?.message;
    return {
      addresses,
      next,
      unresolved: reason === undefined ? [] : [{ address: "discovery", reason }],
    };
  }

  async #call<T>(
    provider: Discovery,
    timeoutMs: number,
    ask: (query: DiscoveryQuery) => Promise<T>,
  ): Promise<T> {
    const {
      options,
      machine: { address },
      ports: { clock },
      signal,
    } = this.#node;
    const call = new AbortController();
    const onTimeout = (): never => {
      throw providerHangs(provider, timeoutMs);
    };
    const deadline = { clock, at: later(clock.now(), timeoutMs), onTimeout };
    const self = { name: options.name ?? address, address, cluster: undefined };
    try {
      const answer = ask({ ...self, ttlMs: 2 * RARE_LOOKUP_MS, signal: call.signal });
      return await within(answer, { signal, deadline });
    } finally {
      call.abort();
    }
  }

  #report(key: string, error: HearsayError): void {
    const { troubles, signal } = this.#node;
    if (signal.aborted) return;
    troubles.reportThrottled(`discovery ${key}`, () => error);
    troubles.warnIfUnheard(() => error, `discovery ${key}`);
  }
}
