/**
 * Two transports with a stream between them, for the rules of streams.
 * @module
 */
import type { Address } from "../kernel/index.ts";
import type { StreamTransport } from "../runtime/index.ts";
import { StreamEar } from "./transport-scene.ts";
import type { Scene, Station } from "./transport-scene.ts";

export type StreamScene = Scene<StreamTransport>;
export type StreamStation = Station<StreamTransport>;

/** More than the buffers of a connection take at once. */
export const LARGE_BYTES: number = 8 << 20;

/** Two stations with a stream from `a` to `b`, opened and accepted. */
export async function connected(
  scene: StreamScene,
  onAccept: (far: StreamEar) => void = () => {},
): Promise<{ a: StreamStation; b: StreamStation; near: StreamEar; far: StreamEar }> {
  const a = await scene.station();
  const b = await scene.station();
  b.ear.onAccept = onAccept;
  const near = dial(a, b.address);
  await scene.until("opened and accepted", () => near.calls > 0 && b.ear.accepted.length > 0);
  return { a, b, near, far: b.ear.accepted[0] as StreamEar };
}

export function dial(from: StreamStation, to: Address): StreamEar {
  const ear = new StreamEar();
  ear.stream = from.transport.open(to, ear);
  return ear;
}

export function bindDeaf(transport: StreamTransport): Promise<Address> {
  return transport.bind({ accept: () => new StreamEar(), trouble() {}, ...DEAF });
}

/** What a transport of both kinds expects beside. */
const DEAF = { datagram() {} };
