/** Members that only answer pings, each on a loopback port of its own. Thousands cost less than a few real nodes. */
import { createSocket } from "node:dgram";
import type { Socket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo, Server } from "node:net";
import { decodeMulti, encode } from "@msgpack/msgpack";

/** memberlist's types of messages. */
const [PING, ACK, ALIVE, DEAD, COMPOUND, CHECKSUM] = [0, 2, 4, 5, 7, 12];
const ROLES = ["checkout", "payment-gateway", "search-indexer", "web"];

export class SyntheticMember {
  readonly name: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly #udp: Socket;
  readonly #tcp: Server;
  #isClosed = false;

  private constructor(index: number, udp: Socket, tcp: Server) {
    const role = ROLES[index % ROLES.length] as string;
    this.name = `${role}-7d9f8b6c5d-${index}`;
    this.tags = { role, az: `1${"abc"[index % 3]}` };
    this.#udp = udp;
    this.#tcp = tcp;
    udp.on("message", (bytes, { port, address }) => {
      const ack = ackOf(bytes);
      if (ack !== undefined) udp.send(ack, port, address);
    });
    tcp.on("connection", (socket) => {
      socket.on("error", () => {}).once("data", (bytes: Buffer) => socket.end(ackOf(bytes) ?? ""));
    });
  }

  static async start(index: number): Promise<SyntheticMember> {
    for (;;) {
      const [tcp, udp] = [createServer(), createSocket("udp4")];
      await once(tcp.listen(0, "127.0.0.1"), "listening");
      try {
        await once(udp.bind((tcp.address() as AddressInfo).port, "127.0.0.1"), "listening");
        return new SyntheticMember(index, udp, tcp);
      } catch (error) {
        tcp.close();
        udp.close();
        if ((error as { code?: string }).code !== "EADDRINUSE") throw error;
      }
    }
  }

  /** Tells the node at this loopback address that the member is alive. */
  announceTo(address: string): void {
    const Meta = Buffer.concat([Buffer.of(0xff), encode(this.tags)]);
    const [Addr, Vsn] = [Buffer.of(127, 0, 0, 1), Buffer.of(1, 5, 2, 2, 5, 4)];
    const Port = this.#udp.address().port;
    this.#send(address, ALIVE, { Incarnation: 1, Node: this.name, Addr, Port, Meta, Vsn });
  }

  /** Closes the member's ports, and lets `witness` tell the node that the member is dead. */
  crash(address: string, witness: SyntheticMember): void {
    this.close();
    witness.#send(address, DEAD, { Incarnation: 1, Node: this.name, From: witness.name });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#udp.close();
    this.#tcp.close();
  }

  #send(address: string, type: number, body: object): void {
    this.#udp.send(message(type, body), Number(address.split(":")[1]), "127.0.0.1");
  }
}

/** A ping is the first message of its packet, behind a checksum and the header of a compound message. */
function ackOf(bytes: Buffer): Buffer | undefined {
  if (bytes[0] === CHECKSUM) return ackOf(bytes.subarray(5));
  if (bytes[0] === COMPOUND) return ackOf(bytes.subarray(2 + 2 * bytes.readUInt8(1)));
  if (bytes[0] !== PING) return undefined;
  const { SeqNo } = decodeMulti(bytes.subarray(1)).next().value as { SeqNo: number };
  return message(ACK, { SeqNo, Payload: null });
}

function message(type: number, body: object): Buffer {
  return Buffer.concat([Buffer.of(type), encode(body)]);
}
