/**
 * The conformance suite for tenants, the protocols that run in a node.
 *
 * Each case runs the protocol in a small cluster in virtual time, in which nodes crash, restart,
 * pause and are partitioned. Nearly every case adds one further fault. The suite needs no test
 * runner: each case is a name and a function that throws if the protocol breaks the rule. All
 * random choices come from fixed seeds, so the results never change.
 *
 * @example
 * const subject = { make: ({ name, peers, sampler }) => new MyProtocol(name, peers, sampler) };
 * for (const { name, run } of tenantConformance(subject)) test(name, run);
 * @see docs/protocols/your-own.md
 * @module
 */
import { borrowedLetter } from "../../../hearsay/src/core/composition/index.ts";
import { PROGRAM_CHANNELS, protocolOf, Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, Command, Rng } from "../../../hearsay/src/core/kernel/index.ts";
import { Diagnosis, withHint } from "./diagnosis.ts";
import { damaged, expectDecodeError, renamed } from "./mutations.ts";
import { STUCK_DEADLINE } from "./tenant-spy.ts";
import { TenantScenario } from "./tenant-scenario.ts";
import type { TenantScenarioOptions, TenantSubject } from "./tenant-scenario.ts";
import type { Rule, Sample } from "./tenant-trial.ts";

export type { TenantSubject } from "./tenant-scenario.ts";

export interface TenantCase {
  readonly name: string;
  /** Runs the test, and throws if it fails. */
  run(): void;
}

/**
 * The default limit is far above the state for six nodes, but below the size that unbounded state
 * reaches during the flood.
 */
const MAX_STATE_BYTES = 1 << 18;

const UNBOUNDED = "each name from the network gets an entry";
const MISREAD =
  "an integer field gets a value outside its range or a fraction (`now` has fractions), or a field is missing in the list of fields";
const TRUSTING = "a value from the network is trusted";
const NOT_DETERMINISTIC = "`Date.now()`, `Math.random()`, or a variable that all nodes share";

/** The usual causes of effects that would throw in a real node. The suite skips such effects. */
const SKIPPED = {
  peers: "a peer is still in a list after `peerDown`",
  unknownPeers:
    "`input.peer` is used although it is `NO_PEER` for an unknown sender; ignore that message, or reply with `effects.sendTo(input.from, …)`",
};

/** Returns the conformance tests for a `Tenant`. */
export function tenantConformance<C extends Command>(
  subject: TenantSubject<C>,
): readonly TenantCase[] {
  const checks = new TenantChecks(subject);
  const rules: readonly [name: string, mistake: string, run: () => void][] = [
    [
      "its channel letter is free, and all its messages use that letter",
      "the letter is not free, or `wire.channel` and `channelMessage` have different letters",
      () => checks.checkChannelId(),
    ],
    ["a message is read as it was sent", MISREAD, () => checks.expectNone("messages")],
    [
      "a message for a datagram fits into one",
      "a list grows with the cluster; send it in parts, or on a stream",
      () => checks.expectNone("datagramSize"),
    ],
    [
      "only members that run the protocol are contacted",
      "`sampler` is used without `Speakers`",
      () => checks.expectNone("audience"),
    ],
    ["a peer that no longer exists is not used", SKIPPED.peers, () => checks.expectNone("peers")],
    ["the same inputs cause the same effects", NOT_DETERMINISTIC, () => checks.checkDeterminism()],
    [
      "a timeout before the deadline changes nothing",
      "`handle` does not compare `now` with `deadline`",
      () => checks.play({ earlyTimeouts: 10 }).trial.expectNone("earlyTimeout"),
    ],
    ["a timeout advances the deadline", STUCK_DEADLINE, () => checks.expectNone("deadline")],
    [
      "every chain of replies ends",
      "a reply triggers another reply; let only a timeout or a command start a new exchange",
      () => checks.play({ wire: "objects" }).trial.expectNone("answers"),
    ],
    [
      "a late timeout blames no peer",
      "a peer is reported as failed although this node itself was paused",
      () => checks.expectNone("lateTimeout"),
    ],
    [
      "messages are not changed, and received bytes are not kept",
      "a message is changed after it was sent or received, or a `chunk` is kept without a copy",
      () => checks.expectSame({ wire: "objects", freezes: true, poisons: true }),
    ],
    [
      "each stream has its own number, and ends",
      "`dial` reuses a number, or `finish` or `abort` is missing",
      () => checks.expectNone("exchanges"),
    ],
    [
      "a stream may fail at any point",
      "`failed` leaves a half-read request behind",
      () => {
        for (const failures of [2, 5, 20]) checks.play({ failures });
      },
    ],
    [
      "messages from unknown peers do no harm",
      SKIPPED.unknownPeers,
      () => checks.checkUnknownPeers(),
    ],
    ["damaged messages are refused, or do no harm", TRUSTING, () => checks.checkDamage()],
  ];
  const ofState: typeof rules = [
    [
      "a restored tenant behaves like the tenant that was saved",
      "`save` or `restore` leaves a field out",
      () => checks.expectSame({ renewals: 300 }),
    ],
    [
      "its state is bounded",
      UNBOUNDED,
      () => checks.checkFlood(subject.maxStateBytes ?? MAX_STATE_BYTES),
    ],
  ];
  const all = subject.isSavable === false ? rules : [...rules, ...ofState];
  return all.map(([name, mistake, run]) => ({ name, run: () => withHint(mistake, run) }));
}

