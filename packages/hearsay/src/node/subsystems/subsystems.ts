/**
 * The subsystems of a node: its features apart from membership.
 *
 *     node.topic ────▶ Topics ────┐            ┌──▶ commands ──▶ driver ──▶ machine
 *     node.aggregate ▶ Aggregates ┼──▶ host ───┤
 *     node.state ────▶ NodeState ─┤            └──▶ tenants, to read
 *     node.map ──────▶ Maps ──────┤           (sets and counters, too)
 *     node.serf ─────▶ NodeSerf ──┤
 *     node.ring ─────▶ Rings ─────┤
 *     node.request ──▶ Requests ──┘
 *         ▲                                                          │
 *         └───────────────────────── events ◀────────────────────────┘
 *
 * @module
 */
import { HearsayError, LazyMap } from "../../core/kernel/index.ts";
import type { NodeEvent } from "../../core/kernel/index.ts";
import type { Aggregates } from "../../gossip/aggregation/api/aggregates.ts";
import { ReportThrottle } from "../../runtime/events/report-throttle.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import type { Subsystem } from "../../runtime/subsystem/subsystem.ts";
import { makeSubsystems } from "./make-subsystems.ts";
import type { SubsystemOptions, MadeSubsystems } from "./make-subsystems.ts";
import type { Maps } from "../../cluster/maps/api/maps.ts";
import type { Readiness } from "../../gossip/bootstrap/api/readiness.ts";
import type { Topics } from "../../cluster/topics/api/topics.ts";
import { Capacities } from "./capacities.ts";
import { Conditions } from "./conditions.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

export class Subsystems {
  readonly capacities: Capacities;
  readonly conditions: Conditions;
  readonly #made: MadeSubsystems;
  readonly #all: readonly Subsystem[];
  /** For each event type, the subsystem that consumes it. */
  readonly #owners = new LazyMap<string, Subsystem>();
  readonly #invalid: ReportThrottle;
  #undecodable = 0;

  constructor(options: SubsystemOptions, ports: Ports, host: NodeSubsystemHost) {
    this.#invalid = new ReportThrottle(ports.clock, (error) => host.trouble(error));
    this.#made = makeSubsystems(options, ports, host, (what, message) => {
      const { err } = what;
      this.#undecodable++;
      if (!(err instanceof HearsayError) || !["ERR_INVALID", "ERR_QUEUE_FULL"].includes(err.code)) {
        options.logger.warn(what, message);
      } else this.#invalid.add(`${err.code} ${err.message}`, () => err);
    });
    const subsystems: readonly (Subsystem | undefined)[] = Object.values(this.#made);
    this.#all = subsystems.filter((subsystem) => subsystem !== undefined);
    this.capacities = new Capacities(this.#all, host, this.requests);
    this.conditions = new Conditions(this.#made, host, ports.clock);
    host.calls.onRefusal = (error) => this.capacities.refused(error, ports.clock.now());
  }

  /** The number of messages and values that could not be decoded. */
  get undecodable(): number {
    return this.#undecodable;
  }

  get topics(): Topics | undefined {
    return this.#made.topics;
  }

  get aggregates(): Aggregates | undefined {
    return this.#made.aggregates;
  }

  get readiness(): Readiness {
    return this.#made.readiness;
  }

  get maps(): Maps | undefined {
    return this.#made.maps;
  }

  get requests(): MadeSubsystems["requests"] {
    return this.#made.requests;
  }

  /** @throws HearsayError `ERR_STATE` for a subsystem that the options disable */
  need<Name extends keyof MadeSubsystems>(name: Name): NonNullable<MadeSubsystems[Name]> {
    const subsystem = this.#made[name];
    if (subsystem !== undefined) return subsystem;
    const reason =
      name === "serf"
        ? "the option `applicationVersions` names another application"
        : `its option is \`${name}: false\``;
    throw new HearsayError("ERR_STATE", `this node has no ${name}: ${reason}`);
  }

  start(): void {
    for (const subsystem of this.#all) subsystem.start();
  }

  deliver(event: NodeEvent): boolean {
    const known = this.#owners.get(event.type);
    if (known !== undefined) return known.deliver(event);
    const owner = this.#all.find((subsystem) => subsystem.deliver(event));
    if (owner !== undefined) this.#owners.set(event.type, owner);
    return owner !== undefined;
  }

  close(error: Error): void {
    this.#invalid.end();
    for (const subsystem of this.#all) subsystem.close(error);
  }
}
