/** One `Directory` named "self". The test plays the tenants, the membership and the peers. */
import { Scripted } from "../../../core/composition/test/scripted.ts";
import { NEVER } from "../../../core/kernel/index.ts";
import type { DirectoryInput, Instant } from "../../../core/kernel/index.ts";
import { Directory } from "../directory.ts";
import type { RowChanges, RowVersion } from "../wire.ts";

export const EPOCH = 10;
/** The first version of each peer's process. */
export const FIRST = 100;

/** Each step also runs the timers that are due. */
export class ScriptedDirectory extends Scripted<Directory> {
  readonly degraded = new Set<string>();
  readonly zones: Record<string, string>;

  constructor(members: Iterable<string>, zones: Record<string, string> = {}) {
    super();
    this.zones = zones;
    this.machine = new Directory({
      name: "self",
      epoch: EPOCH,
      peers: this.peers,
      zoneOf: (member) => zones[member] ?? "",
      degraded: { names: this.degraded },
    });
    this.line({}).up(...members);
  }

  /** The changes in the multicast of the latest step. */
  get changes(): RowChanges | undefined {
    return this.sent("changes")[0]?.changes;
  }

  get signals(): DirectoryInput[] {
    return this.effectsOf("signalDirectory").map(({ input }) => input);
  }

  /** Sets what the sessions report about all peers. */
  line({ silentSince = NEVER as number, arrivingSince = NEVER as number }): this {
    return this.provide({
      silentSince: () => silentSince as Instant,
      arrivingSince: () => arrivingSince as Instant,
    });
  }

  /** The other members that have a topic open. */
  subscribers(topic: string): string[] {
    return this.machine.membersWith("topic", topic).map((peer) => this.peers.nameOf(peer));
  }

  /** Receives a member's multicast. By default, it has the whole row and is no survey. */
  multicastOf(member: string, more: Partial<RowChanges> = {}, via = member): this {
    const row = { member, run: FIRST, version: FIRST + 1, base: FIRST, keys: [], closed: [] };
    return this.receive(via, { type: "changes", id: 7, reach: 0, changes: { ...row, ...more } });
  }

  ack(name: string, ...versions: RowVersion[]): this {
    const { id } = this.history.sent("changes").findLast(({ to }) => to === name)!;
    return this.receive(name, { type: "echo", id, versions });
  }

  wake(): this {
    return this.fromDirectory({ type: "wake" });
  }

  declare(name: string, isOpen = true): this {
    return this.fromDirectory({ type: "declare", kind: "topic", name, isOpen });
  }

  protected override finishStep(): void {
    this.run(0);
  }
}
