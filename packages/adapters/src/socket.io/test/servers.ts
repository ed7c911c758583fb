/** Real socket.io servers on virtual nodes, with clients that need no network. */
import type { HearsayNode } from "hearsay";
import { Server } from "socket.io";
import type { Namespace } from "socket.io";
import { createAdapter } from "../../entry/socket.io.ts";

/** What an adapter needs of a socket, and the arguments of the events that it has got. */
export interface Client {
  readonly id: string;
  readonly got: unknown[];
  join(rooms: string | string[]): void;
  leave(room: string): void;
  disconnect(): void;
}

let count = 0;

export function serverOn(node: HearsayNode): Server {
  return new Server({ adapter: createAdapter(node) });
}

/** It acknowledges each event that asks for it with its id. */
export function connect(where: Server | Namespace, ...rooms: string[]): Client {
  const namespace = where instanceof Server ? where.of("/") : where;
  const { adapter } = namespace;
  const id = `Socket${String(++count).padStart(14, "0")}`;
  const acks = new Map<number, (value: unknown) => void>();
  const socket = {
    id,
    acks,
    got: [] as unknown[],
    server: namespace.server,
    handshake: {},
    data: {},
    rooms: new Set<string>(),
    client: { writeToEngine() {} },
    notifyOutgoingListeners(packet: { data: unknown[]; id?: number }) {
      socket.got.push(packet.data[1]);
      const ack = acks.get(packet.id ?? -1);
      void Promise.resolve().then(() => ack?.(id));
    },
    join: (names: string | string[]) => void adapter.addAll(id, new Set([names].flat())),
    leave: (room: string) => void adapter.del(id, room),
    disconnect() {
      adapter.delAll(id);
      namespace.sockets.delete(id);
    },
  };
  namespace.sockets.set(id, socket as never);
  socket.join([id, ...rooms]);
  return socket;
}

/** Values that the channels of each node have received while `action` ran. */
export async function receivedDuring(
  nodes: readonly HearsayNode[],
  action: () => Promise<unknown>,
): Promise<number[]> {
  const counts = (): number[] => nodes.map((node) => node.stats().channels.received);
  const before = counts();
  await action();
  return counts().map((now, i) => now - (before[i] ?? 0));
}
