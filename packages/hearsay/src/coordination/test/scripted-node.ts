/** The real groups and rings of the node `a`. The test plays the machines of agreement and membership. */
import type { HearsayError } from "../../core/kernel/index.ts";
import { encodeTags } from "../../gossip/swim/index.ts";
import { Calls } from "../../runtime/calls/calls.ts";
import { resolveRingOptions } from "../agreement/api/ring-options.ts";
import type { RingOptions } from "../agreement/api/ring-options.ts";
import { ReplicaStorage } from "../../cluster/maps/api/replica-storage.ts";
import { SteppedClock } from "../../node/test/stepped-clock.ts";
import type { Group } from "../agreement/api/group.ts";
import { Groups } from "../agreement/api/groups.ts";
import { Rings } from "../rings/api/rings.ts";
import type { VoteStore } from "./vote-store.ts";

type Fields = Record<string, unknown>;
type Sent = Fields & { type: string; ring: string; claim?: Fields & { id: number } };

export const MAJORITY = { policy: "majority" } as const;
export const DRAINING: Fields = { meta: encodeTags(new Map([["hs", "G"]])) };

/** A member of a ring's view. The runs of `a`, `b` and `c` are 1, 2 and 3. */
export function voter(name: string, changes: Fields = {}): Fields {
  return {
    name,
    run: "abc".indexOf(name) + 1,
    voterId: 99,
    isVoter: true,
    weight: 1,
    settledWeight: 1,
    ...changes,
  };
}

/** The state of a ring that has committed this view and these grants. */
export function agreed(members: Fields[], grants: Fields = {}): Fields {
  return {
    isCommitted: true,
    committed: members,
    replicated: { members, grants: new Map(Object.entries(grants)) },
  };
}

export class ScriptedRingNode {
  readonly clock: SteppedClock = new SteppedClock();
  readonly commands: Sent[] = [];
  readonly troubles: HearsayError[] = [];
  readonly readiness: Fields = { by: "joined", contacted: async () => {} };
  readonly cluster: Fields = { instances: {}, live: new Map(), participants: [], hintOf() {} };
  readonly tags: Map<string, string> = new Map();
  readonly groups: Groups;
  readonly rings: Rings;
  mayAct = true;
  hasReportedHalt = false;
  readonly #states = new Map<string, Fields>();
  readonly #members = new Map<string, Fields>();

  constructor({ store, database }: { store?: VoteStore; database?: object } = {}) {
    const { clock } = this;
    const running = this.#running();
    const host = {
      running,
      need: () => running,
      calls: new Calls(clock),
      request: async (_: string, command: (id: number) => Sent) => this.commands.push(command(0)),
      trouble: (error: HearsayError) => this.troubles.push(error),
      threw: (_: string, error: HearsayError) => this.troubles.push(error),
    };
    const storage = store && new ReplicaStorage(store as never, clock);
    this.groups = new Groups(host as never, clock, this.readiness as never, storage, 5000);
    this.rings = new Rings({
      self: "a",
      groups: this.groups,
      database,
      buffer: { maxEvents: 1024, maxBytes: 1 << 20 },
      rng: { below: () => 4 },
      membership: { suspicionMult: 4, probeIntervalMs: 1000 },
      requests: () => ({ handlers: new Set() }),
      halted: () => (this.hasReportedHalt = true),
    } as never);
    this.see("a", { tags: this.tags });
  }

  /** Opens the group of the ring `r`. */
  open(options: RingOptions = MAJORITY): Group {
    return this.groups.open("r", resolveRingOptions(options));
  }

  sent(type: string): Sent[] {
    return this.commands.filter((command) => command.type === type);
  }

  /** Delivers an event of the ring `r` and the latest claim, and lets promises settle. */
  emit(type: string, fields: Fields = {}): Promise<void> {
    const event = { type, ring: "r", id: this.sent("claim").at(-1)?.claim?.id, ...fields };
    if (type === "ringLeft") this.#states.delete(event.ring);
    this.groups.deliver(event);
    return this.clock.advance();
  }

  /** Changes the machine's state of the ring `r`. */
  change(changes: Fields = {}): Promise<void> {
    Object.assign(this.#states.get("r")!, changes);
    return this.emit("ringChanged");
  }

  /** Adds or replaces a member of the cluster. */
  see(name: string, changes: Fields = {}, type = "join"): void {
    const meta = encodeTags(new Map([["hs", "F"]]));
    const member = {
      name,
      address: name,
      state: "alive",
      tags: new Map(),
      channels: -1,
      meta,
      ...changes,
    };
    this.#members.set(name, member);
    this.rings.deliver({ type, member } as never);
  }

  #running(): object {
    return {
      seeds: {},
      // All other members have declared every ring.
      directory: {
        name: "directory",
        membersWith: () => [1],
        member: () => 1,
        isSettled: () => true,
      },
      machine: { deadline: Infinity },
      driver: {
        command: (to: string, command: Sent) => to === "directory" || this.#obey(command),
        post: (_: string, command: Sent) => this.#obey(command),
        troubles: { wokenAt() {} },
      },
      membership: {
        degraded: { names: new Set() },
        local: { name: "a", tags: this.tags },
        member: (name: string) => this.#members.get(name),
        members: () => [...this.#members.values()],
      },
      agreement: {
        cluster: this.cluster,
        keptTicks: { isEmpty: true },
        ring: (name: string) => this.#states.get(name),
        mayAct: () => this.mayAct,
        haltOf: () => ({ why: "minority", words: "no quorum", cure: "Wait", missing: [] }),
      },
    };
  }

  #obey(command: Sent): void {
    const { type, ring, rule, isDormant, isEligible, weight } = command;
    const wanted = { isEligible, weight };
    this.commands.push(command);
    if (type === "wish") Object.assign(this.#states.get(ring)!, { wanted });
    if (type === "open")
      this.#states.set(ring, {
        run: 1,
        rule,
        isDormant,
        wanted,
        role: {},
        disk: {},
        memory: {},
        wallOrigin: 1e9,
      });
  }
}
