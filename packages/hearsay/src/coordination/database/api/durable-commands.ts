/**
 * Sends commands to the state machine of durable maps (coordination/database/protocol/), and turns
 * their outcomes into promises.
 * @module
 */
import { HearsayError, TransientMap } from "../../../core/kernel/index.ts";
import type { Waiter } from "../../../core/kernel/index.ts";
import { DURABLE } from "../protocol/index.ts";
import type {
  DurableCommand,
  DurableEvent,
  DurableProtocol,
  DurableResult,
  Operation,
} from "../protocol/index.ts";
import type { MapsConfig, NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { DurableLimits } from "./durable-limits.ts";
import type { CoordinationHost } from "../../agreement/api/coordination-host.ts";

type DurableNode = Pick<CoordinationHost, "running" | "need">;

export interface DurableDependencies {
  readonly durableNode: DurableNode | undefined;
  readonly soon?: Clock["soon"];
  readonly host: NodeMapHost;
  readonly options: { readonly config: MapsConfig };
}

/**
 * The maximum number of operations in flight on durable maps. Further operations are refused with
 * `ERR_QUEUE_FULL`. The limit equals the limit on a node's commands.
 */
const MAX_DURABLE_OPERATIONS = 65_536;

export class DurableCommands {
  readonly #node: DurableNode;
  readonly #dependencies: DurableDependencies;
  readonly #limits: DurableLimits;
  readonly #waiting = new TransientMap<number, Waiter<DurableResult> & { readonly map: string }>();
  #count = 0;
  #isFlushDue = false;

  constructor(node: DurableNode, dependencies: DurableDependencies) {
    this.#node = node;
    this.#dependencies = dependencies;
    this.#limits = new DurableLimits(dependencies.options.config);
  }

  /** The state machine, or `undefined` while the node is not running. */
  get machine(): DurableProtocol | undefined {
    return this.#node.running?.durable;
  }

  /** @throws HearsayError `ERR_STATE` unless the map is open in a running node */
  machineWith(map: string): DurableProtocol {
    const machine = this.#node.need().durable as DurableProtocol;
    if (machine.table(map) === undefined) {
      throw new HearsayError(
        "ERR_STATE",
        `${JSON.stringify(map)} is closed, or its node has not started`,
      );
    }
    return machine;
  }

  send(command: DurableCommand): void {
    this.#node.running?.driver.command(DURABLE, command);
  }

  /** @throws HearsayError `ERR_STATE`, `ERR_QUEUE_FULL` */
  operate(
    map: string,
    key: string,
    operation: Operation,
    timeoutMs: number,
  ): Promise<DurableResult> {
    const { host, soon } = this.#dependencies;
    const machine = this.machineWith(map);
    this.#limits.check(machine, map, key, operation);
    if (this.#waiting.size >= MAX_DURABLE_OPERATIONS) {
      const message = `${MAX_DURABLE_OPERATIONS} operations are already waiting for the database: await some of them`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    if (!this.#isFlushDue) {
      // An idle node sends at once. A busy node collects the operations of all sockets first.
      if (machine.isBusy || soon === undefined) host.nextTurn(this.#flush);
      else soon(this.#flush);
    }
    this.#isFlushDue = true;
    return this.ask(map, (id) => ({ type: "operate", id, map, key, operation, timeoutMs }));
  }

  ask(map: string, command: (id: number) => DurableCommand): Promise<DurableResult> {
    const id = ++this.#count;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { map, resolve, reject });
      this.send(command(id));
    });
  }

  settle({ id, result = {}, failure }: Extract<DurableEvent, { type: "durableSettled" }>): void {
    const waiter = this.#waiting.take(id);
    if (failure === undefined) return waiter?.resolve(result);
    const { code, message, mayHaveRun } = failure;
    waiter?.reject(Object.assign(new HearsayError(code, message), { mayHaveRun }));
  }

  rejectAll(map: string, cause: Error): void {
    for (const [id, waiter] of this.#waiting.entries()) {
      if (waiter.map !== map) continue;
      this.#waiting.take(id);
      const message = `${cause.message} before the database had answered. A write may have happened`;
      waiter.reject(Object.assign(new HearsayError("ERR_STATE", message), { mayHaveRun: true }));
    }
  }

  readonly #flush = (): void => {
    this.#isFlushDue = false;
    this.send({ type: "flush" });
  };
}
