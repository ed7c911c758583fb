/**
 * A static membership: all nodes are members from the start, and no node ever detects a dead node.
 *
 * Use it to test tenants that need a membership. It reports each member once, and samples from all
 * members, including dead ones.
 * @module
 */
import { NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Instant,
  PeerId,
  PeerSampler,
  Rng,
  Tenant,
  TenantEffects,
  TenantInput,
} from "../../../hearsay/src/core/kernel/index.ts";

export class Roster implements Tenant, PeerSampler {
  readonly name: string = "roster";
  readonly wire: Tenant["wire"] = { messages: [] };
  readonly deadline: Instant = NEVER;
  readonly #others: readonly PeerId[];

  /** @param others all other nodes */
  constructor(others: readonly PeerId[]) {
    this.#others = others;
  }

  get size(): number {
    return this.#others.length;
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    const left = this.#others.filter((peer) => peer !== except);
    const chosen: PeerId[] = [];
    while (chosen.length < count && left.length > 0) {
      const at = rng.below(left.length);
      chosen.push(left[at] as PeerId);
      left[at] = left.at(-1) as PeerId;
      left.pop();
    }
    return chosen;
  }

  handle(input: TenantInput, _now: Instant, _rng: Rng, effects: TenantEffects): void {
    if (input.type !== "start") return;
    for (const peer of this.#others) effects.signal({ type: "peerUp", peer });
  }

  save(): null {
    return null;
  }

  restore(): void {}
}
