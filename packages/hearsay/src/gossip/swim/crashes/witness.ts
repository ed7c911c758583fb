/**
 * This node as a _witness_: it makes an inquiry into a member whose watch has ended, and reports
 * the finding to the watchers that have asked. A watcher asks its own node too.
 * @see docs/protocols/crashes.md#witnesses
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { Member } from "../members/member.ts";
import type { Finding } from "../probing/inquiries.ts";
import type { CrashContext } from "./context.ts";
import { FINDINGS } from "./wire.ts";
import type { Testimony } from "./wire.ts";

const PINGS = 5;
/**
 * If the dials hang, an inquiry takes this many probe intervals. That is long enough for TCP to
 * repeat a lost SYN, which it does after a second.
 */
const SILENT_INTERVALS = 1.5;
/**
 * The maximum number of members that a node inquires into as a witness at the same time. Further
 * requests get no answer (`tooManyWitnessRequests`), and the watcher asks other members.
 */
const MAX_WITNESS_INQUIRIES = 32;

export class Witness {
  readonly #context: CrashContext;
  readonly #testifyLocally: (testimony: Testimony) => void;
  /** The members that wait for each running inquiry, by the name of its subject. */
  private readonly askers = new LazyMap<string, Set<Member>>();

  constructor(context: CrashContext, testifyLocally: (testimony: Testimony) => void) {
    this.#context = context;
    this.#testifyLocally = testifyLocally;
    context.pinger.inquiries.listen("witness", (name, finding) => this.#testify(name, finding));
  }

  /** Starts an inquiry into `member` for `asker`, or adds `asker` to the running inquiry. */
  examine({ name, address, state }: Member, asker: Member, rttMs: number): void {
    const { config, call, pinger } = this.#context;
    const askers = this.askers.get(name);
    if (askers !== undefined) return void askers.add(asker);
    if (state === "left") return;
    if (this.askers.size >= MAX_WITNESS_INQUIRIES)
      return call.effects.drop("tooManyWitnessRequests");
    this.askers.set(name, new Set([asker]));
    const shortPauseMs = this.#context.patienceMs(rttMs) / PINGS;
    const pauseMs = Math.max(shortPauseMs, (SILENT_INTERVALS * config.probeIntervalMs) / PINGS);
    const plan = { pings: PINGS, dials: PINGS, pauseMs, shortPauseMs, acceptsListener: true };
    pinger.inquiries.start({ inquirer: "witness", name, address, ...plan });
  }

  #testify(node: string, finding: Finding): void {
    const { table, call, self } = this.#context;
    const askers = this.askers.get(node) as Set<Member>;
    this.askers.delete(node);
    const incarnation = table.get(node)?.incarnation;
    if (incarnation === undefined) return;
    const facts = { node, incarnation, finding: FINDINGS.indexOf(finding) };
    const testimony = { type: "testimony", ...facts } as const;
    for (const asker of askers) {
      if (asker === self) this.#testifyLocally(testimony);
      else if (table.get(asker.name) === asker) call.effects.send(asker.peer, testimony);
    }
  }
}
