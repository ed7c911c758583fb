/**
 * A moleculer transporter that carries packets between brokers and reports which brokers are
 * reachable.
 *
 *     broker a ── packet for b ──▶ channel ──▶ broker b
 *              ── packet for all ─▶ channel ──▶ every broker with the same namespace
 *     an instance is up   ──▶ the brokers exchange their service lists
 *     an instance is down ──▶ its services are removed, and pending calls fail
 *
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode, ReliableChannel } from "hearsay";
import type { ServiceBroker, Transit } from "moleculer";
import { detachedImmediate } from "../node/calls.ts";
import { expectFrameworkDrain, expectFrameworkExit } from "../node/framework-exit.ts";
import { endWithNode, programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { reportLoss, unsentReporter } from "../node/troubles.ts";
import { BaseTransporter } from "./base-transporter.ts";
import { BrokerNames } from "./broker-names.ts";
import { PendingAcks } from "./pending-acks.ts";
import { StreamPacer, StreamReaders } from "./streams.ts";
import type { StreamName } from "./streams.ts";

/** The size of the topic's length prefix, which has 16 bits. */
const LENGTH_BYTES = 2;
/** The topic on which a broker announces its `nodeID`, if that is not the name of its node. */
const HANDSHAKE = "";
/** The topics on which a broker requests and receives an acknowledgement of its last packet. */
const ACK_REQUEST = "?";
const ACK = "!";

/** The metadata that moleculer passes with a packet. */
interface SentPacket {
  readonly packet?: {
    readonly type?: string;
    readonly target?: string | null;
    readonly payload?: { readonly id?: string; readonly seq?: number; readonly success?: boolean };
  };
}

/** The parts of a broker that track the other brokers. moleculer's types do not declare them. */
interface Registry {
  readonly discoverer: {
    readonly opts: { disableHeartbeatChecks: boolean };
    sendLocalNodeInfo(nodeID: string): Promise<void>;
  };
  readonly nodes: { disconnected(nodeID: string, isUnexpected: boolean): void };
}

interface AckRequest {
  readonly ticket: number;
  readonly stream?: StreamName;
}

/** The state that `connect` creates. */
interface Connection {
  readonly node: HearsayNode;
  readonly channel: ReliableChannel<Uint8Array>;
  readonly unsent: (error: unknown) => void;
  readonly close: () => Promise<void>;
}

/** The transporter of one broker. Created by `createTransporter`. */
export class HearsayTransporter extends BaseTransporter {
  // These fields exist in the base class, but its types do not declare them.
  declare readonly broker: ServiceBroker;
  declare readonly transit: Transit;
  declare readonly nodeID: string;
  declare readonly prefix: string;
  declare connected: boolean;
  readonly #makeNode: (name: string) => NodeOrOptions;
  readonly #key: string;
  readonly #topics = new Set<string>();
  readonly #names = new BrokerNames();
  readonly #acks = new PendingAcks();
  readonly #pacer = new StreamPacer();
  readonly #readers = new StreamReaders();
  /**
   * For each member, the result of passing its last packet to moleculer. Middleware, such as
   * compression, processes a packet asynchronously.
   */
  readonly #receiving = new Map<string, unknown>();
  #connection: Connection | undefined;

  /** `makeNode` is called with the broker's `nodeID`. */
  constructor(makeNode: (name: string) => NodeOrOptions, key: string) {
    super();
    this.#makeNode = makeNode;
    this.#key = key;
  }

  override init(
    transit: Transit,
    messageHandler: (cmd: string, msg: string) => void,
    afterConnect: (wasReconnect: boolean) => void,
  ): void {
    super.init(transit, messageHandler, afterConnect);
    if (this.broker.options.skipProcessEventRegistration === false) {
      // A stopped broker has removed its signal handler.
      this.broker.localBus.once("$broker.stopped", expectFrameworkDrain(this));
    } else expectFrameworkExit();
    // Heartbeats are still sent, because they carry the load of each broker. Their timeout check is
    // disabled, because the cluster detects a dead broker sooner.
    this.#registry.discoverer.opts.disableHeartbeatChecks = true;
  }

