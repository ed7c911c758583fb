/**
 * What subsystems need from their node, even before the node is running.
 * @module
 */
import type { Command, HearsayError } from "../../core/kernel/index.ts";
import type { NodeWire } from "../driver/node-wire.ts";
import type { Calls } from "../calls/calls.ts";
import type { MachineDriver } from "../driver/driver.ts";
import type { NodeMachine } from "../../core/composition/index.ts";
import type { Lasting } from "../events/lasting-troubles.ts";

/**
 * The parts that every node has while it is running. Each feature adds the protocols that it uses.
 */
export interface RunningMachine {
  readonly driver: MachineDriver;
  readonly machine: NodeMachine;
}

export interface SubsystemHost<Running extends RunningMachine = RunningMachine, Event = never> {
  readonly calls: Calls;
  readonly wire: NodeWire;
  /** The parts of the running node, or `undefined` while the node is not running. */
  readonly running: Running | undefined;
  /** @throws HearsayError `ERR_STATE` if the node is not running */
  need(): Running;
  /**
   * Sends a command, and settles with its result. Rejects with `ERR_STATE` if the node is not
   * running.
   */
  request(
    tenant: string,
    command: (id: number) => Command & { readonly id: number },
  ): Promise<unknown>;
  /** Like `request`, but with a callback. */
  ask(
    tenant: string,
    command: (id: number) => Command & { readonly id: number },
    done: (error?: Error) => void,
  ): void;
  /**
   * Returns a promise that resolves when the first attempt to join has ended, or `undefined` if
   * that attempt is not in progress.
   */
  firstJoin(): Promise<void> | undefined;
  trouble(error: Error): void;
  trouble(error: HearsayError, lasting: Lasting | undefined): void;
  /**
   * Emits a `trouble` event, which also becomes a process warning if the program has no listener.
   */
  warn(error: HearsayError): void;
  /** Reports that one of the application's functions has thrown. `what` names the function. */
  threw(what: string, error: unknown): void;
  /** Emits an event to the application. */
  emit(event: Event): void;
}
