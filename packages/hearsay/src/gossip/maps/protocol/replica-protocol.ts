/**
 * Runs the lifecycles of replicas inside a node's state machine, so that recordings include their
 * inputs, states and actions.
 * @module
 */
import { invariant, LazyMap, NEVER } from "../../../core/kernel/index.ts";
import { restoreState, saveState, wiring } from "../../../core/kernel/index.ts";
import type { Instant, Message, Rng, Saved, Tenant } from "../../../core/kernel/index.ts";
import type { DirectoryEffects, TenantInput, TenantWire } from "../../../core/kernel/index.ts";
import { stepReplica } from "./replica.ts";
import type { ReplicaAction, ReplicaFacts, ReplicaInput, ReplicaState } from "./replica.ts";

/**
 * Commands identify a replica by number instead of by store name, because a map can be opened again
 * while its final snapshot is being written.
 */
type LifecycleCommand = { readonly replica: number; readonly store: string } & (
  | { readonly type: "add"; readonly state: ReplicaState }
  | { readonly type: "step"; readonly input: ReplicaInput; readonly facts: ReplicaFacts }
);

export type ReplicaCommand =
  | LifecycleCommand
  /** Tells the other members whether this node's replica is empty and unused. */
  | { readonly type: "declareIdle"; readonly store: string; readonly isIdle: boolean };

export interface ReplicaEvent {
  readonly type: "replicaAction";
  readonly replica: number;
  readonly action: ReplicaAction;
}

const WIRE: TenantWire = wiring({ messages: [] });

export class ReplicaProtocol implements Tenant<Message, ReplicaCommand> {
  readonly name: string = "replicaLifecycle";
  readonly wire: TenantWire = WIRE;
  readonly deadline: Instant = NEVER;
  private readonly states = new LazyMap<number, ReplicaState>();

  stateOf(replica: number): ReplicaState | undefined {
    return this.states.get(replica);
  }

  handle(
    input: TenantInput<Message, ReplicaCommand>,
    now: Instant,
    _rng: Rng,
    effects: DirectoryEffects,
  ): void {
    if (input.type !== "command") return;
    const { command } = input;
    if (command.type === "declareIdle") {
      const { store: name, isIdle: isOpen } = command;
      return effects.signalDirectory({ type: "declare", kind: "idle", name, isOpen });
    }
    const { replica } = command;
    if (command.type === "add") {
      this.states.set(replica, { ...command.state });
      return;
    }
    const state = this.states.get(replica);
    invariant(state !== undefined, "a closed replica got an input");
    const action = stepReplica(state, command.input, command.facts, now);
    if (action === undefined) return;
    if (action.type === "closed") this.states.delete(replica);
    effects.notify<ReplicaEvent>({ type: "replicaAction", replica, action });
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }
}
