/**
 * Stores this node's network coordinate, and the coordinates that other members send in their acks.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { NodeSignal, Peers, Rng } from "../../../core/kernel/index.ts";
import { decodeCoordinate, distance, encodeCoordinate } from "./coordinate.ts";
import type { Coordinate } from "./coordinate.ts";
import { Vivaldi } from "./vivaldi.ts";

/** An estimated round-trip time to a member. */
export interface Distance {
  readonly name: string;
  readonly rttMs: number;
}

export class NetworkMap {
  readonly #self: string;
  private readonly own = new Vivaldi();
  private readonly others = new Map<string, Coordinate>();

  constructor(self: string) {
    this.#self = self;
  }

  /** Returns this node's encoded coordinate, which is sent in acks. */
  payload(): Uint8Array {
    return encodeCoordinate(this.own.coordinate);
  }

  handleSignal(signal: NodeSignal, peers: Peers, rng: Rng): void {
    if (signal.type === "peerDown") {
      const name = peers.nameOf(signal.peer);
      this.others.delete(name);
      this.own.forget(name);
    }
    if (signal.type !== "probed") return;
    const { payload, rttMs, peer } = signal;
    const other = payload && decodeCoordinate(payload);
    const name = peers.nameOf(peer);
    // Forget the old coordinate: the member's application may have set its own ack payload.
    if (other === undefined) return void this.others.delete(name);
    this.others.set(name, other);
    this.own.update(name, other, rttMs / 1000, rng);
  }

  coordinateOf(name: string): Coordinate | undefined {
    return name === this.#self ? this.own.coordinate : this.others.get(name);
  }

  /** @throws HearsayError `ERR_UNKNOWN_MEMBER` */
  rttMs(from: string, to: string = this.#self): number {
    const [one, other] = [this.#need(from), this.#need(to)];
    return from === to ? 0 : 1000 * distance(one, other);
  }

  /** Returns the distances to all members that have a coordinate, nearest first. */
  distances(): Distance[] {
    const { coordinate } = this.own;
    const all = Array.from(this.others, ([name, other]) => {
      return { name, rttMs: 1000 * distance(coordinate, other) };
    });
    return all.sort((a, b) => a.rttMs - b.rttMs || (a.name < b.name ? -1 : 1));
  }

  #need(name: string): Coordinate {
    const coordinate = this.coordinateOf(name);
    if (coordinate !== undefined) return coordinate;
    const reasons = "it keeps none, sets its own ack payload, or has not been probed yet";
    throw new HearsayError("ERR_UNKNOWN_MEMBER", `no coordinate of ${name} is known: ${reasons}`);
  }
}
