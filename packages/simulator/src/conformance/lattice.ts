/**
 * The conformance suite for replicated types.
 *
 *     a scenario of three replicas ──▶ states and deltas ──▶ merged in two ways ──▶ equal results?
 *
 * The suite needs no test runner: each case is a name and a function that throws if the type breaks
 * the law. All random choices come from fixed seeds, so the results never change. Errors name the
 * seed of the scenario.
 *
 * @example
 * const subject = { make: (replica) => replicaOfMyType(replica) };
 * for (const { name, run } of latticeConformance(subject)) test(name, run);
 * @module
 */
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";
import type { Delta, DeltaCrdt } from "../../../hearsay/src/gossip/crdt/index.ts";
import { Diagnosis, messageOf } from "./diagnosis.ts";

/** A replica of the type under test. */
export interface LatticeReplica<V> {
  readonly crdt: DeltaCrdt<V>;
  /**
   * Applies the mutation that a number below 12 selects. The same number must select the same
   * mutation on every replica.
   */
  act(choice: number, wallMs: number): Delta<V>;
  /** Returns the value that a user sees, as plain data. Equal values must give equal data. */
  value(): unknown;
}

/** Creates replicas of the type under test. */
export interface LatticeSubject<V> {
  /** Creates an empty replica with this name. */
  make(replica: string): LatticeReplica<V>;
}

/** One test of the suite. */
export interface LatticeCase {
  readonly name: string;
  /** Runs the test, and throws if it fails. */
  run(): void;
}

interface Scenario<V> {
  readonly replicas: readonly LatticeReplica<V>[];
  readonly states: readonly Delta<V>[];
  readonly deltas: readonly Delta<V>[];
  /** Merges the given states into a new replica. */
  merged(...states: readonly Delta<V>[]): LatticeReplica<V>;
  readonly rng: Rng;
}

/** The suite uses many short histories, so that a failure is easy to read. */
const SCENARIOS = 60;
const STEPS = 30;
const NAMES = ["ann", "bob", "cee"];
const WALL_MS = 1_700_000_000_000;

/** Returns the conformance tests for a `DeltaCrdt`. */
export function latticeConformance<V>(subject: LatticeSubject<V>): readonly LatticeCase[] {
  const laws = lawsOf<V>(subject);
  const results = new Map<Law<V>, string | undefined>();
  const resultOf = (law: Law<V>): string | undefined => {
    if (!results.has(law)) results.set(law, violation(subject, law));
    return results.get(law);
  };
  return laws.map((own) => ({
    name: own.name,
    run() {
      const found = resultOf(own);
      if (found === undefined) return;
      // One mistake breaks several laws, and the most basic of them points to the mistake.
      const basic = laws.find((other) => resultOf(other) !== undefined) ?? own;
      const also = basic === own ? "" : `\nFix "${basic.name}" first, which also fails.`;
      throw new Diagnosis(found + also, basic.mistake);
    },
  }));
}

interface Law<V> {
  readonly name: string;
  readonly mistake: string;
  check(scenario: Scenario<V>): void;
}

/** A broken law, as opposed to an exception of the type under test. */
class Mismatch extends Error {}

/** Describes the first scenario that breaks the law. */
function violation<V>(subject: LatticeSubject<V>, { name, check }: Law<V>): string | undefined {
  for (let seed = 1; seed <= SCENARIOS; seed++) {
    try {
      check(play(subject, new Sfc32(seed)));
    } catch (error) {
      if (error instanceof Mismatch) return `story ${seed}: ${name}: ${error.message}`;
      throw new Error(`story ${seed}: the type threw: ${messageOf(error)}`, { cause: error });
    }
  }
  return undefined;
}

