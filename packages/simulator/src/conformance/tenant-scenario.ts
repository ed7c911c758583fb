/**
 * The scenario in which every tenant under test runs: a small cluster in virtual time, with a
 * crash, a partition and a pause.
 *
 *     0 s   a, b, c, d, e run the protocol; f is a member that does not
 *     3 s   e crashes, and restarts at 6 s at another address
 *     8 s   a, b are partitioned from c, d, e, f until 10 s
 *     11 s  c is paused and isolated until 15 s
 *     18 s  the end
 *
 * All random choices come from a fixed seed, so that each scenario is repeatable.
 * @module
 */
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Address,
  Command,
  NodeEvent,
  Tenant,
} from "../../../hearsay/src/core/kernel/index.ts";
import { readPlain, writePlain } from "../../../hearsay/src/core/recording/index.ts";
import type { TenantContext } from "../../../hearsay/src/runtime/options/tenant-context.ts";
import { Cluster } from "../index.ts";
import type { WireMode } from "../index.ts";
import { TenantTrial } from "./tenant-trial.ts";
import type { TenantTrialOptions } from "./tenant-trial.ts";
import { TenantSpy } from "./tenant-spy.ts";

/** The protocol under test, and what the suite needs to know about it. */
export interface TenantSubject<C extends Command = Command> {
  /**
   * Creates a new instance of the protocol, as for the option `tenants` of `createNode`. Called at
   * each start of a node.
   */
  make(context: TenantContext): Tenant;
  /**
   * Returns a command that an application might send, selected by a number below 2^32.
   * @default no commands are sent
   */
  command?(choice: number): C;
  /** Other protocols that this protocol needs on its node, such as an overlay. @default none */
  companions?(context: TenantContext): readonly Tenant[];
  /** Whether an event of the protocol reports that a peer has failed. @default no event does */
  blames?(event: NodeEvent): boolean;
  /** The maximum size of the protocol's state when it is written as text. @default 262144 */
  readonly maxStateBytes?: number;
  /** Whether the protocol has `save` and `restore`, which recordings need. @default true */
  readonly isSavable?: boolean;
}

export interface TenantScenarioOptions extends Pick<
  TenantTrialOptions,
  "earlyTimeouts" | "failures" | "reads" | "freezes" | "poisons"
> {
  /** How datagrams are transported. @default "bytes" */
  readonly wire?: WireMode;
  /** Saves and restores all nodes, on average once in this many steps. @default never */
  readonly renewals?: number;
  /** Called every 100 ms. */
  readonly disturb?: (scenario: TenantScenario) => void;
}

const RUNNERS = ["a", "b", "c", "d", "e"];
const BYSTANDER = "f";
const NEW_HOME = "10.0.9.9:7946" as Address;
/** The seed is arbitrary, but fixed so that a failure is repeatable. */
const SEED = 7;
/** The size of a 1,400-byte packet, minus an allowance for its envelope. */
const DATAGRAM_BYTES = 1300;
const TICK_MS = 100;
const END_MS = 18_000;

export class TenantScenario {
  readonly trial: TenantTrial;
  readonly cluster: Cluster;
  readonly #options: TenantScenarioOptions;
  readonly #subject: TenantSubject;
  readonly #spies = new Map<string, TenantSpy>();
  readonly #rng = new Sfc32(SEED);

  constructor(subject: TenantSubject, options: TenantScenarioOptions) {
    const rng = new Sfc32(SEED + 1);
    const blames = (event: NodeEvent): boolean => subject.blames?.(event) ?? false;
    const trial = new TenantTrial({
      rng,
      datagramBytes: DATAGRAM_BYTES,
      blames,
      bystander: BYSTANDER,
      ...options,
    });
    this.trial = trial;
    this.#options = options;
    this.#subject = subject;
    this.cluster = new Cluster({
      seed: SEED,
      membership: { preset: "local", gossipToTheDeadMs: 1000 },
      network: { latencyMs: [1, 20], loss: 0.03 },
      wire: options.wire ?? "bytes",
      peers: "each",
      tenants: ({ name, address, peers, epoch, now }, { sampler }) => {
        if (name === BYSTANDER) return [];
        const datagramBytes = DATAGRAM_BYTES;
        // The nodes of the scenario have no tags.
        const members = { tagsOf: () => new Map<string, string>(), metadataOf: () => undefined };
        const context = { name, address, peers, sampler, epoch, now, datagramBytes, ...members };
        const companions = subject.companions?.(context) ?? [];
        const spy = new TenantSpy(subject.make(context), name, peers, trial);
        this.#spies.set(name, spy);
        return [...companions, spy];
      },
    });
  }

  /** Runs the scenario to its end. An exception from a tenant propagates to the caller. */
  play(): this {
    const { cluster } = this;
    const { world } = cluster;
    cluster.form([...RUNNERS, BYSTANDER]);
    const events = new Map<number, () => void>([
      [3000, () => world.crash("e")],
      [
        6000,
        () => {
          world.restart("e", NEW_HOME);
          cluster.join("e", ["a"]);
        },
      ],
      [
        8000,
        () =>
          world.partition([
            ["a", "b"],
            ["c", "d", "e", "f"],
          ]),
      ],
      [10_000, () => world.repair()],
      [
        11_000,
        () => {
          world.partition([["c"], ["a", "b", "d", "e", "f"]]);
          world.pause("c");
        },
      ],
      [
        15_000,
        () => {
          world.repair();
          world.resume("c");
        },
      ],
    ]);
    for (let at = 0; at < END_MS; at += TICK_MS) {
      this.trial.replies = 0;
      events.get(at)?.();
      this.#tick();
      this.#run();
    }
    return this;
  }

  /** One of the tenants under test. */
  get tenant(): Tenant {
    return this.#spies.values().next().value as Tenant;
  }

  /** The state of the tenant of a node, as text. */
  stateOf(node: string): string {
    return this.#spies.get(node)?.state ?? "";
  }

  /** Sends one application command to a random node, if that node is running. */
  #tick(): void {
    const { world } = this.cluster;
    const node = RUNNERS[this.#rng.below(RUNNERS.length)] as string;
    const command = this.#subject.command?.(this.#rng.below(0x1_0000_0000));
    if (command !== undefined && world.isAlive(node) && !world.isPaused(node)) {
      world.command(node, this.tenant.name, command);
    }
    this.#options.disturb?.(this);
  }

  #run(): void {
    const { world } = this.cluster;
    const { renewals } = this.#options;
    if (renewals === undefined) return world.run(TICK_MS);
    world.runUntil(() => {
      // Convert the saved state to text and back, as if it had been stored in a file.
      if (this.trial.happens(renewals))
        world.renew((saved) => readPlain(writePlain(saved)) as typeof saved);
      return false;
    }, TICK_MS);
  }
}
