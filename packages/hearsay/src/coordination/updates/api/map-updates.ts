/**
 * Read-modify-write (`update`, `add`, `latest`) for all maps of a node.
 *
 *     OwnUpdates ── request ──▶ MapUpdates of the leader ── command ──▶ the state machine
 *
 * The state machine is in coordination/updates/protocol/. A map's agreement group is created at the
 * first update on this node, when another replica asks for the group, or when the program sets a
 * policy.
 * @module
 */
import { HearsayError, LazyMap, optionError } from "../../../core/kernel/index.ts";
import type { NodeEvent } from "../../../core/kernel/index.ts";
import { listed } from "../../agreement/protocol/index.ts";
import type { HostedMaps, NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import { GROUP_PREFIX, UPDATES } from "../protocol/index.ts";
import { UPDATE_REQUESTS } from "../../../cluster/requests/protocol/index.ts";
import type { AskedUpdate, HostTime, UpdateSettled } from "../protocol/index.ts";
import type { UpdatesCommand, UpdatesEvent } from "../protocol/index.ts";
import { policyName, resolveRingOptions } from "../../agreement/api/ring-options.ts";
import type { ResolvedRingOptions } from "../../agreement/api/ring-options.ts";
import { HandlerRefusal } from "../../../cluster/requests/api/handlers.ts";
import type { CancellableRequest } from "../../../cluster/requests/api/handlers.ts";
import { CarriedRows, carriesRows, withoutValues } from "./carried-rows.ts";
import { MapGroup } from "./map-group.ts";
import { leftError, shownName } from "../../../gossip/maps/api/map-reports.ts";
import { MigratingUpdates } from "./migrating-updates.ts";
import { OwnUpdates } from "./own-updates.ts";
import type { UpdatingNode } from "./own-updates.ts";
import { ServedBundle } from "./served-bundle.ts";
import type { KeyUpdates } from "../../../gossip/maps/api/map-backend.ts";

/** A map that is open, or whose replica is still draining. */
interface Entry {
  readonly store: string;
  /** The map's own policy, which overrides the policy of the ring "hearsay.maps". */
  policy: ResolvedRingOptions | undefined;
  readonly rows: CarriedRows;
  own?: OwnUpdates;
  replicas?: MapGroup;
  /** Whether the program has closed the map. */
  isReleased?: boolean;
  /** The pending call of `whenCurrent`, if there is one. */
  wait?: Readonly<Record<"callback" | "cancel" | "unwatch", (error?: Error) => void>>;
}

/** The first release that accepts several calls in one request. */
const BUNDLES_RELEASE = 10;

export class MapUpdates {
  readonly #node: UpdatingNode;
  readonly #host: NodeMapHost;
  readonly #hosted: HostedMaps;
  readonly #entries = new LazyMap<string, Entry>();
  readonly #calls = new LazyMap<number, (outcome: UpdateSettled) => void>();
  #count = 0;
  #options: ResolvedRingOptions = resolveRingOptions({ policy: "all" });

  constructor(node: UpdatingNode, host: NodeMapHost, hosted: HostedMaps) {
    this.#node = node;
    this.#host = host;
    this.#hosted = hosted;
    node.requests.handle(UPDATE_REQUESTS, (value, request) => {
      return Array.isArray(value)
        ? this.#serveBundle(value as AskedUpdate[], request as CancellableRequest)
        : this.#serve(value as AskedUpdate, request as CancellableRequest);
    });
    node.rings.watchOpen(UPDATE_REQUESTS, () => this.#readOptions());
    node.rings.groups.watchAsked((ring, rule) => {
      if (!ring.startsWith(GROUP_PREFIX)) return;
      const entry = this.#entries.get(ring.slice(GROUP_PREFIX.length));
      if (entry !== undefined && rule === String(this.#optionsOf(entry).rule)) this.#join(entry);
    });
  }

  /**
   * Tells agreement that this node has loaded the snapshot of a map that is not open here, in order
   * to serve it to another node.
   */
  acquiredForPeer(store: string): void {
    this.#node.rings.groups.command({ type: "lent", ring: GROUP_PREFIX + store });
  }

  opened(store: string, policy: ResolvedRingOptions | undefined): void {
    const draining = this.#entries.get(store);
    if (draining !== undefined && draining.policy?.fingerprint === policy?.fingerprint) {
      draining.isReleased = false;
      draining.policy = policy;
      if (policy !== undefined) this.#node.rings.groups.reopened(GROUP_PREFIX + store, policy);
      return;
    }
    this.closed(store);
    const entry = { store, policy, rows: new CarriedRows(this.#host, store) };
    this.#entries.set(store, entry);
    this.#joinIfUsed(entry);
  }

  /**
   * Sets the policy of a map that is already open. This is needed because `holdAll` opens maps
   * without their policy.
   * @throws HearsayError `ERR_OPTION`
   */
  setPolicy(store: string, policy: ResolvedRingOptions): void {
    const entry = this.#entries.get(store) as Entry;
    if (entry.policy?.fingerprint === policy.fingerprint) return;
    if (entry.policy !== undefined) {
      const expected = `${policyName(entry.policy.policy)}, with which the map was opened`;
      throw optionError("policy", expected, policyName(policy.policy));
    }
    entry.policy = policy;
    this.#rejoin(entry);
  }

  /**
   * Waits until a map that has finished its search also has its latest updates. After a restart,
   * those updates may exist only in the voters' files, and are valid only once a quorum has
   * confirmed them. Calls back when the store has the updates, or after reporting that the wait has
   * timed out.
   */
  whenCurrent(store: string, callback: (error?: Error) => void): void {
    const { host, haltMs } = this.#node.rings;
    const entry = this.#entries.get(store);
    const group = entry?.replicas?.group;
    const ready = (): void => this.#command({ type: "ready", store });
    if (entry === undefined || group?.hasDisk !== true || group.isClosed) {
      if (group !== undefined) ready();
      return callback();
    }
    const cancel = this.#host.after(haltMs, () => {
      const { why, words, cure } = group.halt;
      const name = JSON.stringify(shownName(store));
      const message = `map ${name} is ready, but may lack its latest updates until a quorum confirms them: ${words}. ${cure}`;
      // This report is not batched with those of other maps, because it must be emitted before this
      // map's `ready()` resolves.
      host.trouble(new HearsayError("ERR_HALTED", message, { received: why }));
      this.#endWait(entry)?.();
    });
    const unwatch = group.watch(() => {
      if (!group.isClosed) return ready();
      const waiting = this.#endWait(entry);
      if (this.#entries.get(store) === entry) waiting?.(leftError(store));
    });
    entry.wait = { callback, cancel, unwatch };
    ready();
  }

  /** Called when the node has stopped. */
  stop(): void {
    this.#node.stranded.close();
  }

  /**
   * Called when the program has closed the map. The program can still reopen the draining replica.
   * A ring without disks loses its epoch when its last member leaves, so the node stays a member
   * until `drained` is called. A closing node also stays a member, because its successor may not
   * have joined yet.
   */
  released(store: string): void {
    const entry = this.#entries.get(store);
    entry?.own?.flush();
    const { group, hasPolicy } = entry?.replicas ?? {};
    const seeksSuccessor = this.#node.rings.groups.readiness.successorSearch !== undefined;
    const mustStay = group?.state !== undefined && (!group.hasDisk || seeksSuccessor);
    if (entry && hasPolicy && mustStay) entry.isReleased = true;
    else this.closed(store);
  }

  /** Called when the store of a released map is about to close, or is taken over by a migration. */
  drained(store: string): void {
    if (this.#entries.get(store)?.isReleased === true) this.closed(store);
  }

  /** Removes a map and closes its group. This must be called while the map's store still exists. */
  closed(store: string): void {
    const entry = this.#entries.get(store);
    this.#entries.delete(store);
    entry?.replicas?.group.close();
  }

  /** Returns the object through which this node updates a map. The map must be open. */
  of(store: string): OwnUpdates {
    const entry = this.#entries.get(store) as Entry;
    entry.own ??= new OwnUpdates(store, this.#node, () => this.#join(entry), {
      values: (key) => this.#host.store(store)?.values(key),
      rows: entry.rows,
      isLeader: () => this.isLeader(store),
      acceptsBundles: (member = entry.replicas?.group.leader) => this.#acceptsBundles(member),
    });
    return entry.own;
  }

  /**
   * Returns the object that performs the updates of a durable map whose other replicas may still be
   * plain replicas with this policy.
   */
  forwarding(store: string, { rule }: ResolvedRingOptions, durable: KeyUpdates): KeyUpdates {
    const leader = (): string | undefined => this.#entries.get(store)?.replicas?.group.leader;
    return new MigratingUpdates(store, String(rule), this.#node, durable, leader);
  }

  /** Whether a map has a policy. The map must be open. */
  hasPolicy(store: string): boolean {
    return this.#optionsOf(this.#entries.get(store) as Entry).rule !== "all";
  }

  /** Whether the program has named a policy, which may be "all", for the map or for all maps. */
  hasChoice(store: string): boolean {
    const ofRing = this.#node.rings.find(UPDATE_REQUESTS)?.options.isDefault === false;
    return ofRing || this.hasOwnPolicy(store);
  }

  /** Whether the program has named a policy, which may be "all", for this map. */
  hasOwnPolicy(store: string): boolean {
    return this.#entries.get(store)?.policy !== undefined;
  }

  isLeader(store: string): boolean {
    const group = this.#entries.get(store)?.replicas?.group;
    return group?.mayAct === true && group.leader === this.#node.rings.self;
  }

  /** Handles the events of the updates protocol. Returns false for any other event. */
  deliver(given: NodeEvent): boolean {
    const event = given as UpdatesEvent;
    switch (event.type) {
      case "updateSettled": {
        const { id, error } = event;
        const settle = this.#calls.get(id);
        this.#calls.delete(id);
        settle?.(event);
        // Report the refusal on this node, because the caller only gets `ERR_HANDLER` and may be on
        // another node.
        if (error?.code === "ERR_QUEUE_FULL")
          this.#node.rings.host.calls.refused(new HearsayError(error.code, error.message));
        return true;
      }
      case "updatesDue":
        this.#host.nextTurn(() => {
          this.#command({ type: "resume", store: event.store, time: this.#time });
        });
        return true;
      case "updatesCurrent":
        this.#endWait(this.#entries.get(event.store))?.();
        return true;
      case "updatesMissing": {
        const message = `map ${JSON.stringify(shownName(event.store))} continues without the copies of ${listed(event.names)}, which did not answer. Updates from before a recovery or a change of policy may be lost: check that these members run`;
        this.#node.rings.host.trouble(
          new HearsayError("ERR_MEMORY_LOST", message, { received: "unanswered" }),
        );
        return true;
      }
      case "takeRefused": {
        const message = `take() returns undefined for the older values of map ${JSON.stringify(shownName(event.store))}, because ring ${GROUP_PREFIX}${event.store} cannot prove that they were never taken. Use a durable map, or issue new tokens with update()`;
        this.#node.rings.host.trouble(
          new HearsayError("ERR_MEMORY_LOST", message, { received: "takeRefused" }),
        );
        return true;
      }
      case "snapshotWanted": {
        const { store } = event;
        this.#hosted.changed(store, event.isUrgent);
        this.#command({ type: "stored", store, changes: this.#hosted.savedChanges(store) });
        return true;
      }
      default:
        return false;
    }
  }

  /** Ends the pending call of `whenCurrent`, if there is one, and returns its callback. */
  #endWait(entry: Entry | undefined): ((error?: Error) => void) | undefined {
    const wait = entry?.wait;
    delete entry?.wait;
    wait?.cancel();
    wait?.unwatch();
    return wait?.callback;
  }

  #acceptsBundles(member: string | undefined): boolean {
    const { self, host } = this.#node.rings;
    if (member === undefined || member === self) return member === self;
    return (host.running?.agreement.cluster.releaseOf(member) ?? 0) >= BUNDLES_RELEASE;
  }

  get #time(): HostTime {
    const { joinTime } = this.#node.rings;
    return { wallMs: this.#host.wallMs(), cameAt: joinTime.isAway ? undefined : joinTime.cameAt };
  }

  #command(command: UpdatesCommand): void {
    this.#node.rings.host.running?.driver.command(UPDATES, command);
  }

  #serve(asked: AskedUpdate, request: CancellableRequest): Promise<unknown> {
    const { rows } = this.#admit([asked]);
    const outcome = new Promise<UpdateSettled>((settle) => this.#call([asked], request, settle));
    return outcome.then(({ answer, refusal, error }) => {
      if (refusal) throw new HandlerRefusal(refusal.code, refusal.message, refusal.hasRun);
      if (error) throw Object.assign(new Error(error.message), error);
      if (!carriesRows(asked, answer)) return answer;
      return [withoutValues(answer), rows.encode(rows.at(asked.key))];
    });
  }

  #serveBundle(calls: readonly AskedUpdate[], request: CancellableRequest): Promise<unknown> {
    const { rows } = this.#admit(calls);
    const bundle = new ServedBundle(calls, this.#count + 1, rows);
    this.#call(calls, request, bundle.settle);
    return bundle.answer();
  }

  /** Checks the calls of one request, merges their rows, and returns their map. */
  #admit(calls: readonly AskedUpdate[]): Entry {
    const store = calls[0]?.store;
    const isValid = ({ store: own, key, rows = "" }: AskedUpdate): boolean =>
      own === store && typeof key === "string" && typeof rows === "string";
    if (typeof store !== "string" || !calls.every(isValid))
      throw new Error("malformed update request");
    const entry = this.#entries.get(store);
    const reason = entry
      ? this.#join(entry).wake()?.words
      : `${this.#node.rings.self} does not hold the map`;
    if (reason !== undefined) throw new HandlerRefusal("ERR_NO_OWNER", reason, false);
    for (const { rows = "" } of calls) (entry as Entry).rows.merge(rows);
    return entry as Entry;
  }

  /** Passes calls to the state machine, under the next ids. */
  #call(
    given: readonly AskedUpdate[],
    request: CancellableRequest,
    settle: (outcome: UpdateSettled) => void,
  ): void {
    const { store } = given[0] as AskedUpdate;
    const calls = given.map((asked) => ({ id: ++this.#count, from: request.from, asked }));
    for (const { id } of calls) this.#calls.set(id, settle);
    request.onCancel = () => {
      // The last call goes first, because a cancellation can let the next call of its key run.
      for (const { id, asked } of calls.toReversed())
        if (this.#calls.delete(id)) this.#command({ type: "cancel", store, key: asked.key, id });
    };
    this.#command({ type: "call", store, calls, time: this.#time });
  }

  #readOptions(): void {
    const { tags = [], policy = "all" } = this.#node.rings.find(UPDATE_REQUESTS)?.options ?? {};
    // Weights are dropped, because one replica owns all keys.
    const options = resolveRingOptions({ tags: Object.fromEntries(tags), policy });
    if (options.fingerprint === this.#options.fingerprint) return;
    this.#options = options;
    for (const entry of this.#entries.values()) if (entry.policy === undefined) this.#rejoin(entry);
  }

  #optionsOf(entry: Entry): ResolvedRingOptions {
    return entry.policy ?? this.#options;
  }

  #rejoin(entry: Entry): void {
    const callback = this.#endWait(entry);
    entry.replicas?.group.close();
    delete entry.replicas;
    this.#joinIfUsed(entry);
    if (callback !== undefined) this.whenCurrent(entry.store, callback);
  }

  /**
   * A map with a policy joins its group immediately, because the disk may hold votes and updates of
   * an earlier process.
   */
  #joinIfUsed(entry: Entry): void {
    const isUsed = this.#node.rings.groups.announcedRule(GROUP_PREFIX + entry.store) === "all";
    if (isUsed || this.#optionsOf(entry).rule !== "all") this.#join(entry);
  }

  #join(entry: Entry): MapGroup {
    if (entry.replicas !== undefined) return entry.replicas;
    const { store, policy } = entry;
    entry.replicas = new MapGroup(store, this.#optionsOf(entry), !policy, this.#node.rings);
    entry.replicas.group.beforeRetiring(() => this.#command({ type: "flush", store }));
    return entry.replicas;
  }
}