/**
 * The numbers of datagrams that are injected into one node every 100 ms. They are enough to find a
 * leak, and keep the suite fast.
 */
const DAMAGED = 10;
const FLOOD = 100;
const DAMAGES_OF_EACH = 50;

class TenantChecks {
  readonly #subject: TenantSubject;
  #plain: TenantScenario | undefined;

  constructor(subject: TenantSubject) {
    this.#subject = subject;
  }

  play(options: TenantScenarioOptions): TenantScenario {
    // Run the plain scenario first, so that a failure that also occurs there is not blamed on the
    // added fault.
    const plain = this.#plainScenario.trial;
    const scenario = new TenantScenario(this.#subject, options).play();
    for (const rule of ["peers", "unknownPeers"] as const) {
      // A violation in the plain scenario is reported once, by the case of its rule.
      if (!plain.isBreached(rule)) withHint(SKIPPED[rule], () => scenario.trial.expectNone(rule));
    }
    return scenario;
  }

  /** Asserts that the plain scenario, which has no added fault, does not violate the rule. */
  expectNone(rule: Rule): void {
    this.#plainScenario.trial.expectNone(rule);
  }

  /** Asserts that the tenant behaves the same with these options as in the plain scenario. */
  expectSame(options: TenantScenarioOptions): void {
    const { trial } = this.play(options);
    try {
      this.#plainScenario.trial.expectSame(trial);
    } catch (error) {
      // The options are to blame only if two runs without them are identical.
      withHint(NOT_DETERMINISTIC, () => this.checkDeterminism());
      // Transporting messages as objects preserves values that the codec would change, so check the
      // codec first.
      if (options.wire === "objects") withHint(MISREAD, () => this.expectNone("messages"));
      throw error;
    }
  }

  checkDeterminism(): void {
    this.#plainScenario.trial.expectSame(this.play({}).trial);
  }

  checkChannelId(): void {
    const { tenant } = this.#plainScenario;
    const borrowed = borrowedLetter(tenant);
    if (borrowed !== undefined) throw borrowed;
    const { channel, messages } = tenant.wire;
    if (channel === undefined) throw new Error("wire.channel is undefined: expected a letter");
    if (protocolOf(channel) === undefined && !PROGRAM_CHANNELS.includes(channel)) {
      const free = PROGRAM_CHANNELS.join(", ");
      throw new Error(`a later version of hearsay may take the letter "${channel}": use ${free}`);
    }
    const start = `8 ${channel.charCodeAt(0)} `;
    for (const { type, prefix } of messages) {
      if (prefix.length === 3 && prefix.join(" ").startsWith(start)) continue;
      throw new Error(`${type}: expected a prefix ${start}and a kind, got ${prefix.join(" ")}`);
    }
  }

  checkUnknownPeers(): void {
    this.expectNone("unknownPeers");
    this.#inject(1, (bytes) => bytes);
  }

  checkDamage(): void {
    const rng = new Sfc32(4);
    for (const { type, bytes } of this.#plainScenario.trial.samples) {
      for (let i = 0; i < DAMAGES_OF_EACH; i++) {
        expectDecodeError(type, damaged(bytes, type.prefix.length, rng));
      }
    }
    this.#inject(DAMAGED, damaged);
  }

  checkFlood(maxBytes: number): void {
    const checkSize = (scenario: TenantScenario): void => {
      if (scenario.cluster.world.now % 1000 !== 0) return;
      const bytes = scenario.stateOf(VICTIM).length;
      if (bytes <= maxBytes) return;
      const what = `${bytes} bytes of state after a flood of messages, expected at most ${maxBytes}`;
      throw new Diagnosis(what, UNBOUNDED);
    };
    // An exception during the flood says nothing about the size of the state.
    withHint(TRUSTING, () => this.#inject(FLOOD, renamed, checkSize));
  }

  /**
   * Runs a scenario in which one node receives mutated copies of real messages, from a member and
   * from an unknown peer.
   */
  #inject(
    count: number,
    change: (bytes: Uint8Array, prefix: number, rng: Rng) => Uint8Array,
    check: (scenario: TenantScenario) => void = () => {},
  ): void {
    const { samples } = this.#plainScenario.trial;
    const rng = new Sfc32(5);
    this.play({
      disturb: (scenario) => {
        const { world } = scenario.cluster;
        for (let i = 0; i < count && samples.length > 0; i++) {
          const { type, bytes } = samples[rng.below(samples.length)] as Sample;
          const from = rng.below(2) === 0 ? UNKNOWN_PEER : world.addressOf("b");
          world.inject(from, VICTIM, change(bytes, type.prefix.length, rng));
        }
        check(scenario);
      },
    });
  }

  get #plainScenario(): TenantScenario {
    // All cases share this scenario, so its failure is unrelated to the case that happens to run
    // it.
    this.#plain ??= withHint(undefined, () =>
      new TenantScenario(this.#subject, { reads: true }).play(),
    );
    return this.#plain;
  }
}

const VICTIM = "a";
/** No member has this address. */
const UNKNOWN_PEER = "10.9.9.9:7946" as Address;
