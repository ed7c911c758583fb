/**
 * A discovery provider that behaves like the pod list of Kubernetes: it is sorted by name, has
 * pages, and lags behind. The later pages of a list show the moment of its first page, until their
 * cursor expires.
 * @module
 */
import { MINUTE_MS } from "../../../hearsay/src/core/kernel/index.ts";
import type { Discovery, DiscoveryQuery } from "../../../hearsay/src/core/kernel/index.ts";

/** By default, Kubernetes expires a continue token after this time. */
const SNAPSHOT_MS = 5 * MINUTE_MS;

interface Entry {
  readonly name: string;
  readonly address: string;
  readonly from: number;
  until: number;
}

export class PagedList {
  /** The number of pages that were read. */
  requests = 0;
  readonly provider: Discovery = {
    name: "the paged list",
    listsAll: true,
    find: (query) => this.#find(query),
  };
  readonly #clock: { now(): number };
  readonly #pageSize: number;
  readonly #lagMs: number;
  readonly #entries: Entry[] = [];

  constructor(clock: { now(): number }, options: { pageSize?: number; lagMs?: number } = {}) {
    this.#clock = clock;
    this.#pageSize = options.pageSize ?? 50;
    this.#lagMs = options.lagMs ?? 0;
  }

  /** Lists an instance after the lag, in place of an earlier instance with this name. */
  add(name: string, address: string = name): void {
    this.remove(name);
    this.#entries.push({ name, address, from: this.#clock.now() + this.#lagMs, until: Infinity });
    this.#entries.sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
  }

  /** Removes an instance after the lag. */
  remove(name: string): void {
    for (const entry of this.#entries) {
      if (entry.name === name) entry.until = Math.min(entry.until, this.#clock.now() + this.#lagMs);
    }
  }

  #find({ enough, page }: DiscoveryQuery): string[] {
    this.requests++;
    const now = this.#clock.now();
    const [first, startedAt] =
      page?.from === undefined ? ["", now] : (JSON.parse(page.from) as [string, number]);
    const at = now - startedAt < SNAPSHOT_MS ? startedAt : now;
    const rest = this.#entries.filter(
      ({ name, from, until }) => name >= first && from <= at && at < until,
    );
    const size = enough === undefined ? rest.length : this.#pageSize;
    const following = rest[size];
    if (page !== undefined) page.next = following && JSON.stringify([following.name, at]);
    return rest.slice(0, size).map(({ address }) => address);
  }
}
