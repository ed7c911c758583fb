/**
 * One process of the model: the production machine, with a clock and random numbers that depend only on its state.
 * @module
 */
import type { AgreementCommand, AgreementEvent, RingState } from "../../protocol/index.ts";
import type { AgreementMessage } from "../../protocol/wire.ts";
import type { Instant, PeerId, Peers, Rng, SessionEffects } from "../../../../core/kernel/index.ts";
import type { SessionEnd, TenantInput } from "../../../../core/kernel/index.ts";
import type * as Production from "./machine.ts";

export type Machine = typeof Production;
type Protocol = Production.AgreementProtocol;
type Input = TenantInput<AgreementMessage, AgreementCommand>;

export const NAMES = ["a", "b", "c", "d", "e"];
export const PROBE_INTERVAL_MS = 1000;

/** What a node gets from the model. */
export type NodeInput = Input | { type: "sessionDown"; peer: PeerId; reason: SessionEnd };

/** What it gives back. */
export interface NodeOutputs {
  readonly ringName: string;
  addressOf(node: number): string;
  post(from: number, to: number, message: AgreementMessage): void;
  notify(from: number, event: AgreementEvent): void;
}

const PEERS = { has: () => true, understands: () => true, nameOf: (peer: PeerId) => NAMES[peer] };

/** Random ids made canonical: the same process in the same state draws the same one on each path. */
export class Ids {
  readonly #drawn = new Map<string, number>();
  readonly #bases = [0];

  draw(circumstances: string, base: number): number {
    const key = `${circumstances} ${base}`;
    if (!this.#drawn.has(key)) this.#drawn.set(key, this.#bases.push(base) - 1);
    return this.#drawn.get(key) as number;
  }

  /** The replicated state that its leader had when it drew the id of this one. */
  baseOf(id: number): number {
    return this.#bases[id] ?? 0;
  }

  descends(id: number, ancestor: number): boolean {
    return id > ancestor ? this.descends(this.baseOf(id), ancestor) : id === ancestor;
  }
}

export class ModelNode {
  readonly name: string;
  readonly ringName: string;
  readonly protocol: Protocol;
  /** How often the ring was opened under this name. */
  openings = 0;
  readonly #rate: number;
  readonly #rng: Rng;
  readonly #effects: SessionEffects<AgreementMessage>;
  #draws = 0;

  /** @param rate of its clock */
  constructor(index: number, rate: number, machine: Machine, ids: Ids, outputs: NodeOutputs) {
    const name = NAMES[index] as string;
    this.name = name;
    this.ringName = outputs.ringName;
    this.#rate = rate;
    const addressOf = (peer: PeerId): string => outputs.addressOf(peer);
    const peers = { ...PEERS, addressOf } as unknown as Peers;
    const parts = { name, peers, probeIntervalMs: PROBE_INTERVAL_MS };
    this.protocol = new machine.AgreementProtocol(parts);
    const below = (bound: number): number => {
      // `drawId` asks for these two. All else is the jitter of waits.
      if (bound === 0x1_0000) return 0;
      if (bound !== 0xffff_ffff) return index % bound;
      const { voterId, term, replicated } = this.ring ?? {};
      const circumstances = `${name} ${this.openings} ${voterId} ${term} ${this.#draws++}`;
      return ids.draw(circumstances, replicated?.position.id ?? 0) - 1;
    };
    this.#rng = { below } as Rng;
    this.#effects = {
      post: (peer: PeerId, message: AgreementMessage) => outputs.post(index, peer, message),
      notify: (event: AgreementEvent) => outputs.notify(index, event),
      expect: () => {},
      signal: () => {},
    } as unknown as SessionEffects<AgreementMessage>;
  }

  get ring(): Readonly<RingState> | undefined {
    return this.protocol.ring(this.ringName);
  }

  /** The first whole ms of the model at which its timer is due. */
  get dueAt(): number {
    return this.timeOf(this.protocol.deadline);
  }

  /** The first whole ms of the model at which its clock has reached this instant. */
  timeOf(deadline: Instant): number {
    const at = Math.ceil(deadline / this.#rate);
    return at * this.#rate < deadline ? at + 1 : at;
  }

  clockAt(time: number): Instant {
    return (time * this.#rate) as Instant;
  }

  mayAct(time: number): boolean {
    return this.protocol.mayAct(this.ringName, this.clockAt(time));
  }

  hasReadLease(time: number): boolean {
    return this.ring !== undefined && this.protocol.hasReadLease(this.ring, this.clockAt(time));
  }

  handle(input: NodeInput, time: number): void {
    const now = this.clockAt(time);
    this.#draws = 0;
    if (input.type !== "sessionDown") this.protocol.handle(input, now, this.#rng, this.#effects);
    else this.protocol.handleSession({ ...input, unsent: [] }, now, this.#rng, this.#effects);
  }
}