  /** moleculer retries after 5 seconds if this method rejects. */
  override async connect(): Promise<void> {
    const program = programNode(this.#makeNode(this.nodeID));
    await program.started;
    const name = `moleculer ${this.#key}`;
    const unsent = unsentReporter(program, name);
    const sendHandshake = (member: string): void => {
      if (program.node.name === this.nodeID) return;
      const message = framed(HANDSHAKE, Buffer.from(this.nodeID));
      this.#connection?.channel.send(member, message).catch(unsent);
    };
    const channel: ReliableChannel<Uint8Array> = program.node.channel(name, {
      up: (member) => {
        sendHandshake(member);
        this.#exchangeServices(member);
      },
      down: (member, lost) => {
        reportLoss(program, channel, member, lost);
        this.#lose(member, true);
      },
      message: (bytes, member) => this.#receive(bytes, member),
    });
    let isEnded = false;
    const close = endWithNode(program, name, async () => {
      // A broker may outlive its node, and must not keep waiting for responses from other brokers.
      const others = channel.members();
      const wasConnected = this.connected;
      this.connected = false;
      isEnded = true;
      await channel.close();
      this.#acks.loseAll();
      if (wasConnected) for (const member of others) this.#lose(member, false);
    });
    this.#connection = { node: program.node, channel, close, unsent };
    for (const member of channel.members()) sendHandshake(member);
    // moleculer drops an event for which it knows no service, so a broker must not start before it
    // knows the others.
    await channel.ready().catch(() => {});
    if (isEnded)
      throw new HearsayError("ERR_STATE", `node ${this.nodeID} closed while its broker connected`);
    await this.onConnected();
  }

  override async disconnect(): Promise<void> {
    this.connected = false;
    await this.#connection?.close();
  }

  /**
   * Disconnects from the other brokers, as `broker.stop()` does. Also closes the node if the
   * adapter created it.
   */
  async close(): Promise<void> {
    await this.#connection?.close();
  }

  override async subscribe(cmd: string, nodeID?: string): Promise<void> {
    this.#topics.add(this.getTopicName(cmd, nodeID));
  }

  /** moleculer's own balancer distributes work among brokers. */
  override async subscribeBalancedRequest(): Promise<void> {}

  override async subscribeBalancedEvent(): Promise<void> {}

  /**
   * Sends a packet. A packet for a single broker waits for buffer space, and a stream chunk also
   * waits for its reader. If the promise rejects, moleculer logs the error.
   */
  override async send(topic: string, data: Buffer, { packet }: SentPacket): Promise<void> {
    const { type, target, payload } = packet ?? {};
    const message = framed(topic, data);
    // moleculer sends only after `connect`.
    const { node, channel, unsent } = this.#connection as Connection;
    if (target === undefined || target === null) {
      // Broadcast packets describe the broker, and are sent again when a member comes up. They must
      // not make the broker's start or stop wait for the cluster.
      const members = channel.members();
      if (members.length > 0) channel.publish(message).catch(unsent);
      // Wait for the responses here, because moleculer waits only half a second and then starts
      // without them.
      if (type === "DISCOVER")
        await Promise.allSettled(members.map((one) => this.#requestAck(one)));
      return;
    }
    const { id = "", seq = 0, success } = payload ?? {};
    if (type === "RES" && success === false) this.#readers.fail(this.transit, id);
    if (target === this.nodeID)
      return detachedImmediate(node, () => this.#receive(message, target));
    const member = this.#names.memberOf(target);
    if (!(seq > 0 && (type === "REQ" || type === "RES"))) return channel.send(member, message);
    const stream: StreamName = { type, id };
    return this.#pacer.add(member, stream, seq, message.length, {
      send: () => channel.send(member, message),
      ask: () => this.#requestAck(member, stream),
    });
  }

  /**
   * Resolves when the member's broker has processed the last packet and, if `stream` is given, the
   * stream's reader is ready for more data.
   */
  #requestAck(member: string, stream?: StreamName): Promise<void> {
    return this.#acks.await(member, (ticket) => {
      const request = framed(ACK_REQUEST, Buffer.from(JSON.stringify({ ticket, stream })));
      return (this.#connection as Connection).channel.send(member, request);
    });
  }

  async #acknowledge(
    member: string,
    ticket: number,
    stream: StreamName | undefined,
  ): Promise<void> {
    const { channel, unsent } = this.#connection as Connection;
    try {
      await this.#receiving.get(member);
      if (stream !== undefined) await this.#readers.ready(this.transit, stream);
    } finally {
      const ack = framed(ACK, Buffer.from(String(ticket)));
      if (channel.members().includes(member)) channel.send(member, ack).catch(unsent);
    }
  }

  #exchangeServices(nodeID: string): void {
    if (!this.connected) return;
    void this.transit.discoverNode(nodeID);
    // The other broker's discovery request may have been sent while it was unreachable, because a
    // restarted broker has the same name as its predecessor.
    void this.#registry.discoverer.sendLocalNodeInfo(nodeID);
  }

  #lose(member: string, isUnexpected: boolean): void {
    this.#acks.lose(member);
    this.#receiving.delete(member);
    const nodeID = this.#names.forget(member);
    if (nodeID !== undefined) this.#registry.nodes.disconnected(nodeID, isUnexpected);
  }

  /**
   * Passes a message to moleculer if this broker subscribes to its topic. Brokers in other
   * namespaces use different topics.
   */
  #receive(message: Uint8Array, member: string): void {
    const [topic, data] = unframed(message);
    if (topic === HANDSHAKE) {
      this.#names.learn(member, data.toString());
      return this.#exchangeServices(data.toString());
    }
    if (topic === ACK) return this.#acks.take(member, Number(data.toString()));
    if (topic === ACK_REQUEST) {
      const { ticket, stream } = JSON.parse(data.toString()) as AckRequest;
      return void this.#acknowledge(member, ticket, stream);
    }
    this.#receiving.delete(member);
    if (!this.#topics.has(topic)) return;
    const [cmd = ""] = topic.slice(this.prefix.length + 1).split(".", 1);
    this.#receiving.set(member, this.receive(cmd, data));
  }

  get #registry(): Registry {
    return this.broker.registry as unknown as Registry;
  }
}

/** Frames a packet as `[topic length, u16][topic][data]`. */
function framed(topic: string, data: Uint8Array): Uint8Array {
  const name = Buffer.from(topic);
  const message = Buffer.alloc(LENGTH_BYTES + name.length + data.length);
  message.writeUInt16BE(name.length);
  message.set(name, LENGTH_BYTES);
  message.set(data, LENGTH_BYTES + name.length);
  return message;
}

function unframed(message: Uint8Array): [topic: string, data: Buffer] {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.byteLength);
  const end = LENGTH_BYTES + bytes.readUInt16BE();
  return [bytes.toString("utf8", LENGTH_BYTES, end), bytes.subarray(end)];
}
