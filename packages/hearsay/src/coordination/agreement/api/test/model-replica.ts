/**
 * One replica of the model's map: the production machine of updates and a production store, beside a node's agreement.
 *
 * There are no periodic comparisons, so a store gets only committed records and the rows that the machine asks for.
 * @module
 */
import type { AgreementEvent, RingCommand } from "../../protocol/index.ts";
import type { AntiEntropyCommand, StoreTurn } from "../../../../gossip/anti-entropy/index.ts";
import type { Delta } from "../../../../gossip/crdt/index.ts";
import type { MapStore } from "../../../../gossip/maps/protocol/index.ts";
import { GROUP_PREFIX } from "../../../updates/protocol/index.ts";
import type { UpdatesCommand, UpdatesEvent } from "../../../updates/protocol/index.ts";
import { DAY_MS } from "../../../../core/kernel/index.ts";
import type { Instant, NodeEvent, Rng, Saved } from "../../../../core/kernel/index.ts";
import { NAMES } from "./model-node.ts";
import type { Machine, ModelNode } from "./model-node.ts";

export const STORE = "map";

export type ReplicaInput =
  | { readonly type: "update"; readonly command: UpdatesCommand }
  | { readonly type: "rowsWanted"; readonly from: number }
  | { readonly type: "rows"; readonly from: number; readonly delta: Delta<unknown> };

export interface ReplicaOutputs {
  agree(from: number, command: RingCommand): void;
  send(from: number, to: number, input: ReplicaInput): void;
  report(from: number, event: UpdatesEvent): void;
}

type Updates = InstanceType<Machine["UpdatesProtocol"]>;

export class ModelReplica {
  readonly updates: Updates;
  readonly store: MapStore;
  readonly #index: number;
  readonly #node: ModelNode;
  readonly #outputs: ReplicaOutputs;
  readonly #effects: Parameters<Updates["handle"]>[3];
  /** As in a node, no machine is entered again while it handles an input. */
  readonly #queue: (() => void)[] = [];
  #isDraining = false;
  #now = 0 as Instant;

  constructor(index: number, node: ModelNode, machine: Machine, outputs: ReplicaOutputs) {
    const { name, protocol } = node;
    this.#index = index;
    this.#node = node;
    this.#outputs = outputs;
    const options = { replica: name, limits: {}, maxDriftMs: 60_000, forgetAfterMs: DAY_MS };
    this.store = new machine.MapStore(STORE, machine.LAST_WRITER, options) as unknown as MapStore;
    this.updates = new machine.UpdatesProtocol({
      name,
      agreement: {
        name: protocol.name,
        cluster: protocol.cluster,
        ring: () => node.ring,
        mayAct: (ring, now) => protocol.mayAct(ring, now),
        hasReadLease: (ring, now) => protocol.hasReadLease(ring, now),
      },
      maps: {
        name: STORE,
        store: () => this.store,
        listedReplicas: () => protocol.cluster.participants,
        clusterMs: (wallMs) => wallMs,
        wallMs: (now) => this.wallMs(now),
      },
    });
    this.#effects = {
      notify: (event: UpdatesEvent) => outputs.report(index, event),
      command: (tenant: string, command: RingCommand & AntiEntropyCommand) => {
        this.#queue.push(() =>
          tenant === STORE ? this.#onStore(command) : outputs.agree(index, command),
        );
      },
    } as unknown as Parameters<Updates["handle"]>[3];
  }

  wallMs(now: number): number {
    return (this.#node.ring?.wallOrigin ?? 0) + now;
  }

  /** Its rows, and the writes and checkpoints that it has seen. */
  get rows(): Delta<unknown> {
    return this.store.map.save();
  }

  save(): Saved {
    return [this.updates.save(), this.store.save()];
  }

  restore(saved: Saved): void {
    const [updates, store] = saved as Saved[];
    this.updates.restore(updates);
    this.store.restore(store);
  }

  /** An event of agreement. The machine gets it at the next `run`. */
  observe(event: AgreementEvent): void {
    if ("ring" in event && event.ring === this.#node.ringName)
      this.#raise({ ...event, ring: GROUP_PREFIX + STORE });
  }

  /** Handles an input, and then all that is queued. */
  run(input: ReplicaInput | "timeout" | undefined, time: number): void {
    this.#now = this.#node.clockAt(time);
    if (input !== undefined) this.#queue.push(() => this.#handle(input));
    if (this.#isDraining) return;
    this.#isDraining = true;
    for (let next; (next = this.#queue.shift()) !== undefined;) next();
    this.#isDraining = false;
  }

  #handle(input: ReplicaInput | "timeout"): void {
    const index = this.#index;
    if (input === "timeout" || input.type === "update") {
      const given =
        input === "timeout"
          ? { type: input }
          : ({ type: "command", command: input.command } as const);
      this.updates.handle(given, this.#now, {} as Rng, this.#effects);
    } else if (input.type === "rowsWanted") {
      this.#outputs.send(index, input.from, { type: "rows", from: index, delta: this.rows });
    } else {
      this.store.take(input.delta, this.#turn(this.wallMs(this.#now)));
      this.store.transfer.pulls.delete(NAMES[input.from]!);
    }
  }

  #onStore(command: AntiEntropyCommand): void {
    if (command.type === "mutate") {
      this.store.mutate(command.mutation, this.#turn(command.wallMs));
      this.#raise({ type: "mutated", id: command.id, store: STORE });
    } else if (command.type === "reconcile") {
      const { pullFrom, peer } = command;
      const named = pullFrom ?? NAMES[peer ?? -1];
      if (pullFrom !== undefined) this.store.transfer.pulls.set(pullFrom, 0);
      for (const name of named === undefined ? this.#node.protocol.cluster.participants : [named]) {
        this.#outputs.send(this.#index, NAMES.indexOf(name), {
          type: "rowsWanted",
          from: this.#index,
        });
      }
    }
  }

  #raise<E extends NodeEvent>(event: E): void {
    if (this.updates.interestIn(event) === undefined) return;
    this.#queue.push(() => this.updates.handleEvent(event, this.#now, this.#effects));
  }

  #turn(wallMs: number): StoreTurn {
    const ignore = (): void => {};
    return {
      now: this.#now,
      wallMs,
      notify: ignore,
      drop: ignore,
      spread: ignore,
    } as unknown as StoreTurn;
  }
}
