/** One `Exits` named "self". The test plays the membership, the links and the peers. */
import { entryOf, Scripted } from "../../../../core/composition/test/scripted.ts";
import { NO_PEER } from "../../../../core/kernel/index.ts";
import type { NodeSignal, PeerId } from "../../../../core/kernel/index.ts";
import { Exits } from "../exits.ts";

export const STRANGER = entryOf("?").address;

/** The processes of one name bind the same socket. */
export function processOf(name: string, generation = 1): string {
  return `${generation}/${name}//`;
}

export class ScriptedExits extends Scripted<Exits> {
  readonly rows = new Map<
    string,
    { peer: PeerId; incarnation: number; state: string; reason?: { type: string } }
  >();
  readonly local: { peer: PeerId; incarnation: number; state: string };
  protected override carrier = "datagram" as const;

  constructor(hasDiscovery = true) {
    super();
    this.local = { peer: this.peer("self"), incarnation: 1, state: "alive" };
    const members = { local: this.local, member: (name: string) => this.rows.get(name) };
    this.machine = new Exits(this.peers, members, hasDiscovery);
  }

  /** The `processExited` signals. */
  get reports(): NodeSignal[] {
    return this.effectsOf("signal").map(({ signal }) => signal);
  }

  /** The times at which the host was asked for evidence. */
  get inquiries(): number[] {
    return this.effectsOf("notify").map(({ at }) => at);
  }

  /** The sorted names of the peers that an effect of this type went to. */
  targets(type: "send" | "sendLinked"): string[] {
    return this.peersOf(type).toSorted();
  }

  /** Releases the test's reference, and returns whether the machine still holds one. */
  retains(name: string): boolean {
    this.peers.release(this.peer(name));
    this.peers.sweep();
    return this.peers.has(this.peer(name));
  }

  named(): this {
    return this.command({ type: "name", process: processOf("self") });
  }

  setRow(name: string, state = "alive", incarnation = 1): this {
    this.rows.set(name, { peer: this.peer(name), incarnation, state });
    return this;
  }

  override up(name: string): this {
    return this.setRow(name).signal("peerUp", name);
  }

  suspect(name: string): this {
    return this.setRow(name, "suspect").signal("peerSuspected", name);
  }

  override linkUp(name: string, process = processOf(name), sent = this.machine.identity): this {
    const identities = { sent, received: { process, incarnation: 1 } };
    return this.input({ type: "linkUp", peer: this.peer(name), identities });
  }

  override linkDown(name: string): this {
    return super.linkDown(name, "closed");
  }

  confirm(process: string): this {
    return this.command({ type: "confirm", process });
  }

  miss(process: string): this {
    return this.input({
      type: "signal",
      signal: { type: "processMissing", peer: NO_PEER, process },
    });
  }
}
