/**
 * A _closing_ is a FIN on a watch, after which its member has shown no sign of life. If the member
 * is then declared dead, its process has *crashed*, and the policy `"listed-majority"` acts on that.
 *
 *     FIN, or a verdict that names a process ──▶ closing ──declared dead──▶ processCrashed
 *                                                   └──an answer, a ping or a claim──▶ retracted
 *
 * A reset never starts a closing, because firewalls and NATs send resets for running processes.
 * @see docs/protocols/crashes.md#closings
 * @module
 */
import { later, LazyMap, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { Member } from "../members/member.ts";
import { haveDifferentProcesses } from "../tags.ts";
import type { CrashContext } from "./context.ts";

/** A suspicion that begins more probe intervals than this after a FIN has another cause. */
const CLOSING_INTERVALS = 15;

interface Closing {
  readonly member: Member;
  readonly process: string;
  /** The member's metadata, which has the mark of that process. */
  readonly meta: Uint8Array;
  readonly at: Instant;
  /** Until this time, pings may arrive that the process has sent before the FIN. */
  readonly quietAt: Instant;
  /** A closing lasts for the whole suspicion, which a busy node prolongs. */
  endsAt: Instant;
}

export class Closings {
  readonly #context: CrashContext;
  private readonly open = new LazyMap<string, Closing>();

  constructor(context: CrashContext) {
    this.#context = context;
  }

  /** Returns the process whose watch has closed, or an empty string. */
  processOf(name: string): string {
    return this.#current(name)?.process ?? "";
  }

  begin(member: Member, process: string, rttMs: number): void {
    const { name, meta } = member;
    const { now } = this.#context.call;
    for (const other of this.open.keys()) if (!this.#current(other)) this.open.delete(other);
    if (process === "" || process === this.processOf(name)) return;
    const quietAt = later(now, this.#context.patienceMs(rttMs) / 2);
    const endsAt = later(now, this.#lifeMs);
    this.open.set(name, { member, process, meta, at: now, quietAt, endsAt });
    if (member.state === "suspect") this.handleSuspected(member);
  }

  handleSuspected({ name }: Member): void {
    const closing = this.#current(name);
    if (closing !== undefined) closing.endsAt = NEVER;
  }

  /** Called when something has answered at the member's address. */
  retract(name: string): void {
    const closing = this.open.get(name);
    this.open.delete(name);
    if (closing?.member.state === "dead") this.#signal({ ...closing, process: "" });
  }

  handlePing(name: string): void {
    if (this.#context.call.now >= (this.open.get(name)?.quietAt ?? Infinity)) this.retract(name);
  }

  /** A new process under the same name confirms the crash of the earlier process. */
  handleMember({ name, state, meta }: Member): void {
    const closing = this.#current(name);
    if (closing === undefined) return;
    if (state === "dead" || haveDifferentProcesses(closing.meta, meta)) this.#signal(closing);
    if (state !== "dead") this.open.delete(name);
    else closing.endsAt = later(this.#context.call.now, this.#lifeMs);
  }

  #current(name: string): Closing | undefined {
    const closing = this.open.get(name);
    return this.#context.call.now < (closing?.endsAt ?? -Infinity) ? closing : undefined;
  }

  get #lifeMs(): number {
    return CLOSING_INTERVALS * this.#context.config.probeIntervalMs;
  }

  #signal({ member: { peer }, process, at }: Closing): void {
    this.#context.signal({ type: "processCrashed", peer, process, at });
  }
}
