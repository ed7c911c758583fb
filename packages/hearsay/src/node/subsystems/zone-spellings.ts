/**
 * Reports members whose zone is a different spelling of this node's zone. The node cannot treat the
 * two spellings as one zone, because a relay forwards a message only to members with exactly
 * its own spelling.
 * @module
 */
import { HearsayError, LazySet } from "../../core/kernel/index.ts";
import type { NodeEvent } from "../../core/kernel/index.ts";
import { normalizeZone } from "../../gossip/hyparview/index.ts";
import type { MemberEvent } from "../../gossip/swim/index.ts";
import type { Subsystem } from "../../runtime/subsystem/subsystem.ts";
import { zonesOf } from "../machine/zones.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

/**
 * The number of different spellings of its own zone that a node reports, each of them once. Further
 * spellings are not reported.
 */
const MAX_SPELLINGS = 16;

export class ZoneSpellings implements Subsystem {
  readonly #host: NodeSubsystemHost;
  readonly #zoneTag: string | false | undefined;
  readonly #reported = new LazySet<string>();
  #zoneOf: ((member: string) => string) | undefined;

  constructor(host: NodeSubsystemHost, zoneTag: string | false | undefined) {
    this.#host = host;
    this.#zoneTag = zoneTag;
  }

  start(): void {}

  /** Never consumes an event, because the application needs the membership events too. */
  deliver(event: NodeEvent): boolean {
    if (event.type === "join" || event.type === "update") {
      this.#check((event as MemberEvent).member.name);
    }
    return false;
  }

  close(): void {}

  #check(member: string): void {
    const { running } = this.#host;
    if (running === undefined) return;
    const zoneOf = (this.#zoneOf ??= zonesOf(running.membership, this.#zoneTag));
    const own = zoneOf(running.machine.name);
    if (own === "") return;
    const zone = zoneOf(member);
    if (zone === own || normalizeZone(zone) !== normalizeZone(own)) return;
    if (this.#reported.has(zone) || this.#reported.size >= MAX_SPELLINGS) return;
    this.#reported.add(zone);
    const message = `member ${JSON.stringify(member)} has the zone ${JSON.stringify(zone)}, and this node has ${JSON.stringify(own)}. These count as different zones: use the same letter case and white space in the tags of both`;
    this.#host.warn(new HearsayError("ERR_OPTION", message, { option: "tags" }));
  }
}
