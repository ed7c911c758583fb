/**
 * The lifecycle of a node. It owns the sockets and the state machine, and passes commands and
 * events between them and the application.
 *
 *     new ──start──▶ starting ──▶ running ──stop──▶ stopped
 *      │                 └─ bind fails, or stop ──▶ stopped
 *      └──────────────────stop────────────────────▶ stopped
 *
 * However a node reaches `stopped`, none of its resources stay open. `Shutdown` implements the
 * steps of `close`, `leave` and `stop`.
 * @module
 */
import { HearsayError, LazySet } from "../../core/kernel/index.ts";
import type { Address, Command, NodeEvent } from "../../core/kernel/index.ts";
import type { ProcessWanted } from "../../gossip/exits/protocol/index.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import { AddressGuard } from "../../runtime/discovery/address-guard.ts";
import { chooseOwnAddress } from "../../gossip/bootstrap/api/own-address.ts";
import type { MachineDriver } from "../../runtime/driver/driver.ts";
import type { ManagedNode, UnreferencedHandles } from "../../runtime/host/managed-node.ts";
import { NodeEmitter } from "../../runtime/events/node-emitter.ts";
import { Subsystems } from "../subsystems/subsystems.ts";
import { isHearsayEvent, payloadBytes } from "../events/node-events.ts";
import type { HearsayEvent } from "../events/node-events.ts";
import { noop } from "../../runtime/noop.ts";
import { composeWire } from "../../runtime/driver/node-wire.ts";
import type { NodeWire } from "../../runtime/driver/node-wire.ts";
import { OpenCommands } from "../../runtime/events/open-commands.ts";
import { settle } from "../events/outcomes.ts";
import type { Outcome } from "../events/outcomes.ts";
import { blueprintOf } from "../machine/blueprint.ts";
import { configsOf } from "../machine/configs.ts";
import type { ResolvedNodeOptions } from "../options/resolve-options.ts";
import { makeDriver } from "../../runtime/driver/make-driver.ts";
import { checkBound, reportStart } from "../../runtime/driver/reports.ts";
import type { MemberEvent } from "../../gossip/swim/index.ts";
import { ClusterNameCheck } from "./cluster-name-check.ts";
import { reportConflict } from "./conflict-report.ts";
import { compose, declareOwnSeed, mayBeSeed } from "../running/running-node.ts";
import type { RunningNode } from "../running/running-node.ts";
import { knowsOthers } from "../../gossip/bootstrap/api/seeds.ts";
import type { JoinResult } from "../../gossip/bootstrap/api/seeds.ts";
import { Troubles } from "../../runtime/events/troubles.ts";
import { stopped, Shutdown } from "./shutdown.ts";
import type { ShutdownNode } from "./shutdown-steps.ts";
import { Calls } from "../../runtime/calls/calls.ts";
import { LastingTroubles } from "../../runtime/events/lasting-troubles.ts";
import type { Lasting } from "../../runtime/events/lasting-troubles.ts";

type State = "new" | "starting" | "running" | "stopped";

type Options = ResolvedNodeOptions;

export class Lifecycle implements ShutdownNode {
  readonly calls: Calls;
  readonly wire: NodeWire;
  readonly emitter: NodeEmitter<HearsayEvent>;
  readonly subsystems: Subsystems;
  readonly shutdown: Shutdown;
  addressGuard: AddressGuard | undefined;
  readonly #options: Options;
  readonly #ports: Ports;
  readonly #troubles: Troubles;
  readonly #lasting: LastingTroubles;
  readonly #commands = new OpenCommands();
  readonly #joins = new LazySet<Promise<JoinResult>>();
  readonly #released = new AbortController();
  readonly #clusterNames: ClusterNameCheck | undefined;
  #state: State = "new";
  #running: RunningNode | undefined;
  #driver: MachineDriver | undefined;
  #starting: Promise<void> | undefined;
  #hasRun = false;
  /**
   * The text that is appended to the errors of later calls, if the program has not closed the node
   * itself.
   */
  #stopReason = "";
  #handles: UnreferencedHandles | undefined;
  #removeSignalHandlers: (() => void) | undefined;
  #removeExitHandler: (() => void) | undefined;
  #unwatchPlatform: (() => void) | undefined;

