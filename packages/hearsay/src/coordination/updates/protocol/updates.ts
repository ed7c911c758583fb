/**
 * The protocol of map updates. It has no messages of its own: calls and answers are sent as
 * requests, and rows as records of agreement. This file dispatches inputs to the maps.
 * @module
 */
import { assertNever, Deadlines, earlier, LazyMap, NEVER } from "../../../core/kernel/index.ts";
import { restoreState, saveState, wiring } from "../../../core/kernel/index.ts";
import type { Instant, NodeEvent, Rng, Saved, TenantInput } from "../../../core/kernel/index.ts";
import type { Message, TenantEffects, TenantWire } from "../../../core/kernel/index.ts";
import type { UpperEffects, UpperTenant } from "../../../core/kernel/index.ts";
import type { AgreementEvent } from "../../agreement/protocol/index.ts";
import type { AntiEntropyEvent } from "../../../gossip/anti-entropy/index.ts";
import type { MapStore } from "../../../gossip/maps/protocol/index.ts";
import {
  endStoring,
  isBehind,
  storeRecords,
  takeAbandoned,
  takeRecords,
} from "./committed-records.ts";
import { markOwnWrites } from "./epochs.ts";
import { GROUP_PREFIX, UPDATES } from "./events.ts";
import type { UpdatesCommand, UpdatesEvent } from "./events.ts";
import { inherit, inheritIfNew } from "./inheritance.ts";
import { addCall, endBatch, endWrite, lead, onRecorded, recordWrites } from "./leader.ts";
import { refusedUpdate, refuseAll, resume } from "./leader.ts";
import { newMapState, STORING, WRITING } from "./map-state.ts";
import type { MapState, MapStep, UpdatesParts } from "./map-state.ts";

type LowerEvent = AgreementEvent | AntiEntropyEvent;

const WIRE: TenantWire = wiring({ messages: [] });
const CLOSED = "this node has closed the map, or has changed its policy";

export class UpdatesProtocol implements UpperTenant<UpdatesCommand> {
  readonly name: string = UPDATES;
  readonly wire: TenantWire = WIRE;
  readonly #parts: UpdatesParts;
  /**
   * The state of each map's ring is kept here too, because a ring's last commit can happen in the
   * same step in which agreement removes the ring, and the commit's events still need that state.
   */
  readonly #rings = new LazyMap<string, MapStep["ring"]>();
  private readonly maps = new LazyMap<string, MapState>();
  private readonly deadlines = new Deadlines<string>();

  constructor(parts: UpdatesParts) {
    this.#parts = parts;
  }

  get deadline(): Instant {
    return this.deadlines.next;
  }

  handle(
    input: TenantInput<Message, UpdatesCommand>,
    now: Instant,
    _rng: Rng,
    effects: TenantEffects & UpperEffects,
  ): void {
    if (input.type === "command") return this.#onCommand(input.command, now, effects);
    if (input.type !== "timeout") return;
    const due: string[] = [];
    for (let name; (name = this.deadlines.takeDue(now)) !== undefined;) due.push(name);
    for (const name of due) {
      const step = this.#begin(name, now, effects);
      if (step === undefined) continue;
      if (now >= step.map.retryAt) {
        step.map.retryAt = NEVER;
        storeRecords(step);
      }
      this.#end(step);
    }
  }

  interestIn(given: NodeEvent): "alone" | "too" | undefined {
    const event = given as LowerEvent;
    switch (event.type) {
      case "mutated":
      case "storeRefused":
      case "reconciling":
        return event.id < 0 ? "alone" : undefined;
      case "recorded":
      case "recordsChanged":
      case "recordsAbandoned":
        return event.ring.startsWith(GROUP_PREFIX) ? "alone" : undefined;
      case "ringChanged":
      case "ringLeft":
      case "ringRuleDiffers":
        return event.ring.startsWith(GROUP_PREFIX) ? "too" : undefined;
      default:
        return undefined;
    }
  }

