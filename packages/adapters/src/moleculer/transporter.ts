/**
 * A transporter of moleculer: carries packets between brokers, and reports which brokers are there.
 *
 *     broker a ── packet for b ──▶ channel ──▶ broker b
 *              ── packet for all ─▶ channel ──▶ every broker with the same namespace
 *     the channel finds an instance ──▶ exchange the services       it loses one ──▶ its services are gone, open calls fail
 *
 * @module
 */
import { HearsayError } from "hearsay";
import type { ReliableChannel } from "hearsay";
import { Transporters } from "moleculer";
import type { ServiceBroker, Transit } from "moleculer";
import { reportOldInstances } from "../node/instances-of-9fb040c.ts";
import { meetWithin } from "../node/meeting.ts";
import { endWithNode, programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { reportLoss, unsentReporter } from "../node/troubles.ts";
import { BrokerNames } from "./broker-names.ts";

/** How long a broker waits for others when it starts, ms. Those that come later are found, too. */
const MEET_MS = 3000;
const LENGTH_BYTES = 2;
/** The topic on which a broker says its `nodeID`, if that is not the name of its node. */
const INTRODUCTION = "";

/** What moleculer hands over beside the bytes. */
interface SentPacket {
  readonly packet?: { readonly target?: string | null };
}

/** The parts of a broker that know the other brokers. moleculer's types do not have them. */
interface Registry {
  readonly discoverer: {
    readonly opts: { disableHeartbeatChecks: boolean };
    sendLocalNodeInfo(nodeID: string): Promise<void>;
  };
  readonly nodes: { disconnected(nodeID: string, isUnexpected: boolean): void };
}

/** What `connect` makes. */
interface Connection {
  readonly channel: ReliableChannel<Uint8Array>;
  readonly unsent: (error: unknown) => void;
  readonly close: () => Promise<void>;
}

export class HearsayTransporter extends Transporters.Base {
  // What the base class has, and its types do not say.
  declare readonly broker: ServiceBroker;
  declare readonly transit: Transit;
  declare readonly nodeID: string;
  declare readonly prefix: string;
  declare connected: boolean;
  readonly #makeNode: (name: string) => NodeOrOptions;
  readonly #key: string;
  readonly #topics = new Set<string>();
  readonly #names = new BrokerNames();
  #connection: Connection | undefined;

  /** `makeNode` gets the broker's `nodeID`. */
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
    // Heartbeats go on, because they carry the load of each broker. But the cluster detects a dead
    // one sooner.
    this.#registry.discoverer.opts.disableHeartbeatChecks = true;
  }

  /** moleculer tries again after 5 seconds if this rejects. */
  override async connect(): Promise<void> {
    const program = programNode(this.#makeNode(this.nodeID));
    await program.started;
    const name = `moleculer ${this.#key}`;
    const unsent = unsentReporter(program, name);
    const introduce = (member: string): void => {
      if (program.node.name === this.nodeID) return;
      const message = framed(INTRODUCTION, Buffer.from(this.nodeID));
      this.#connection?.channel.send(member, message).catch(unsent);
    };
    const channel = program.node.channel<Uint8Array>(name, {
      up: (member) => {
        introduce(member);
        this.#greet(member);
      },
      down: (member, lost) => {
        this.#lose(member, true);
        reportLoss(program, name, member, lost);
      },
      message: (bytes, member) => this.#take(bytes, member),
    });
    const stopReporting = reportOldInstances(program, name);
    let isEnded = false;
    const close = endWithNode(program, name, async () => {
      // A broker may outlive its node, and must not wait for answers of the others then.
      const others = this.connected ? channel.members() : [];
      this.connected = false;
      isEnded = true;
      stopReporting();
      await channel.close();
      for (const member of others) this.#lose(member, false);
    });
    this.#connection = { channel, close, unsent };
    for (const member of channel.members()) introduce(member);
    await meetWithin(channel, MEET_MS, program.platform);
    if (isEnded)
      throw new HearsayError("ERR_STATE", `node ${this.nodeID} closed while its broker connected`);
    await this.onConnected();
  }

  override async disconnect(): Promise<void> {
    this.connected = false;
    await this.#connection?.close();
  }

  override async subscribe(cmd: string, nodeID?: string): Promise<void> {
    this.#topics.add(this.getTopicName(cmd, nodeID));
  }

  /** Queues that several brokers share are made by moleculer's own balancer. */
  override async subscribeBalancedRequest(): Promise<void> {}

  override async subscribeBalancedEvent(): Promise<void> {}

  /** A packet for one broker waits for room, so a stream goes at its receiver's pace. moleculer logs a rejection. */
  override async send(topic: string, data: Buffer, { packet }: SentPacket): Promise<void> {
    const target = packet?.target;
    const message = framed(topic, data);
    // moleculer sends only after `connect`.
    const { channel, unsent } = this.#connection as Connection;
    if (target === undefined || target === null) {
      // These packets describe the broker, and `up` repeats them. They must not make its start or end wait for the cluster.
      if (channel.members().length > 0) channel.publish(message).catch(unsent);
    } else if (target === this.nodeID) setImmediate(() => this.#take(message, target));
    else await channel.send(this.#names.memberOf(target), message);
  }

  #greet(nodeID: string): void {
    if (!this.connected) return;
    void this.transit.discoverNode(nodeID);
    // It may have asked while it could not be reached: a restarted broker has the name of the one before.
    void this.#registry.discoverer.sendLocalNodeInfo(nodeID);
  }

  #lose(member: string, isUnexpected: boolean): void {
    const nodeID = this.#names.forget(member);
    if (nodeID !== undefined) this.#registry.nodes.disconnected(nodeID, isUnexpected);
  }

  /** Takes a message if this broker listens to its topic. Brokers of another namespace have other topics. */
  #take(message: Uint8Array, member: string): void {
    const [topic, data] = unframed(message);
    if (topic === INTRODUCTION) {
      this.#names.learn(member, data.toString());
      return this.#greet(data.toString());
    }
    if (!this.#topics.has(topic)) return;
    const [cmd = ""] = topic.slice(this.prefix.length + 1).split(".", 1);
    void this.receive(cmd, data);
  }

  get #registry(): Registry {
    return this.broker.registry as unknown as Registry;
  }
}

/** `[length of the topic u16][topic][data]` */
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