/** The laws, with the most basic law first. */
function lawsOf<V>(subject: LatticeSubject<V>): readonly Law<V>[] {
  const law = (name: string, mistake: string, check: Law<V>["check"]): Law<V> => ({
    name,
    mistake,
    check,
  });
  return [
    law(
      "merging is commutative",
      "`merge` keeps the first or the last arrival, a tie has no fixed winner, or `value` depends on the order of arrival",
      ({ states: [a, b], merged }) => {
        same(merged(...some(a, b)), merged(...some(b, a)));
      },
    ),
    law(
      "merging is idempotent",
      "`merge` applies a write again that the replica has already seen",
      ({ states: [a, b], merged }) => {
        same(merged(...some(a, b, a, b)), merged(...some(a, b)));
      },
    ),
    law(
      "merging is associative",
      "`merge` combines values in a way that depends on their grouping, or `save` leaves merged data out",
      ({ states: [a, b, c], merged }) => {
        const left = merged(...some(a, b)).crdt.save();
        const right = merged(...some(b, c)).crdt.save();
        same(merged(left, ...some(c)), merged(...some(a), right));
      },
    ),
    law(
      "a mutation is equivalent to merging its delta",
      "the delta of a mutation lacks a part of the change, such as the dots that the mutation removes",
      ({ replicas, merged, rng }) => {
        for (const replica of replicas) {
          const before = replica.crdt.save();
          const delta = replica.act(rng.below(12), WALL_MS);
          same(merged(before, delta), replica);
        }
      },
    ),
    law(
      "reordered and duplicated deltas give the same result as full states",
      "`merge` assumes that the deltas of a replica arrive in order",
      (scenario) => {
        const { states, deltas, merged, rng } = scenario;
        const order = [...deltas, ...deltas.slice(0, 5)].map((delta) => ({
          delta,
          at: rng.unit(),
        }));
        order.sort((a, b) => a.at - b.at);
        same(merged(...order.map(({ delta }) => delta)), merged(...states));
      },
    ),
    law(
      "anti-entropy repairs any lost deltas in small pieces",
      "the context of a delta reports a dot without its row, or without the dots that it replaced",
      ({ replicas, states, merged }) => {
        for (let round = 0; round < STEPS; round++) {
          for (const to of replicas) for (const from of replicas) pull(to, from, 2);
        }
        for (const replica of replicas) same(replica, merged(...states));
      },
    ),
    law(
      "a replica that is up to date receives nothing",
      "`delta` ignores `since`",
      ({ states, merged }) => {
        const all = merged(...states);
        const { rows, context } = all.crdt.delta(all.crdt.context());
        if (rows.length + context.length > 0)
          throw new Mismatch(`expected nothing, but received ${text({ rows, context })}`);
      },
    ),
    law(
      "a restored state behaves like the state that was saved",
      "`restore` leaves out the rows, the context or the replica's next number",
      ({ replicas, states: [, b] }) => {
        const ann = replicas[0] as LatticeReplica<V>;
        const again = subject.make("ann");
        again.crdt.restore(ann.crdt.save());
        for (const state of some(b)) for (const one of [ann, again]) one.crdt.merge(state, WALL_MS);
        const [first, second] = [ann.act(4, WALL_MS), again.act(4, WALL_MS)];
        if (text(first) !== text(second))
          throw new Mismatch(`${text(first)}, then ${text(second)}`);
        same(again, ann);
      },
    ),
  ];
}

/**
 * Plays a scenario in which three replicas make changes and receive each other's changes late, out
 * of order, twice or not at all.
 */
function play<V>({ make }: LatticeSubject<V>, rng: Rng): Scenario<V> {
  const replicas = NAMES.map((name) => make(name));
  const deltas: Delta<V>[] = [];
  const anyone = (): LatticeReplica<V> => replicas[rng.below(NAMES.length)] as LatticeReplica<V>;
  for (let step = 0; step < STEPS; step++) {
    const one = anyone();
    const what = rng.below(7);
    if (what < 3) deltas.push(one.act(rng.below(12), WALL_MS + step + rng.below(50)));
    else if (what === 6) pull(one, anyone(), 1 + rng.below(4));
    else if (deltas.length > 0) {
      one.crdt.merge(deltas[rng.below(deltas.length)] as Delta<V>, WALL_MS);
    }
  }
  const merged = (...states: readonly Delta<V>[]): LatticeReplica<V> => {
    const fresh = make("dot");
    for (const state of states) fresh.crdt.merge(state, WALL_MS);
    return fresh;
  };
  return { replicas, deltas, states: replicas.map(({ crdt }) => crdt.save()), merged, rng };
}

function pull<V>(to: LatticeReplica<V>, from: LatticeReplica<V>, rows: number): void {
  to.crdt.merge(from.crdt.delta(to.crdt.context(), rows), WALL_MS);
}

/** Filters out `undefined` for the compiler. A scenario always has one state per replica. */
function some<V>(...states: readonly (Delta<V> | undefined)[]): Delta<V>[] {
  return states.filter((state) => state !== undefined);
}

/** Throws unless both replicas have the same value, context and rows. */
function same<V>(a: LatticeReplica<V>, b: LatticeReplica<V>): void {
  const parts: Record<string, (replica: LatticeReplica<V>) => string> = {
    values: (replica) => text(replica.value()),
    contexts: ({ crdt }) => text(crdt.save().context),
    rows: ({ crdt }) => crdt.save().rows.map(text).sort().join(),
  };
  for (const [part, read] of Object.entries(parts)) {
    const [left, right] = [read(a), read(b)];
    if (left !== right) throw new Mismatch(`the ${part} differ: ${left} is not ${right}`);
  }
}

function text(value: unknown): string {
  return JSON.stringify(value);
}