  constructor(options: Options, ports: Ports) {
    this.#options = options;
    this.#ports = ports;
    this.#clusterNames = options.database && new ClusterNameCheck(options.cluster);
    this.calls = new Calls(ports.clock);
    this.wire = composeWire(options.wire, ports);
    // This call only validates the constraints between options.
    configsOf(blueprintOf(options, this.wire));
    this.emitter = new NodeEmitter(
      (error, { type }) => {
        if (type === "trouble") this.#troubles.listenerThrew(error);
        else this.threw(`a listener of ${type}`, error);
      },
      payloadBytes,
      this.calls,
    );
    this.#troubles = new Troubles(this.emitter, options.logger, ports, !!options.discovery);
    this.#lasting = new LastingTroubles(ports.clock, (error) => this.trouble(error));
    this.subsystems = new Subsystems(options, ports, this);
    this.shutdown = new Shutdown(this, ports.clock);
  }

  get running(): RunningNode | undefined {
    return this.#ports.clock.appearsEnded === true ? undefined : this.#running;
  }

  /** The state in a human-readable form. */
  get phase(): string {
    if (this.#isStopped()) return "closed";
    return this.shutdown.hasBegun ? "closing" : this.#state;
  }

  need(): RunningNode {
    const { running } = this;
    if (running === undefined) throw this.#notRunning();
    return running;
  }

  #notRunning(): HearsayError {
    const advice = this.#isStopped() ? `it was stopped${this.#stopReason}` : "call start() first";
    return new HearsayError("ERR_STATE", `the node is not running: ${advice}`);
  }

  async start(): Promise<void> {
    if (this.#state !== "new") {
      throw new HearsayError(
        "ERR_STATE",
        `start() on a node that is ${this.#state}: a node starts only once, so create a new node`,
      );
    }
    this.#state = "starting";
    this.#holdProcess();
    this.#starting = this.calls.detached(() => this.#start());
    return this.#starting;
  }

  unref(): void {
    if (this.#handles !== undefined || this.#isStopped()) return;
    this.#handles = this.#ports.unref?.(() => {
      if (this.#state !== "new") this.#close(this.#options.closeTimeoutMs);
    });
    this.calls.onPendingChange = () => this.#holdProcess();
    this.#holdProcess();
  }

  halt(): void {
    this.#state = "stopped";
  }

  async release(): Promise<void> {
    await this.#release();
    // An interrupted `start` rejects, and the caller of `start` handles that error.
    await this.#starting?.catch(noop);
  }

