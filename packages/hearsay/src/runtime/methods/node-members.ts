/**
 * What an application does with members: joins them, reads and tests them, and describes its own node to them.
 *
 * `HearsayNode` documents each method.
 * @module
 */
import type { HeartbeatDetection } from "../../detection/index.ts";
import { refusalSentence } from "../../diagnosis/index.ts";
import type { NodeReport } from "../../diagnosis/index.ts";
import { HearsayError } from "../../kernel/index.ts";
import {
  explainInWords,
  MAX_OWN_ACK_PAYLOAD_BYTES,
  resolveMembershipConfig,
} from "../../membership/index.ts";
import type {
  Explanation,
  MembershipCommand,
  MembershipOptions,
  MemberView,
} from "../../membership/index.ts";
import type { Ports } from "../host/clock.ts";
import { examine, MAX_TRIED } from "./examination.ts";
import { paced, nextTurn } from "./pacing.ts";
import type { Lifecycle } from "../lifecycle/lifecycle.ts";
import { decodeMetadata, encodeMetadata, METADATA_TAG } from "../options/metadata.ts";
import type { MetadataCodec } from "../options/metadata.ts";
import { checkPayload, copyOf } from "./payload.ts";
import { checkTags } from "../options/resolve-options.ts";
import { describeFailure, resolveAll } from "../lifecycle/seeds.ts";
import type { JoinResult } from "../lifecycle/seeds.ts";

/** The answer to a ping. */
export interface PingResult {
  /** From our ping to its ack. */
  readonly rttMs: number;
  /** What the member's application has put on its acks; `undefined` for nothing. */
  readonly payload: Uint8Array | undefined;
}

export class NodeMembers<Metadata> {
  readonly #life: Lifecycle;
  readonly #ports: Pick<Ports, "clock" | "resolver">;
  readonly #metadataCodec: MetadataCodec<Metadata>;
  #examining: Promise<NodeReport> | undefined;

  constructor(
    life: Lifecycle,
    ports: Pick<Ports, "clock" | "resolver">,
    metadataCodec: MetadataCodec<Metadata>,
  ) {
    this.#life = life;
    this.#ports = ports;
    this.#metadataCodec = metadataCodec;
  }

  get local(): MemberView {
    return this.#life.need().membership.local;
  }

