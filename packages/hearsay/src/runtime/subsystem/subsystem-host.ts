/**
 * What subsystems need of their node, also before it runs.
 * @module
 */
import type { Command, HearsayError } from "../../core/kernel/index.ts";
import type { HearsayEvent } from "../../node/events/node-events.ts";
import type { NodeWire } from "../driver/node-wire.ts";
import type { RunningNode } from "../../node/lifecycle/running-node.ts";
import type { Calls } from "../calls/calls.ts";

export interface SubsystemHost {
  /** @internal */
  readonly calls: Calls;
  readonly wire: NodeWire;
  /** While it runs. */
  readonly running: RunningNode | undefined;
  /** @throws HearsayError `ERR_STATE` while it does not run */
  need(): RunningNode;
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
  /** A trouble that also becomes a process warning if the program has no listener. */
  warn(error: HearsayError): void;
  /** A function of the application's has thrown; `what` names it. */
  threw(what: string, error: unknown): void;
  /** Hands an event to the application. */
  emit(event: HearsayEvent): void;
}
