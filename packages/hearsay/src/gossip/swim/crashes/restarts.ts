/**
 * Reports a process that has restarted under its old name before it was declared dead.
 *
 * An alive claim does not show whether a restart or a refutation has raised the incarnation. The
 * new process knows, because it finds its predecessor in the state that it receives. It floods a
 * notice, and each member that has had the name listed since an earlier incarnation emits `update`.
 * @see docs/protocols/crashes.md#restarts
 * @module
 */
import { LazyMap, Throttle } from "../../../core/kernel/index.ts";
import type { Incarnation } from "../../../core/kernel/index.ts";
import type { Claims } from "../claims/claims.ts";
import { isGone } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import type { PushNodeState } from "../wire.ts";
import type { CrashContext } from "./context.ts";
import type { RestartNotice } from "./wire.ts";

/** A flood ends within this many probe intervals, so a node forwards each notice once. */
const FLOOD_INTERVALS = 10;
const MAX_FLOODS = 1024;

export class Restarts {
  readonly #context: CrashContext;
  readonly #claims: Pick<Claims, "handleRestart">;
  readonly #firstIncarnation: Incarnation;
  private search: "first" | "later" | "done" = "first";
  private readonly forwarded: Throttle;
  /** The notices that have overtaken the alive claim of the new process. */
  private readonly early = new LazyMap<Member, Incarnation>();

  constructor(context: CrashContext, claims: Pick<Claims, "handleRestart">) {
    this.#context = context;
    this.#claims = claims;
    this.#firstIncarnation = context.self.incarnation;
    this.forwarded = new Throttle(FLOOD_INTERVALS * context.config.probeIntervalMs, MAX_FLOODS);
  }

  /**
   * Looks for a predecessor in a merged state. No member knows this process before its first state
   * exchange, so any row with its name in the first state describes a predecessor.
   */
  handleState(rows: readonly PushNodeState[]): void {
    if (this.search === "done") return;
    const { self } = this.#context;
    const own = rows.find(({ name }) => name === self.name);
    const isFirst = this.search === "first";
    this.search = "later";
    if (own === undefined) return;
    this.search = "done";
    if (!isFirst && own.incarnation >= this.#firstIncarnation) return;
    const incarnation = Math.max(own.incarnation + 1, this.#firstIncarnation) as Incarnation;
    if (incarnation > self.incarnation) return;
    this.#context.flood({ type: "restart", node: self.name, incarnation }, self);
  }

  handleNotice(notice: RestartNotice): void {
    const { table, call, self } = this.#context;
    const { node, incarnation } = notice;
    const member = table.get(node);
    if (member === undefined || member === self) return;
    if (!this.forwarded.passes(`${incarnation} ${node}`, call.now)) return;
    this.#context.flood(notice, member);
    this.early.set(member, Math.max(incarnation, this.early.get(member) ?? 0) as Incarnation);
    this.handleMember(member);
  }

  /** Reports the restart as soon as the member's row describes the new process. */
  handleMember(member: Member): void {
    const incarnation = this.early.get(member);
    if (incarnation === undefined) return;
    if (!isGone(member) && member.aliveClaim.incarnation < incarnation) return;
    this.early.delete(member);
    if (isGone(member) || member.listedSince >= incarnation) return;
    member.listedSince = incarnation;
    this.#claims.handleRestart(member);
  }
}
