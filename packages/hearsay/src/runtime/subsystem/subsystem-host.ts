/**
 * What subsystems need of their node, also before it runs.
 * @module
 */
import type { Command, HearsayError } from "../../core/kernel/index.ts";
import type { NodeWire } from "../driver/node-wire.ts";
import type { Calls } from "../calls/calls.ts";
import type { MachineDriver } from "../driver/driver.ts";
import type { NodeMachine } from "../../core/composition/index.ts";
import type { Lasting } from "../events/lasting-troubles.ts";

/** What every node has while it runs. Each feature adds the protocols that it uses. */
export interface RunningMachine {
  readonly driver: MachineDriver;
  readonly machine: NodeMachine;
}

export interface SubsystemHost<Running extends RunningMachine = RunningMachine, Event = never> {
  /** @internal */
  readonly calls: Calls;
  readonly wire: NodeWire;
  /** While it runs. */
  readonly running: Running | undefined;
  /** @throws HearsayError `ERR_STATE` while it does not run */
  need(): Running;
  /** Settles with the outcome of the command; rejects with `ERR_STATE` while the node does not run. */
  request(
    tenant: string,
    command: (id: number) => Command & { readonly id: number },
  ): Promise<unknown>;
  /** The same with a callback. */
  ask(
    tenant: string,
    command: (id: number) => Command & { readonly id: number },
    done: (error?: Error) => void,
  ): void;
  /** Resolves when the first attempt to join has ended; `undefined` if it is not under way. */
  firstJoin(): Promise<void> | undefined;
  trouble(error: Error): void;
  trouble(error: HearsayError, lasting: Lasting | undefined): void;
  /** A trouble that also becomes a process warning if the program has no listener. */
  warn(error: HearsayError): void;
  /** A function of the application's has thrown; `what` names it. */
  threw(what: string, error: unknown): void;
  /** Hands an event to the application. */
  emit(event: Event): void;
}