  /** By name; with `gone` also members that the member table has forgotten. */
  all(gone: boolean): MemberView[] {
    const membership = this.#life.running?.membership;
    if (membership === undefined) return [];
    const members = membership.members();
    if (!gone) return members;
    members.push(...membership.gone(this.#ports.clock.now()));
    return members.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async join(targets: readonly string[] | string): Promise<JoinResult> {
    this.#life.need();
    const texts = typeof targets === "string" ? [targets] : targets;
    const { addresses, unresolved } = await resolveAll(texts, this.#ports.resolver);
    const result = await this.#life.joinAddresses(addresses);
    const failed = [...unresolved, ...result.failed];
    if (result.contacted.length > 0) return { contacted: result.contacted, failed };
    const reasons = failed.map(describeFailure).join("; ");
    throw new HearsayError("ERR_JOIN", `no member answered (${reasons || "no address given"})`, {
      expected: "an address of a running member",
      received: texts,
    });
  }

  async forceLeave(name: string): Promise<void> {
    const groups = this.#life.subsystems.need("groups");
    try {
      await this.#life.request("membership", (id) => ({ type: "forceLeave", id, name }));
      void groups.dismiss(name);
    } catch (error) {
      // A ring can wait for a member that the failure detector has long forgotten.
      const isUnknown = error instanceof HearsayError && error.code === "ERR_UNKNOWN_MEMBER";
      if (isUnknown && (await groups.dismiss(name))) return;
      throw error;
    }
    if (this.#life.need().serf === undefined) return;
    const command = { type: "announceGone", name, prune: false } as const;
    await this.#life.request("serf", (id) => ({ ...command, id }));
  }

  explain(name: string): Explanation | undefined {
    return this.#life.need().membership.explain(name, this.#ports.clock.now());
  }

  explainInWords(name: string): string[] {
    const now = this.#ports.clock.now();
    const { membership, driver } = this.#life.need();
    const explanation = membership.explain(name, now);
    if (explanation === undefined) return [];
    const last = explanation.member ?? explanation.history.at(-1);
    const isLost = last?.state === "suspect" || last?.state === "dead";
    const refused = isLost ? refusalSentence(driver.troubles.refusals(now), last.address) : [];
    return [...explainInWords(explanation, now), ...refused];
  }

  ping(name: string): Promise<PingResult> {
    return this.#life.request<PingResult>("membership", (id) => ({ type: "ping", id, name }));
  }

  async seenBy(name: string, options: MembershipOptions): Promise<string[]> {
    const { membership, driver } = this.#life.need();
    const member = membership.member(name);
    if (member === undefined) {
      throw new HearsayError("ERR_UNKNOWN_MEMBER", `no member is named ${JSON.stringify(name)}`);
    }
    if (name !== membership.local.name) {
      return driver.memberLists.read(member, resolveMembershipConfig(options));
    }
    return membership.aliveNames();
  }

  setAckPayload(payload: Uint8Array | undefined): void {
    const { driver } = this.#life.need();
    if (payload !== undefined) {
      checkPayload(payload, MAX_OWN_ACK_PAYLOAD_BYTES, "it rides on every answer to a ping");
    }
    const copy = payload && copyOf(payload);
    const command: MembershipCommand = { type: "setAckPayload", payload: copy };
    driver.command("membership", command);
  }

  async setTags(tags: Readonly<Record<string, string>>): Promise<void> {
    const kept = this.local.tags.get(METADATA_TAG);
    await this.#setAllTags({ ...tags, ...(kept !== undefined && { [METADATA_TAG]: kept }) });
  }

  async setMetadata(value: Metadata): Promise<void> {
    const text = encodeMetadata(this.#metadataCodec, value);
    await this.#setAllTags({ ...Object.fromEntries(this.local.tags), [METADATA_TAG]: text });
  }

  metadataOf(member: Pick<MemberView, "tags">): Metadata | undefined {
    return decodeMetadata(this.#metadataCodec, member.tags);
  }

  /** The second failure detector, of the option `detection`. */
  detection(): HeartbeatDetection {
    const { detection } = this.#life.need();
    if (detection !== undefined) return detection;
    throw new HearsayError(
      "ERR_STATE",
      "this node has no detector: give it the option `detection`",
    );
  }

  /** Callers share a running examination: many at once would take the streams that probes need. */
  examine(options: MembershipOptions): Promise<NodeReport> {
    this.#examining ??= this.#examine(options).finally(() => (this.#examining = undefined));
    return this.#examining;
  }

  async #examine(options: MembershipOptions): Promise<NodeReport> {
    const life = this.#life;
    const { clock } = this.#ports;
    const { membership, driver, machine, seeds, packetBytes } = life.need();
    const report = await examine({
      membership,
      driver,
      packetBytes,
      clock,
      readList: (member, streamTimeoutMs) => {
        return driver.memberLists.read(member, {
          ...resolveMembershipConfig(options),
          streamTimeoutMs,
        });
      },
      tryPath: (name, lessBytes) => {
        return life.request("membership", (id) => ({ type: "tryPath", id, name, lessBytes }));
      },
    });
    await nextTurn(clock);
    const isLarge = membership.memberCount > MAX_TRIED;
    const halts = await life.subsystems.need("halts").gather(MAX_TRIED, (names, ask) =>
      paced(names, clock, async (name) => {
        // A request to a Serf agent fails at once, so all of them would share one turn.
        if (isLarge) await nextTurn(clock);
        await ask(name);
      }),
    );
    const { maps } = life.subsystems;
    return {
      ...report,
      snapshots: maps?.snapshots?.troubles ?? [],
      brokenLinks: machine.brokenLinks(),
      halts,
      seeds: seeds.failed.slice(0, MAX_TRIED),
      clockOffMs: maps?.clockOffMs ?? 0,
    };
  }

  async #setAllTags(tags: Readonly<Record<string, string>>): Promise<void> {
    const checked = checkTags(tags);
    await this.#life.request("membership", (id) => ({ type: "setTags", id, tags: checked }));
  }
}