  handleEvent(given: NodeEvent, now: Instant, effects: UpperEffects): void {
    const event = given as Extract<LowerEvent, { ring: string } | { id: number; store: string }>;
    const name = "ring" in event ? event.ring.slice(GROUP_PREFIX.length) : event.store;
    const known = this.maps.get(name);
    if (event.type === "ringLeft") return known && this.#forget(known, effects);
    const step = this.#begin(name, now, effects);
    if (step === undefined) return;
    if (event.type === "recordsChanged") {
      if (event.isWhole) inheritIfNew(step);
      takeRecords(step, event);
      storeRecords(step);
    } else if (event.type === "recordsAbandoned") {
      takeAbandoned(step, event.records);
      storeRecords(step);
    } else if (event.type === "ringRuleDiffers") step.map.hasSeenOtherRule = true;
    else if (event.type === "recorded") {
      if (event.id === step.map.batch?.id) onRecorded(step, event.isCommitted);
    } else if (event.type === "mutated" || event.type === "storeRefused") {
      const isDone = event.type === "mutated";
      if (event.id === STORING) endStoring(step, isDone);
      if (event.id === WRITING) {
        endWrite(
          step,
          isDone ? undefined : { name: "HearsayError", code: event.code, message: event.message },
        );
      }
    }
    this.#end(step);
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
    for (const name of this.maps.keys()) {
      this.#rings.set(name, this.#parts.agreement.ring(GROUP_PREFIX + name) as MapStep["ring"]);
    }
  }

  #onCommand(command: UpdatesCommand, now: Instant, effects: UpperEffects): void {
    const step = this.#begin(command.store, now, effects);
    if (step === undefined) {
      if (command.type !== "call") return;
      const reason = `${this.#parts.name} has not joined the ring of this map yet`;
      for (const { id } of command.calls) effects.notify(refusedUpdate(id, reason));
      return;
    }
    const { map } = step;
    if ("time" in command)
      map.time = { wallMs: command.time.wallMs, cameAt: command.time.cameAt, at: now };
    switch (command.type) {
      case "call":
        for (const call of command.calls) addCall(step, call);
        break;
      case "cancel":
        map.turns.cancel(command.key, command.id);
        break;
      case "resume":
        resume(step);
        break;
      case "ready":
        map.isAwaited = true;
        storeRecords(step);
        break;
      case "stored":
        map.savedChanges = command.changes;
        storeRecords(step);
        break;
      case "flush":
        recordWrites(step);
        break;
      default:
        assertNever(command);
    }
    this.#end(step, command.type === "resume");
  }

  /**
   * Creates the context for one input. The state of a map is recreated whenever its ring has been
   * reopened.
   */
  #begin(name: string, now: Instant, effects: UpperEffects): MapStep | undefined {
    const parts = this.#parts;
    const known = this.maps.get(name);
    const ring = parts.agreement.ring(GROUP_PREFIX + name) ?? this.#rings.get(name);
    if (ring === undefined) return undefined;
    let map = known;
    if (map?.run !== ring.run) {
      if (known !== undefined) this.#forget(known, effects);
      this.maps.set(name, (map = newMapState(name, ring)));
      map.hasSeenOtherRule = known !== undefined && known.rule !== map.rule;
    }
    this.#rings.set(name, ring);
    const open = parts.maps.store(name) as MapStore | undefined;
    const store = open?.search.isActive === false && !open.isLoading ? open : undefined;
    return { parts, map, ring, store, now, effects };
  }

  #forget(map: MapState, effects: UpperEffects): void {
    endBatch({ map, effects }, false);
    refuseAll({ map, effects }, CLOSED);
    if (map.writing !== undefined) effects.notify(refusedUpdate(map.writing.id, CLOSED, true));
    this.maps.delete(map.name);
    this.#rings.delete(map.name);
    this.deadlines.delete(map.name);
  }

  #end(step: MapStep, isResumed = false): void {
    const { map, store, effects } = step;
    markOwnWrites(step);
    inherit(step);
    lead(step, isResumed);
    if (map.isAwaited && store !== undefined && !isBehind(step)) {
      map.isAwaited = false;
      effects.notify<UpdatesEvent>({ type: "updatesCurrent", store: map.name });
    }
    const recordAt = map.unrecorded.size > 0 ? map.recordAt : NEVER;
    const checkAt = (store && map.inheritance?.checkAt) ?? NEVER;
    const at = earlier(earlier(map.turns.deadline, map.retryAt), earlier(recordAt, checkAt));
    if (at === NEVER) this.deadlines.delete(map.name);
    else this.deadlines.set(map.name, at);
  }
}