  finish(): void {
    this.#commands.rejectAll(stopped(this.#stopReason));
    this.#lasting.end();
    this.#troubles.end();
    this.emitter.close();
    this.#handles?.end();
    this.#removeSignalHandlers?.();
    const { name, logger } = this.#options;
    if (this.#hasRun) logger.info({ name }, "node stopped");
    this.#hasRun = false;
  }

  async request<T>(
    tenant: string,
    command: (id: number) => Command & { readonly id: number },
  ): Promise<T> {
    const { driver } = this.need();
    return this.#commands.start<T>((id) => driver.command(tenant, command(id)));
  }

  ask(
    tenant: string,
    command: (id: number) => Command & { readonly id: number },
    done: (error?: Error) => void,
  ): void {
    const driver = this.#running?.driver;
    if (driver === undefined) return done(this.#notRunning());
    this.#commands.ask((id) => driver.command(tenant, command(id)), done);
  }

  /** Joins the nodes at these addresses at the program's request. */
  async joinAddresses(addresses: readonly Address[]): Promise<JoinResult> {
    const join = this.#exchange(addresses);
    this.#joins.add(join);
    const result = await join.finally(() => this.#joins.delete(join));
    const running = this.#running;
    if (result.contacted.length > 0 && running !== undefined && knowsOthers(running.membership)) {
      running.seeds.joinedByHand(result.contacted);
    }
    return result;
  }

  /**
   * Returns a promise that resolves when the joins that the program has started have finished, or
   * `undefined` if there are none.
   */
  pendingJoins(): Promise<unknown> | undefined {
    return this.#joins.size === 0 ? undefined : Promise.allSettled(this.#joins);
  }

  /**
   * Closes a node whose generated secret keeps it out of the cluster that its seeds or discovery
   * name. It would otherwise become ready alone, and run jobs beside that cluster.
   */
  async #joinSeeds(addresses: readonly Address[]): Promise<JoinResult> {
    const result = await this.#exchange(addresses);
    const mismatch = this.#ports.generatedSecret?.mismatch;
    const refusal = result.failed.find(({ reason }) => reason === "undecryptable");
    if (mismatch === undefined || refusal === undefined || this.shutdown.hasBegun) return result;
    const hasCluster = (this.subsystems.readiness.by ?? "alone") !== "alone";
    if (hasCluster || this.#running === undefined || knowsOthers(this.#running.membership)) {
      return result;
    }
    const message = `this node closes, because it cannot join ${refusal.address}: ${mismatch}`;
    this.#refuse(new HearsayError("ERR_KEY", message, { option: "secret" }));
    return result;
  }

  async #exchange(addresses: readonly Address[]): Promise<JoinResult> {
    if (addresses.length === 0) return { contacted: [], failed: [] };
    const result = await this.request<JoinResult>("membership", (id) => ({
      type: "join",
      addresses,
      id,
    }));
    const withDetail = (failure: JoinResult["failed"][number]): typeof failure => {
      const mismatch = this.#ports.generatedSecret?.mismatch;
      if (failure.reason === "undecryptable" && mismatch) return { ...failure, detail: mismatch };
      const code = this.#running?.driver.dialErrorOf(failure.address as Address);
      if (failure.reason !== "timedOut" || code === undefined) return failure;
      return { ...failure, detail: `unreachable (${code})` };
    };
    return { ...result, failed: result.failed.map(withDetail) };
  }

  describe(): string {
    const { name, seeds, discovery, wire } = this.#options;
    const [address, reason] = [this.#running?.machine.address, this.#ports.choice?.reason];
    const where = address === undefined ? "is not running" : `is at ${address}`;
    const secrecy = wire.encryption?.verifyOutgoing === true ? "encrypts" : "does not encrypt";
    let finding = seeds.length > 0 ? `joins the seeds ${seeds.join(", ")}` : "waits to be joined";
    if (discovery !== undefined) finding = `finds others by ${discovery.name}`;
    return `${name} ${where}, ${secrecy}, and ${finding}${reason === undefined ? "" : `, because ${reason}`}.`;
  }

  firstJoin(): Promise<void> | undefined {
    return this.subsystems.readiness.firstJoin();
  }

  trouble(error: Error, lasting?: Lasting): void {
    this.calls.detached(() => {
      if (lasting === undefined) this.#troubles.report(error);
      else this.#lasting.add(error as HearsayError, lasting);
    });
  }

  warn(error: HearsayError): void {
    this.trouble(error);
    this.#troubles.warnIfUnheard(() => error, error.code);
  }

  threw(what: string, error: unknown): void {
    this.calls.detached(() => this.#troubles.threw(what, error));
  }

  emit(event: HearsayEvent): void {
    this.emitter.emit(event);
  }

  async #start(): Promise<void> {
    try {
      if (this.#isStopped()) throw stopped();
      const search = chooseOwnAddress(
        this.#options,
        this.#ports,
        this.#troubles,
        this.#released.signal,
      );
      const own = search && (await search);
      if (this.#isStopped()) throw stopped();
      const guard = (this.addressGuard = new AddressGuard(this.#ports, this.#troubles));
      this.#driver = makeDriver(
        this.#options,
        this.#ports,
        this.wire,
        this.#troubles,
        guard,
        (event) => this.#onEvent(event),
      );
      const driver = this.#driver;
      if (this.wire.keyring) this.wire.keyring.onRemoved = () => driver.keyRemoved();
      const bound = await driver.bind();
      if (this.#isStopped()) throw stopped();
      checkBound(this.#options, this.#ports, bound);
      this.#ports.generatedSecret?.keepUntil(this.#released.signal);
      const { readiness } = this.subsystems;
      const host = {
        readiness,
        troubles: this.#troubles,
        signal: this.#released.signal,
        exchange: this.#joinSeeds.bind(this),
        checkList: own?.checkList,
      };
      const options = { ...this.#options, ...own };
      this.#running = compose(options, this.#ports, this.wire, driver, bound, host);
      const { agreement } = this.#running;
      guard.onChange = (isLost) => driver.command(agreement.name, { type: "address", isLost });
      guard.start(this.#running.machine.address, bound, options.advertise !== undefined);
      this.#state = "running";
      this.#begin(this.#running, bound, options);
    } catch (error) {
      const wasStopped = this.#isStopped();
      this.#state = "stopped";
      await this.#release();
      // If a `stop` is in flight, it calls `finish` itself, after it has emitted any `trouble`
      // event.
      if (!wasStopped) this.finish();
      throw wasStopped ? stopped() : error;
    }
  }

  #begin(running: RunningNode, bound: Address, options: Options): void {
    const { driver, machine, handler, seeds, warnings } = running;
    const { discovery, logger } = options;
    driver.start(machine, handler);
    running.exits.name(true);
    this.#removeExitHandler = this.#ports.onExit?.(() => {
      this.subsystems.maps?.sendBatches();
      driver.flushAtExit();
      if (this.shutdown.unfinished === undefined)
        driver.command("membership", { type: "leaveAtExit" });
      running.exits.announceExit();
      void driver.stop();
    });
    reportStart(options, this.#ports, machine, bound);
    if (discovery !== undefined) logger.info({}, this.describe());
    for (const warning of warnings) this.trouble(warning);
    const { closeTimeoutMs } = this.#options;
    this.#unwatchPlatform = this.#ports.choice?.watch?.(closeTimeoutMs, (e) => this.trouble(e));
    // Writes and messages may be waiting for the cluster, so a node that is still searching for it
    // withdraws from discovery last.
    const withdraw = (): unknown => {
      const { by, successorOverdue } = this.subsystems.readiness;
      const withdrawn = by && seeds.discovery?.withdraw();
      return withdrawn && successorOverdue
        ? Promise.race([withdrawn, successorOverdue])
        : withdrawn;
    };
    if (seeds.discovery !== undefined) this.shutdown.hooks.add("discovery", withdraw, {});
    // Install the signal handlers before the first contact with the cluster. Until then, a signal
    // can terminate the process without harm.
    if (!this.#isStopped()) this.#closeOnSignals();
    if (mayBeSeed(options, machine.address, bound))
      declareOwnSeed(running, this.#ports.clock.now());
    seeds.start();
    this.subsystems.start();
    this.#hasRun = true;
  }

  #closeOnSignals(): void {
    const { name, logger, closeOnSignals, closeTimeoutMs, database } = this.#options;
    const { shutdown, calls } = this;
    if (closeOnSignals === false) return;
    const close = (timeoutMs: number, beforeAdapters?: () => Promise<void>): void => {
      logger.info({ name }, "node closes at a signal");
      this.#close(timeoutMs, beforeAdapters);
    };
    const managed: ManagedNode = {
      closeTimeoutMs,
      hasDatabase: database !== undefined,
      hasProgramHooks: () => shutdown.hooks.hasProgramHooks,
      runProgramHooks: () => void shutdown.hooks.endProgramHooks(),
      drain: () => calls.detached(() => shutdown.drain()),
      handOverData: () => calls.detached(() => this.#handOverData()),
      unfinished: () => shutdown.unfinished,
      endPeriod: () => {
        const { hasNewWait, hasLastingWait } = calls.waits.endPeriod();
        return { hasNewWait, hasLastingWait: hasLastingWait || shutdown.hooks.hasClients };
      },
      unref: () => this.unref(),
      close,
    };
    this.#removeSignalHandlers = this.#ports.onSignal?.(managed, closeOnSignals === undefined);
  }

  #handOverData(): void {
    if (this.running === undefined || this.shutdown.hasBegun) return;
    this.subsystems.maps?.hurry();
  }

  /** Closes the node for the automatic shutdown, without a call from the program. */
  #close(timeoutMs: number, beforeAdapters?: () => Promise<void>): void {
    if (!this.shutdown.hasBegun)
      this.#stopReason ||=
        " by the automatic shutdown. To decide yourself when it closes, see docs/production.md#shutdown";
    this.calls
      .detached(() =>
        this.shutdown.close(timeoutMs, this.#options.hasDefaultTimeout, beforeAdapters),
      )
      .catch((error: Error) => this.trouble(error));
    this.#holdProcess();
  }

  /**
   * Keeps the process alive during a shutdown and while calls are pending. Calls on a node that was
   * never started are excluded, because they would wait forever.
   */
  #holdProcess(): void {
    this.#handles?.hold(
      this.shutdown.hasBegun || (this.calls.pending > 0 && this.#state !== "new"),
    );
  }

  /** A simulated process can be killed in any state. */
  #isStopped(): boolean {
    return this.#state === "stopped" || this.#ports.clock.appearsEnded === true;
  }

  async #release(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    this.#released.abort();
    running?.seeds.stop();
    this.#unwatchPlatform?.();
    // Close the subsystems before the sockets, because their timers would otherwise fire without a
    // running node.
    this.subsystems.close(stopped(this.#stopReason));
    this.#removeExitHandler?.();
    // The exit is announced only now that the node's leases have ended and it handles no further
    // input.
    running?.exits.announceExit();
    await this.#driver?.stop();
  }

  /**
   * Closes a starting node that would use other rows than a member, before the node can act. A
   * ready node keeps running, and `ClusterNameGuard` decides whether it may act.
   */
  #checkClusterName({ member }: MemberEvent): void {
    const { readiness } = this.subsystems;
    if (!readiness.isWaiting || this.#running === undefined) return;
    const error = this.#clusterNames?.refusal(member, this.#running.membership);
    if (error !== undefined) this.#refuse(error);
  }

  #checkTenants({ member }: MemberEvent): void {
    const error = this.#running?.ownTenants.mismatchWith(member.name);
    if (error !== undefined) this.#troubles.reportThrottled("tenants", () => error);
  }

  /** Closes a node that must not act in its cluster. */
  #refuse(error: HearsayError): void {
    this.subsystems.readiness.close(error);
    this.#stopReason = `: ${error.message}`;
    this.warn(error);
    // The machine may still be handling the input that has caused this event.
    void Promise.resolve().then(() => this.#close(this.#options.closeTimeoutMs));
  }

  #onEvent(event: NodeEvent): void {
    if (settle(event as Outcome, this.#commands)) return;
    if (event.type === "seedsWanted") return this.#running?.seeds.wanted();
    if (event.type === "processWanted") {
      return void this.#running?.exits.check((event as ProcessWanted).process);
    }
    if (event.type === "join") this.#checkClusterName(event as MemberEvent);
    if (event.type === "join" || event.type === "update") this.#checkTenants(event as MemberEvent);
    if (this.subsystems.deliver(event) || !isHearsayEvent(event)) return;
    this.emitter.emit(event);
    if (event.type === "conflict") reportConflict(this.#troubles, event);
  }
}
