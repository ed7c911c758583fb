/**
 * One `Bootstrap` with seeds, for whose name server and peers the test speaks. Lookups end at once,
 * and the test ends each exchange.
 */
import { Script } from "../../../../core/composition/test/script.ts";
import type { Address } from "../../../../core/kernel/index.ts";
import { Bootstrap } from "../bootstrap.ts";
import type { BootstrapEffects, BootstrapInput } from "../bootstrap.ts";
import type { JoinResult } from "../seed-join.ts";
import type { SeedEffects, SeedOptions } from "../seed-search.ts";

/** The time in seconds since 1970. */
export const EPOCH = 1000;

export class ScriptedSeeds extends Script<Bootstrap> {
  /** The addresses of each seed, or `undefined` for a name that does not resolve. */
  readonly names: Record<string, readonly string[] | undefined>;
  /** The addresses of the other members. */
  members: readonly string[] = [];
  incarnation = EPOCH;
  readonly resolved: string[] = [];
  /** The result of each attempt that has ended. */
  readonly results: JoinResult[] = [];
  readonly #exchanges = new Map<string, { id: number; addresses: readonly Address[] }>();

  /** `unit` is the value of every random number. */
  constructor(names: ScriptedSeeds["names"], unit = 0.5, options: Partial<SeedOptions> = {}) {
    super();
    const { results } = this;
    this.names = names;
    this.rng = {
      unit: () => unit,
      below: (bound) => Math.floor(unit * bound),
      fork: () => this.rng,
    };
    this.machine = new Bootstrap({
      self: "self" as Address,
      hasSeeds: Object.keys(names).length > 0,
      retryMs: 1000,
      aloneAfterMs: 30_000,
      members: () =>
        this.members.map((one) => ({ address: one as Address, incarnation: this.incarnation })),
      hasOthers: () => this.members.length > 0,
      *rounds(addresses) {
        const result = yield addresses;
        results.push(result);
        return result;
      },
      ...options,
    });
  }

  get coverage(): string {
    return this.machine.coverage(this.now);
  }

  input(input: BootstrapInput): this {
    return this.step(() =>
      this.machine.handle(input, this.now, this.rng, this.#effects as BootstrapEffects),
    );
  }

  start(): this {
    return this.input({ type: "start" });
  }

  timeout(): this {
    return this.input({ type: "timeout" });
  }

  /** Adds members, which arrive in the member list of `listFrom`, or else by gossip. */
  learn(members: readonly string[], listFrom?: string): this {
    this.members = [...this.members, ...members];
    return this.input({ type: "memberJoined", listFrom, epoch: EPOCH });
  }

  /** Ends the exchange with these addresses. Without a reason, they have answered. */
  end(joined: string, reason?: string): this {
    const { id, addresses } = this.#exchanges.get(joined)!;
    const failed = reason === undefined ? [] : addresses.map((address) => ({ address, reason }));
    const result = reason === "left" ? undefined : { contacted: reason ? [] : addresses, failed };
    this.#exchanges.delete(joined);
    return this.input({ type: "exchanged", id, addresses, result, epoch: EPOCH });
  }

  readonly #effects: SeedEffects = {
    resolveSeeds: (purpose) =>
      this.react(() => {
        const seeds = Object.entries(this.names);
        const addresses = seeds.flatMap(([, known]) => known ?? []) as Address[];
        const unresolved = seeds.flatMap(([address, known]) =>
          known ? [] : { address, reason: "unknown" },
        );
        this.input({ type: "seedsResolved", purpose, addresses, unresolved });
      }),
    exchange: (id, addresses) => {
      this.#exchanges.set(addresses.join(), { id, addresses });
      this.note(`join ${addresses.join()}`);
    },
    resolved: (addresses) => void this.resolved.push(addresses.join()),
    joining: () => {},
    askSeeds: (addresses) => this.note(`ask ${addresses.join()}`),
    callSeeds: (addresses) => this.note(`call ${addresses.join()}`),
    awaitingJoins: () => this.note("awaiting joins"),
    onlySeed: (since) => this.note(`only seed since ${since ?? "the start"}`),
    seedsUnanswered: (_, retryMs) => this.note(`again in ${retryMs}`),
    ready: (by, isMerged) => this.note(isMerged ? `${by}, merged` : by),
  };
}
