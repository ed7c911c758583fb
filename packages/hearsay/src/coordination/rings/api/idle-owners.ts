/**
 * Reports idle owners: members that own keys of a ring, but cannot work on them.
 *
 * Without a policy, every member with the ring's tags owns keys, whether it has opened the ring or
 * not. A node that calls `isMine` therefore asks the next members in name order, once the
 * membership is stable. Every sequence of idle members comes after some member that is not idle, so
 * a few requests per node cover a cluster of any size.
 * @see docs/internals/rings.md#idle-owners
 * @module
 */
import { REQUESTS_CHANNEL } from "../../../cluster/requests/protocol/index.ts";
import { channelBit, HearsayError, LazyMap } from "../../../core/kernel/index.ts";
import type { Instant, NodeEvent } from "../../../core/kernel/index.ts";
import { channelsIn } from "../../../gossip/swim/index.ts";
import type { MemberEvent } from "../../../gossip/swim/index.ts";
import { detached } from "../../../runtime/host/clock.ts";
import type { AskingContext, RingUse, UsedRing } from "./ring-context.ts";

/**
 * The check reuses the request of `node.work` because older nodes answer it too (with their work),
 * so no request is counted as failed.
 */
export const WORK_REQUESTS = "hearsay.work";

/** The name of the ring that requests and the agent use if no ring is open. */
export const DEFAULT_RING = "of all members";

/** How long the membership must be stable, and then how long an owner must stay idle. */
const STABLE_MS = 30_000;
/** Members whose start times differ by more than this may run different versions of the program. */
const SAME_START_MS = 10_000;
/**
 * The default `progressDeadlineSeconds` of Kubernetes, after which a deployment counts as stalled.
 */
const DEPLOYMENT_STEP_MS = 600_000;
/**
 * The maximum number of members that a node asks whether they work on the keys that they own in a
 * ring. The remaining members are asked by other nodes.
 */
const MAX_ASKED_OWNERS = 3;
/**
 * The maximum number of rings in one request of the check for idle owners. The node asks about
 * further rings 30 s later.
 */
const MAX_ASKED_RINGS = 128;
const NAMED_RINGS = 3;

interface Context extends AskingContext {
  find(name: string): UsedRing | undefined;
}

/** A ring on which the program calls `isMine`. */
interface Watch {
  readonly ring: UsedRing;
  /** The latest finding for each member, by member name. */
  readonly findings: Map<string, Finding>;
}

interface Finding {
  readonly idleSince: number;
  /**
   * The time at which to ask the member again. It is `Infinity` if the member is not idle, or gave
   * no usable answer.
   */
  readonly dueAt: number;
}

/**
 * A member's answer. Of the ring names in the request, `opened` lists those that the member has
 * open as a ring, and `handled` those for which it has a request handler.
 */
interface Answer {
  readonly opened: readonly string[];
  readonly handled: readonly string[];
  readonly uptimeMs: number;
}

export class IdleOwners {
  readonly #rings: Context;
  readonly #watches = new LazyMap<string, Watch>();
  /** Clients of an agent can work on the keys of any ring, without the agent opening the ring. */
  #hasRingClients = false;
  #startedAt = 0;
  #changedAt = 0;
  #timer: { readonly at: number; readonly cancel: () => void } | undefined;

  constructor(rings: Context) {
    this.#rings = rings;
  }

  start(): void {
    this.#startedAt = this.#changedAt = this.#rings.clock.now();
    this.#checkAt(this.#startedAt + STABLE_MS);
  }

