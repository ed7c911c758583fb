/**
 * What a ring sees: who owns its keys among the members that the node sees now, and whether this side may act.
 * @module
 */
import { HearsayError } from "../../kernel/index.ts";
import type { MemberView } from "../../membership/index.ts";
import { makeView, needsAgreement, NO_VIEW, sameView, sidesOf } from "../../ownership/index.ts";
import type { OwnerView, SideKnowledge } from "../../ownership/index.ts";
import { MemberList } from "./member-list.ts";
import type { AgreedMembers } from "./member-list.ts";
import type { Readiness } from "./readiness.ts";
import type { ResolvedRingOptions } from "./ring-options.ts";

/** What all rings of a node look at. */
export interface OutlookPorts {
  readonly self: string;
  readonly readiness: Pick<Readiness, "by">;
  readonly probeIntervalMs: number;
  /** The members that the node sees, without itself once it leaves. */
  present(): readonly MemberView[];
  /** The same, with members that are gone: a ring may still wait for them. */
  everybody(): readonly MemberView[];
  /** Living members that do not answer this node. */
  lost(): ReadonlySet<string>;
  /** @throws HearsayError `ERR_STATE` if the node has no maps */
  agreedMembers(): AgreedMembers;
  after(ms: number, callback: () => void): () => void;
  changed(): void;
  trouble(error: Error): void;
}

export class Outlook {
  readonly #ring: string;
  readonly #options: ResolvedRingOptions;
  readonly #ports: OutlookPorts;
  readonly #list: MemberList | undefined;
  #view: OwnerView = NO_VIEW;
  #isStale = true;
  #isClosed = false;
  #isWarned = false;

  /** @throws HearsayError `ERR_STATE` if the policy needs maps and the node has none */
  constructor(ring: string, options: ResolvedRingOptions, ports: OutlookPorts) {
    this.#ring = ring;
    this.#options = options;
    this.#ports = ports;
    this.#list = needsAgreement(options.policy) ? this.#agree() : undefined;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** @throws HearsayError `ERR_STATE` when the ring is closed or the node does not run */
  get view(): OwnerView {
    if (this.#isClosed) {
      throw new HearsayError("ERR_STATE", `ring ${this.#ring} is closed: open it again`);
    }
    if (!this.#isStale) return this.#view;
    const view = this.#look();
    // Most news of members moves no key: the old view goes on, and its watchers hear nothing.
    if (!sameView(view, this.#view)) this.#view = view;
    this.#isStale = false;
    return this.#view;
  }

  /** What was seen may have changed. */
  expire(): void {
    this.#isStale = true;
  }

  /** Sees to what follows from a change: the list of members, and a warning. */
  consider(): void {
    this.#list?.consider();
    const { policy } = this.#options;
    if (typeof policy === "object" && !this.#isWarned) this.#checkQuorum(policy.quorum);
  }

  /** The ring is closed, while the node may run on. */
  close(): void {
    this.#isClosed = true;
    this.stop();
  }

  /** Ends its timers. */
  stop(): void {
    this.#list?.end();
  }

  #look(): OwnerView {
    const { readiness, present, everybody } = this.#ports;
    const { by } = readiness;
    // A node that merely hears no seed may be the one that is cut off.
    if (by === undefined || (by === "alone" && this.#options.policy !== "all")) return NO_VIEW;
    const members = this.#list === undefined ? present() : everybody();
    return makeView(members, this.#options, this.#known);
  }

  get #known(): SideKnowledge {
    return { agreed: this.#list?.members, lost: this.#ports.lost() };
  }

  #agree(): MemberList {
    const { self, readiness, probeIntervalMs, after, changed, trouble } = this.#ports;
    return new MemberList({
      ring: this.#ring,
      self,
      policy: this.#options.policy,
      lists: this.#ports.agreedMembers(),
      probeIntervalMs,
      sides: () => sidesOf(this.#ports.everybody(), this.#options, this.#known),
      isFirst: () => readiness.by === "first",
      hasCluster: () => readiness.by === "first" || readiness.by === "joined",
      after,
      changed,
      trouble,
    });
  }

  /** Two sides with a quorum each both act. */
  #checkQuorum(quorum: number): void {
    const { size } = sidesOf(this.#ports.present(), this.#options, this.#known).present;
    if (size < 2 * quorum) return;
    this.#isWarned = true;
    const least = Math.floor(size / 2) + 1;
    const message =
      `ring ${this.#ring} has ${size} members and the quorum ${quorum}: when the network is cut, two sides can have it. ` +
      `Set at least ${least} on all nodes`;
    const details = { option: "policy.quorum", expected: `at least ${least}`, received: quorum };
    this.#ports.trouble(new HearsayError("ERR_OPTION", message, details));
  }
}
