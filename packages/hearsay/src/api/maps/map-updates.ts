/**
 * Read-modify-write (`update`, `add`, `latest`) for all maps of a node.
 *
 *     OwnUpdates ── request ──▶ UpdateOwner ── records ──▶ MapGroup ──▶ MapRecords of each replica ──▶ its store
 *
 * A map gets its group with its first update here, when another replica asks for the group, or when the program sets a policy.
 * @module
 */
import { optionError } from "../../core/kernel/index.ts";
import type { AskedUpdate } from "../../protocols/maps/replication/index.ts";
import { resolveRingOptions } from "../rings/ring-options.ts";
import type { ResolvedRingOptions } from "../rings/ring-options.ts";
import type { CancellableRequest } from "../requests/handlers.ts";
import { GROUP_PREFIX, MapGroup } from "./map-group.ts";
import { OwnUpdates } from "./own-updates.ts";
import { notOwner, UpdateOwner } from "./update-owner.ts";
import { UPDATE_REQUESTS } from "./update-ports.ts";
import type { UpdatedMap, UpdatingNode } from "./update-ports.ts";

/** One open map. */
interface Entry {
  readonly map: UpdatedMap;
  /** The policy of this map, in place of that of the ring "hearsay.maps". */
  policy: ResolvedRingOptions | undefined;
  own?: OwnUpdates;
  joined?: Joined;
}

interface Joined {
  readonly replicas: MapGroup;
  readonly owner: UpdateOwner;
}

export class MapUpdates {
  readonly #node: UpdatingNode;
  readonly #entries = new Map<string, Entry>();
  #options: ResolvedRingOptions = resolveRingOptions({});

  constructor(node: UpdatingNode) {
    this.#node = node;
    node.requests.handle(UPDATE_REQUESTS, (value, request) => {
      return this.#serve(value as AskedUpdate, request as CancellableRequest);
    });
    node.rings.watchOpen(UPDATE_REQUESTS, () => this.#readOptions());
    node.rings.groups.watchAsked((ring, rule) => {
      if (!ring.startsWith(GROUP_PREFIX)) return;
      const entry = this.#entries.get(ring.slice(GROUP_PREFIX.length));
      if (entry !== undefined && rule === String(this.#optionsOf(entry).rule)) this.#join(entry);
    });
  }

  opened(map: UpdatedMap, policy: ResolvedRingOptions | undefined): void {
    const entry = { map, policy };
    this.#entries.set(map.store, entry);
    this.#joinIfUsed(entry);
  }

  /**
   * For a map that is open: `holdAll` opens maps without their policy.
   * @throws HearsayError `ERR_OPTION`
   */
  setPolicy(store: string, policy: ResolvedRingOptions): void {
    const entry = this.#entries.get(store) as Entry;
    if (entry.policy?.fingerprint === policy.fingerprint) return;
    if (entry.policy !== undefined) {
      const expected = `${entry.policy.rule}, with which the map was opened`;
      throw optionError("policy", expected, policy.rule);
    }
    entry.policy = policy;
    this.#rejoin(entry);
  }

  /** A map has become ready. */
  ready(store: string): void {
    const joined = this.#entries.get(store)?.joined;
    joined?.replicas.records.review();
    joined?.owner.proceed();
  }

  /** While its store is still there. */
  closed(store: string): void {
    const joined = this.#entries.get(store)?.joined;
    this.#entries.delete(store);
    joined?.replicas.group.close();
  }

  /** For a map that is open. */
  of(store: string): OwnUpdates {
    const entry = this.#entries.get(store) as Entry;
    return (entry.own ??= new OwnUpdates(store, this.#node, () => this.#join(entry).replicas));
  }

  #serve(asked: AskedUpdate, request: CancellableRequest): Promise<unknown> {
    const { self } = this.#node.rings;
    const { store, key } = asked;
    if (typeof store !== "string" || typeof key !== "string")
      throw new Error("malformed update request");
    const entry = this.#entries.get(store);
    if (entry === undefined) throw notOwner(`${self} does not hold the map`);
    const { from } = request;
    const isCancelled = (): boolean => request.isCancelled;
    return new Promise((resolve, reject) => {
      this.#join(entry).owner.add({ from, asked, isCancelled, resolve, reject });
    });
  }

  #readOptions(): void {
    const { tags, policy } = this.#node.rings.find(UPDATE_REQUESTS)?.options ?? {};
    // One replica owns all keys, so weights mean nothing.
    const options = resolveRingOptions(
      tags === undefined ? {} : { tags: Object.fromEntries(tags), policy: policy ?? "all" },
    );
    if (options.fingerprint === this.#options.fingerprint) return;
    this.#options = options;
    for (const entry of this.#entries.values()) if (entry.policy === undefined) this.#rejoin(entry);
  }

  #optionsOf(entry: Entry): ResolvedRingOptions {
    return entry.policy ?? this.#options;
  }

  #rejoin(entry: Entry): void {
    entry.joined?.replicas.group.close();
    delete entry.joined;
    this.#joinIfUsed(entry);
  }

  /** With a policy, the disk may have votes and updates of an earlier process. */
  #joinIfUsed(entry: Entry): void {
    const isUsed = this.#node.rings.groups.announcedRule(GROUP_PREFIX + entry.map.store) === "all";
    if (isUsed || this.#optionsOf(entry).rule !== "all") this.#join(entry);
  }

  #join(entry: Entry): Joined {
    if (entry.joined !== undefined) return entry.joined;
    const replicas = new MapGroup(
      entry.map,
      this.#optionsOf(entry),
      !entry.policy,
      this.#node.rings,
    );
    return (entry.joined = {
      replicas,
      owner: new UpdateOwner(entry.map, replicas, this.#node.rings),
    });
  }
}
