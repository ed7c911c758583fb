/**
 * Queries the discovery provider, or resolves the seeds, for a node that has not chosen its address
 * yet.
 * @module
 */
import { ANSWER_MS } from "../protocol/index.ts";
import { later, waitFor, within } from "../../../core/kernel/index.ts";
import type {
  AbortSignalLike,
  Address,
  Discovery,
  HearsayError,
} from "../../../core/kernel/index.ts";
import type { Ports, Resolver } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import { DEFAULT_PORT, advertisedAddress } from "../../../runtime/options/network-options.ts";
import type { AddressTroubles } from "../../../runtime/discovery/address-guard.ts";
import { askProvider, providerHangs } from "./listing.ts";
import { resolveAll } from "./seeds.ts";
import { timedResolver } from "../../../runtime/discovery/timed-resolver.ts";
import type { CheckedNetworkOptions } from "../../../runtime/options/network-options.ts";

type Options = Pick<CheckedNetworkOptions, "name" | "cluster" | "bind" | "discovery" | "seeds">;

interface Listed {
  readonly addresses: readonly Address[];
  /** Whether the list is complete. It is false if the provider failed or a name did not resolve. */
  readonly isWhole: boolean;
}

const FAILED: Listed = { addresses: [], isWhole: false };
const RETRY_MS = 500;

export class ListedInstances {
  readonly #options: Options;
  readonly #ports: Ports;
  readonly #resolver: Resolver;
  readonly #troubles: AddressTroubles;
  readonly #signal: AbortSignalLike;

  /** @param signal The signal that aborts when the node stops. */
  constructor(options: Options, ports: Ports, troubles: AddressTroubles, signal: AbortSignalLike) {
    this.#options = options;
    this.#ports = ports;
    // The node may make only one lookup, so name resolution gets most of the lookup's timeout.
    this.#resolver = timedResolver(ports, signal, 0.8 * ANSWER_MS);
    this.#troubles = troubles;
    this.#signal = signal;
  }

  /** Waits until the next lookup is due. */
  pause(): Promise<void> {
    const { clock } = this.#ports;
    const deadline = { clock, at: later(clock.now(), RETRY_MS), onTimeout: noop };
    return waitFor<void>(noop, { signal: this.#signal, deadline });
  }

  /** @param guess The node's provisional address, which is passed in the query to the provider. */
  async lookUp(guess: Address): Promise<Listed> {
    const { discovery } = this.#options;
    const { clock } = this.#ports;
    const call = new AbortController();
    const onTimeout = (): Listed => {
      if (discovery !== undefined) this.#report("hangs", providerHangs(discovery));
      return FAILED;
    };
    const deadline = { clock, at: later(clock.now(), ANSWER_MS), onTimeout };
    const lookup =
      discovery === undefined
        ? this.#resolveSeeds()
        : this.#askProvider(discovery, guess, call.signal);
    try {
      return await within(lookup, { signal: this.#signal, deadline });
    } finally {
      call.abort();
    }
  }

  async #resolveSeeds(): Promise<Listed> {
    const { addresses, unresolved } = await resolveAll(this.#options.seeds, this.#resolver);
    return { addresses, isWhole: unresolved.length === 0 };
  }

  async #askProvider(
    provider: Discovery,
    guess: Address,
    signal: AbortSignalLike,
  ): Promise<Listed> {
    const { name, cluster, bind } = this.#options;
    const port = bind.port || DEFAULT_PORT;
    const address = advertisedAddress(
      guess,
      `0.0.0.0:${port}` as Address,
      this.#ports.advertisable,
    );
    // Do not call `find` on a registry, because that would register the provisional address.
    const find: Discovery["find"] = (query) =>
      provider.peek?.(query) ?? (provider.isRegistry === true ? [] : provider.find(query));
    const query = { name, cluster, address, ttlMs: 0, signal };
    try {
      const reader = { name: provider.name, find };
      const { addresses, unresolved } = await askProvider(reader, query, this.#resolver, port);
      return { addresses, isWhole: unresolved === undefined };
    } catch (error) {
      if (!signal.aborted) this.#report("fails", error as HearsayError);
      return FAILED;
    }
  }

  #report(key: string, error: HearsayError): void {
    this.#troubles.reportThrottled(`discovery ${key}`, () => error);
  }
}
