/**
 * Reports features that contact each of their members directly and have too many members. Nothing
 * is refused: such a feature only gets slower, and needs more links than are available to sessions.
 * @see docs/sizing.md
 * @module
 */
import { describeOversize } from "../../cluster/diagnosis/api/index.ts";
import type { FanOut, ReportedCondition } from "../../cluster/diagnosis/api/index.ts";
import { PRESENCE_CHANNEL } from "../../cluster/presence/api/node-presence.ts";
import { HearsayError, later, LazyMap, LazySet, SECOND_MS } from "../../core/kernel/index.ts";
import type { Instant, NodeEvent } from "../../core/kernel/index.ts";
import { RECENT_MS } from "../../runtime/driver/recent-troubles.ts";
import type { Clock, Ports } from "../../runtime/host/clock.ts";
import type { Subsystem } from "../../runtime/subsystem/subsystem.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

/**
 * The number of members of a feature that contacts each member directly, such as presence. Beyond
 * the limit, the node emits `ERR_TOO_MANY_MEMBERS` once, but refuses nothing. All sessions of a
 * node share 512 links.
 */
const MAX_FAN_OUT = 500;
/**
 * Replicas and voters change without an event, so a node checks them at this interval, but only in
 * a large cluster.
 */
const CHECK_MS = 10 * SECOND_MS;

/** The names of the channels, durable maps and rings that a node has open. */
export interface OpenFeatures {
  channels(): readonly string[];
  durableMaps(): readonly string[];
  rings(): readonly string[];
}

export class SizeLimits implements Subsystem {
  readonly #host: NodeSubsystemHost;
  readonly #clock: Clock;
  readonly #limit: number;
  readonly #open: OpenFeatures;
  readonly #reported = new LazySet<FanOut["feature"]>();
  /** For each feature, the latest call that exceeded the limit. */
  readonly #calls = new LazyMap<FanOut["feature"], { fanOut: FanOut; at: Instant }>();
  #cancelCheck: (() => void) | undefined;

  constructor(host: NodeSubsystemHost, ports: Ports, open: OpenFeatures) {
    this.#host = host;
    this.#clock = ports.clock;
    this.#limit = ports.maxFanOut ?? MAX_FAN_OUT;
    this.#open = open;
  }

  /** Records a single call that contacts these members, such as an export. */
  called(fanOut: FanOut): void {
    if (fanOut.members <= this.#limit) return;
    this.#calls.set(fanOut.feature, { fanOut, at: this.#clock.now() });
    this.#report(fanOut);
  }

  /** Records a single call that contacts all members. */
  calledAll(feature: FanOut["feature"]): void {
    if (this.#isClusterLarge) this.called({ feature, members: this.#allMembers });
  }

  /**
   * Returns one condition for each feature that exceeds the limit. A recent call is reported only
   * as a note, because its load has ended.
   */
  conditions(): Omit<ReportedCondition, "member">[] {
    const now = this.#clock.now();
    const recent = [...this.#calls.values()].filter(({ at }) => now - at <= RECENT_MS);
    const conditionOf = (fanOut: FanOut, isNote: boolean): Omit<ReportedCondition, "member"> => {
      const { problem } = describeOversize(fanOut, this.#limit);
      return { kind: "size", name: fanOut.feature, detail: problem, isNote };
    };
    return [
      ...this.#oversized().map((fanOut) => conditionOf(fanOut, false)),
      ...recent.map(({ fanOut }) => conditionOf(fanOut, true)),
    ];
  }

  start(): void {}

  /** Never consumes an event, because the application needs the membership events too. */
  deliver(event: NodeEvent): boolean {
    if (event.type === "join") this.#scheduleCheck();
    return false;
  }

  close(): void {
    this.#cancelCheck?.();
  }

  /**
   * The count includes members that died recently, so the checks continue as long as any feature
   * can exceed the limit.
   */
  get #isClusterLarge(): boolean {
    return (this.#host.running?.membership.memberCount ?? 0) > this.#limit;
  }

  /**
   * The number of live members, including this node. Serf and memberlist nodes are excluded,
   * because no feature contacts them.
   */
  get #allMembers(): number {
    return this.#host.need().channels.capableMembers + 1;
  }

  #scheduleCheck(): void {
    if (this.#cancelCheck !== undefined || !this.#isClusterLarge) return;
    this.#cancelCheck = this.#clock.wake(later(this.#clock.now(), CHECK_MS), () => {
      this.#cancelCheck = undefined;
      this.#scheduleCheck();
      for (const fanOut of this.#oversized()) this.#report(fanOut);
    });
  }

  /** For each feature, the first channel, map or ring that exceeds the limit. */
  #oversized(): FanOut[] {
    if (!this.#isClusterLarge) return [];
    const { directory, agreement } = this.#host.need();
    const names = this.#open.channels();
    // A node offers its channels to all members, including those that never open them.
    const offered = names.length === 0 ? 0 : this.#allMembers;
    const features: FanOut[][] = [
      names.includes(PRESENCE_CHANNEL) ? [{ feature: "presence", members: offered }] : [],
      names
        .filter((name) => name !== PRESENCE_CHANNEL)
        .map((name) => ({ feature: "channel", name, members: offered })),
      this.#open.durableMaps().map((name) => {
        const members = directory.membersWith("durable", name).length + 1;
        return { feature: "durableMap", name, members };
      }),
      this.#open.rings().map((name) => {
        const view = agreement.ring(name)?.replicated?.members ?? [];
        return { feature: "ring", name, members: view.filter(({ isVoter }) => isVoter).length };
      }),
    ];
    return features.flatMap((all) => all.find(({ members }) => members > this.#limit) ?? []);
  }

  #report(fanOut: FanOut): void {
    if (this.#reported.has(fanOut.feature)) return;
    this.#reported.add(fanOut.feature);
    const { problem, cure } = describeOversize(fanOut, this.#limit);
    this.#host.trouble(new HearsayError("ERR_TOO_MANY_MEMBERS", `${problem}. ${cure}`));
  }
}