  /** Records the first use of a ring in the given way. */
  noteUse(ring: UsedRing, use: keyof RingUse): void {
    ring.use[use] = true;
    if (ring.name === DEFAULT_RING) this.#hasRingClients ||= use === "asksIsMine";
    if (this.#rings.find(ring.name) !== ring || ring.use.isReported) return;
    if (ring.use.asksIsMine && !ring.options.isStrict) {
      this.#watches.set(ring.name, { ring, findings: new Map() });
      this.#checkAt(this.#rings.clock.now() + STABLE_MS);
    }
  }

  forget(name: string): void {
    this.#watches.delete(name);
  }

  handleEvent(event: NodeEvent): void {
    if (event.type !== "join" && event.type !== "leave" && event.type !== "fail") return;
    this.#changedAt = this.#rings.clock.now();
    const { name } = (event as MemberEvent).member;
    for (const { findings } of this.#watches.values()) findings.delete(name);
    this.#checkAt(this.#changedAt + STABLE_MS);
  }

  /**
   * Answers another member's check for idle owners. Returns `undefined` for any other kind of
   * request.
   */
  answer(request: unknown): Answer | undefined {
    if (!Array.isArray(request)) return undefined;
    const { clock, requests } = this.#rings;
    const names = request.slice(0, MAX_ASKED_RINGS) as string[];
    const handlers = new Set(requests()?.handlers.names);
    return {
      opened: names.filter((name) => this.#hasRingClients || this.#rings.find(name) !== undefined),
      handled: names.filter((name) => handlers.has(name)),
      uptimeMs: clock.now() - this.#startedAt,
    };
  }

  close(): void {
    this.#watches.clear();
    this.#timer?.cancel();
  }

  #checkAt(at: number): void {
    if (this.#watches.size === 0 || at >= (this.#timer?.at ?? Infinity)) return;
    const { clock } = this.#rings;
    this.#timer?.cancel();
    const cancel = detached(clock, () => clock.wake(at as Instant, () => void this.#check()));
    this.#timer = { at, cancel };
  }

  async #check(): Promise<void> {
    const { clock, host, groups } = this.#rings;
    const now = clock.now();
    this.#timer = undefined;
    if (host.running === undefined || groups.isLeaving) return;
    if (now < this.#changedAt + STABLE_MS) return this.#checkAt(this.#changedAt + STABLE_MS);
    const questions = new Map<string, Watch[]>();
    for (const watch of this.#watches.values()) {
      // A program that also calls `owner` may forward keys to members that do not need to open the
      // ring.
      if (watch.ring.use.namesOwners && !watch.ring.use.servesKeys) continue;
      for (const member of this.#successorsIn(watch.ring)) {
        const finding = watch.findings.get(member);
        const watches = questions.get(member) ?? [];
        const isStale = finding?.dueAt !== Infinity && (finding?.idleSince ?? 0) < this.#changedAt;
        if (isStale) watch.findings.delete(member);
        if (!isStale && finding !== undefined && finding.dueAt > now) this.#checkAt(finding.dueAt);
        else if (watches.length === MAX_ASKED_RINGS) this.#checkAt(now + STABLE_MS);
        else questions.set(member, [...watches, watch]);
      }
    }
    await Promise.all(Array.from(questions, ([member, watches]) => this.#ask(member, watches)));
  }

  /**
   * Returns the ring's next members in name order, skipping members that cannot answer requests,
   * such as Serf agents.
   */
  #successorsIn({ members }: UsedRing): string[] {
    const { self, host } = this.#rings;
    const { membership } = host.need();
    const first = members.findIndex((name) => name > self);
    const successors: string[] = [];
    for (let i = 0; i < members.length && successors.length < MAX_ASKED_OWNERS; i++) {
      const name = members[(Math.max(first, 0) + i) % members.length] as string;
      const meta = name === self ? undefined : membership.member(name)?.meta;
      if ((channelsIn(meta) & channelBit(REQUESTS_CHANNEL)) !== 0) successors.push(name);
    }
    return successors;
  }

  async #ask(member: string, watches: readonly Watch[]): Promise<void> {
    const { clock, groups, requests } = this.#rings;
    const changedAt = this.#changedAt;
    const names = watches.map(({ ring }) => ring.name);
    const answer = await requests()
      ?.survey(member, WORK_REQUESTS, names, {})
      .catch(() => undefined);
    if (changedAt !== this.#changedAt || groups.isLeaving) return;
    const now = clock.now();
    const confirmed: UsedRing[] = [];
    for (const watch of watches) {
      const { ring, findings } = watch;
      if (this.#watches.get(ring.name) !== watch) continue;
      if (!isAnswer(answer) || !isIdle(ring, answer)) {
        findings.set(member, { idleSince: now, dueAt: Infinity });
        continue;
      }
      const startedAt = now - answer.uptimeMs;
      const isSameStart = Math.abs(startedAt - this.#startedAt) <= SAME_START_MS;
      const idleSince = Math.max(findings.get(member)?.idleSince ?? now, startedAt);
      const dueAt = idleSince + (isSameStart ? STABLE_MS : DEPLOYMENT_STEP_MS);
      findings.set(member, { idleSince, dueAt });
      if (dueAt <= now) confirmed.push(ring);
      else this.#checkAt(dueAt);
    }
    for (const ring of confirmed) {
      ring.use.isReported = true;
      this.#watches.delete(ring.name);
    }
    const served = confirmed.filter(({ use }) => use.servesKeys);
    const others = confirmed.filter(({ use }) => !use.servesKeys);
    this.#report(
      member,
      served,
      "has no handler of that name. Requests for those keys go to other members, where isMine() is false",
    );
    this.#report(
      member,
      others,
      "has neither opened the ring nor a handler of that name. isMine() is false for those keys on all other members, so no member works on them",
    );
  }

  #report(member: string, rings: readonly UsedRing[], problem: string): void {
    if (rings.length === 0) return;
    const names = rings.slice(0, NAMED_RINGS).map(({ name }) => JSON.stringify(name));
    const more = rings.length > NAMED_RINGS ? ` and ${rings.length - NAMED_RINGS} more` : "";
    const message =
      `member ${member} owns keys of ring ${names.join(", ")}${more}, but ${problem}. ` +
      `Give the members that do the work a tag, such as tags: { role: "worker" }, and pass the same tags to node.ring() on every node`;
    const expected = "tags that select the members that work on keys";
    const details = { option: "tags", expected, received: member };
    this.#rings.host.warn(new HearsayError("ERR_OPTION", message, details));
  }
}

function isIdle({ name, use }: UsedRing, { opened, handled }: Answer): boolean {
  if (handled.includes(name)) return false;
  return use.servesKeys || (!use.namesOwners && !opened.includes(name));
}

function isAnswer(value: unknown): value is Answer {
  const { opened, handled, uptimeMs } = (value ?? {}) as Partial<Answer>;
  return Array.isArray(opened) && Array.isArray(handled) && Number.isFinite(uptimeMs);
}
