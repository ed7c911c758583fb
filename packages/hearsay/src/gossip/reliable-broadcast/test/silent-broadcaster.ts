/** An inner protocol that delivers as Plumtree does, but emits the event `spread` instead of sending. */
import { NEVER, registeredChannel } from "../../../core/kernel/index.ts";
import type {
  Instant,
  Message,
  Rng,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../core/kernel/index.ts";
import type { Broadcaster } from "../../broadcast/broadcaster.ts";
import { delivered } from "../../broadcast/publication.ts";
import type { FetchedPublication, PublishCommand } from "../../broadcast/publication.ts";
import { Publisher } from "../../broadcast/publisher.ts";
import type { Sequencer } from "../../broadcast/publisher.ts";

export class SilentBroadcaster implements Broadcaster {
  readonly name = "inner";
  readonly wire: TenantWire = { channel: registeredChannel("plumtree"), messages: [] };
  readonly publisher: Publisher = new Publisher({ name: "self", epoch: 1, maxOrigins: 1 });
  deadline: Instant = NEVER;
  #task: ((effects: TenantEffects) => void) | undefined;

  delegate(sequencer: Sequencer): void {
    this.publisher.delegate(sequencer);
  }

  /** Sets the protocol's timer. */
  at(time: number, task: (effects: TenantEffects) => void): void {
    this.deadline = time as Instant;
    this.#task = task;
  }

  handle(
    input: TenantInput<Message, PublishCommand>,
    now: Instant,
    _: Rng,
    effects: TenantEffects,
  ): void {
    if (input.type === "command") {
      this.acceptFetched(this.publisher.publish(input.command, now), 0, now, effects);
    } else if (input.type === "message") {
      this.#deliver(input.message as Message & FetchedPublication, 1, now, effects);
    } else if (input.type === "timeout" && now >= this.deadline) {
      this.deadline = NEVER;
      this.#task?.(effects);
    }
  }

  acceptFetched(
    message: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects,
  ): boolean {
    if (this.#deliver(message, hops, now, effects)) {
      effects.notify({ ...delivered(message, hops), type: "spread" });
    }
    return this.publisher.hasSeen(message);
  }

  #deliver(
    message: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects,
  ): boolean {
    const sighting = this.publisher.see(message, now);
    if (sighting === "new") effects.notify(delivered(message, hops));
    else effects.drop(sighting);
    return sighting === "new";
  }
}
