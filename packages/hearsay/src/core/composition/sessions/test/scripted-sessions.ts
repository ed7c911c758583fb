/**
 * One `Sessions` machine. The test plays its two tenants, its links and its peers, and reads what
 * the machine does as lines of text, such as `dial b` or `ping 0 to b via r1`.
 */
import { NEVER, parseAddress, parseChannels } from "../../../kernel/index.ts";
import type { InternalSignal, NodeEvent, PeerId } from "../../../kernel/index.ts";
import type { SessionInput, StreamFailure, Tenant } from "../../../kernel/index.ts";
import { HEADER_BYTES } from "../../frames.ts";
import type { Inbox } from "../../inbox.ts";
import type { Links } from "../../links.ts";
import type { NodeCall } from "../../node-call.ts";
import { PeerTable } from "../../peer-table.ts";
import { Script } from "../../test/script.ts";
import { Sessions } from "../sessions.ts";
import * as wire from "../wire.ts";
import type { Header, Piece } from "../wire.ts";

/** The id of the peers' ends of all sessions, unless a test gives another. */
export const PEER_ID = 77;
export const FULL_BYTES = 1000;

const KINDS = ["", "ping", "pong", "data", "rest", "reset"] as const;
const RELAY_KINDS = ["", "forward", "forwarded", "unreachable", "dropped"] as const;

interface Frame extends Partial<Header> {
  readonly via?: string;
  readonly pieces?: readonly Piece[];
}

interface Options {
  /** The limit of links that are dialed for sessions. */
  readonly maxDialed?: number;
  readonly maxLinks?: number;
  readonly maxFrameBytes?: number;
  readonly usesSessions?: boolean;
}

class ScriptedLink {
  isUp = false;
  isDialed = true;
  /** Another tenant holds the link too. */
  isShared = false;
  isAwaited = false;
  isHeard = true;
  heardAt = 0;
  frameSince = NEVER;
  backlogBytes = 0;
}

class CountingPeers extends PeerTable {
  references = 0;

  override retain(peer: PeerId): void {
    this.references++;
    super.retain(peer);
  }

  override release(peer: PeerId): void {
    this.references--;
    super.release(peer);
  }
}

export function piece(text: string, isLast = true, flow = 1): Piece {
  return { flow, bytes: new TextEncoder().encode(text), isLast };
}

function textOf(bytes: Uint8Array): string {
  return bytes.length > 20 ? `${bytes.length} bytes` : new TextDecoder().decode(bytes);
}

export class ScriptedSessions extends Script<Sessions> {
  readonly peers = new CountingPeers();
  readonly frames: (Header & { isPaced: boolean; isAnswer: boolean })[] = [];
  /** The tenant of each posted message, as reported to the node. */
  readonly posters: number[] = [];
  /** What a tenant does while it handles `sessionDown`. */
  onSessionDown: (() => void) | undefined;
  roundTripMs = 0;
  /** Whether random draws give their highest result. Otherwise they give their lowest. */
  drawsHigh = false;
  /** Whether written bytes stay in the link's backlog until `drain`. */
  hasSlowLinks = false;
  readonly #links = new Map<PeerId, ScriptedLink>();
  readonly #ids = new Map<string, PeerId>();
  #sessionIds = 0;

  constructor(options: Options = {}) {
    super();
    const { maxDialed, maxLinks = 10_000, maxFrameBytes = 1 << 20, usesSessions = true } = options;
    const uses = [{ fullBytes: FULL_BYTES }, { fullBytes: 1 << 26, maxLinks: maxDialed }];
    const tenants = uses.map((sessions) => ({ wire: usesSessions ? { sessions } : {} }));
    const inbox = {
      posted: (peer: PeerId, bytes: Uint8Array) => {
        this.note(`received ${textOf(bytes)} from ${this.peers.nameOf(peer)}`);
        return { fullBytes: 1, acksLate: textOf(bytes) === "late" };
      },
    };
    const call = {
      rng: { below: (n: number) => (n > 1e9 ? this.#sessionIds++ : this.drawsHigh ? n - 1 : 0) },
      host: { notify: (event: NodeEvent) => this.note(Object.values(event).join(" ")) },
      drop: (reason: string) => this.note(`drop ${reason}`),
      batch: (work: () => void) => work(),
      posted: (tenant: number) => void this.posters.push(tenant),
      deliverSession: (tenant: number, { type, peer, ...more }: SessionInput) => {
        const words = [type, this.peers.nameOf(peer), ...Object.values(more).flat()];
        this.note(`${words.join(" ")}${tenant === 0 ? "" : " for 1"}`);
        if (type === "sessionDown") this.onSessionDown?.();
      },
    };
    this.machine = new Sessions(
      tenants as unknown as Tenant[],
      this.peers,
      this.#scriptedLinks(maxLinks),
      inbox as unknown as Inbox,
      Object.defineProperty(call, "now", { get: () => this.now }) as unknown as NodeCall,
      maxFrameBytes,
      this,
    );
  }

  id(name: string): PeerId {
    let peer = this.#ids.get(name);
    if (peer !== undefined) return peer;
    peer = this.peers.intern(name, parseAddress(`10.0.0.1:${1 + this.#ids.size}`));
    this.peers.references--;
    this.peers.setChannels(peer, parseChannels("j"));
    this.#ids.set(name, peer);
    return peer;
  }

  link(name: string): ScriptedLink {
    return this.#links.get(this.id(name))!;
  }

  /** The id of this node's end of the session with a peer, or 0 without a session. */
  sessionId(name = "b"): number {
    const ping = this.machine.opening(this.id(name));
    return ping === undefined ? 0 : wire.readHeader(ping).from;
  }

  /** Calls the machine as one input of the node. */
  call(work: (machine: Sessions) => void): this {
    return this.step(() => {
      work(this.machine);
      this.machine.settle(false);
    });
  }

  timeout(): this {
    return this.call((machine) => machine.timeout());
  }

  signal(type: InternalSignal["type"], name: string, more = {}): this {
    const signal = { type, peer: this.id(name), ...more } as InternalSignal;
    return this.call((machine) => machine.handleSignal(signal));
  }

  members(...names: string[]): this {
    for (const name of names) this.signal("peerUp", name);
    return this;
  }

  /** A number stands for a message of that many bytes. */
  post(message: string | number, { to = "b", tenant = 0, ticket = 0, delayMs = 0 } = {}): this {
    const bytes = typeof message === "number" ? new Uint8Array(message) : piece(message).bytes;
    return this.call((machine) => machine.post(tenant, this.id(to), bytes, 1, ticket, delayMs));
  }

  expect(name = "b", isExpected = true): this {
    return this.call((machine) => machine.expect(0, this.id(name), isExpected));
  }

  hurry(): this {
    return this.call((machine) => machine.hurry(this.id("b")));
  }

  /** This node's dial succeeds. If there is none, or with `isAccepted`, the peer has dialed. */
  up(name: string, isAccepted = false): this {
    const peer = this.id(name);
    const link = isAccepted ? undefined : this.#links.get(peer);
    this.#links.set(peer, Object.assign(new ScriptedLink(), { isUp: true, isDialed: !!link }));
    return this.call((machine) => machine.handleLink({ type: "linkUp", peer }, true));
  }

  /** The link ends, or its dial fails. */
  down(name: string, reason: StreamFailure | "closed" = "reset"): this {
    return this.call(() => this.#end(this.id(name), reason));
  }

  drain(name: string): this {
    const link = this.link(name);
    const { isAwaited } = link;
    Object.assign(link, { backlogBytes: 0, isAwaited: false });
    const input = { type: "linkFree", peer: this.id(name) } as const;
    return this.call((machine) => isAwaited && machine.handleLink(input, false));
  }

  /** A frame of the session with a peer arrives. */
  from(name: string, type: (typeof KINDS)[number], frame: Frame = {}): this {
    const { via, pieces = [], ...fields } = frame;
    const usual = { from: PEER_ID, to: this.sessionId(name), received: 0, count: 0 };
    const bytes = new Uint8Array(wire.frameSize(pieces));
    wire.writeFrame({ kind: KINDS.indexOf(type), ...usual, ...fields }, pieces, bytes, 0);
    if (via !== undefined) return this.fromRelay(via, "forwarded", name, bytes);
    return this.call((machine) => machine.receive(this.id(name), bytes));
  }

  fromRelay(
    relay: string,
    type: (typeof RELAY_KINDS)[number],
    name = "b",
    frame: Uint8Array = new Uint8Array(0),
  ): this {
    const bytes = Uint8Array.of(...wire.relayHeader(RELAY_KINDS.indexOf(type), name), ...frame);
    return this.call((machine) => machine.receive(this.id(relay), bytes));
  }

  ack(received: number, name = "b"): this {
    return this.from(name, "data", { received });
  }

  /** Dials a peer and opens a session, in which a flush has been acknowledged as piece 1. */
  connect(name: string): this {
    this.call((machine) => machine.flush(0, this.id(name), 1));
    return this.up(name).from(name, "pong").ack(1, name).clear();
  }

  #scriptedLinks(maxLinks: number): Links {
    const links = this.#links;
    const record = (verb: string, peer: PeerId) => this.note(`${verb} ${this.peers.nameOf(peer)}`);
    const close = (peer: PeerId) => {
      record("close", peer);
      this.#end(peer, "closed");
    };
    const scripted: Partial<Links> = {
      get size() {
        return links.size;
      },
      get upPeers() {
        return [...links].flatMap(([peer, { isUp }]) => (isUp ? peer : []));
      },
      get isFull() {
        return links.size >= maxLinks;
      },
      watchdog: {
        hasReceivedRecently: (peer: PeerId) => links.get(peer)?.isHeard === true,
        receivedAt: (peer: PeerId) => links.get(peer)?.heardAt ?? -Infinity,
      } as Links["watchdog"],
      isUp: (peer) => links.get(peer)?.isUp === true,
      isDialed: (peer) => links.get(peer)?.isDialed === true,
      isOnlyFor: (_holder, peer) => links.get(peer)?.isShared === false,
      frameSince: (peer) => links.get(peer)?.frameSince ?? NEVER,
      backlogOf: (peer) => links.get(peer)?.backlogBytes ?? 0,
      awaitFree: (_holder, peer) => void (links.get(peer)!.isAwaited = true),
      dropIfSilent: (peer) => record("dropIfSilent", peer),
      close,
      hold: (_holder, peer) => {
        if (links.size >= maxLinks) return this.#end(peer, "overLimit");
        links.set(peer, new ScriptedLink());
        record("dial", peer);
      },
      release: (_holder, peer) => {
        const link = links.get(peer);
        if (link?.isDialed === true && !link.isShared) close(peer);
        else record("release", peer);
      },
      sendFramed: (peer, framed, isPaced, isAnswer = false) => {
        if (this.hasSlowLinks) links.get(peer)!.backlogBytes += framed.length - HEADER_BYTES;
        this.#onFrame(this.peers.nameOf(peer), framed.subarray(HEADER_BYTES), isPaced, isAnswer);
      },
    };
    return scripted as Links;
  }

  #end(peer: PeerId, reason: StreamFailure | "closed"): void {
    const wasUp = this.#links.get(peer)?.isUp === true;
    this.#links.delete(peer);
    this.machine.handleLink({ type: "linkDown", peer, reason }, wasUp);
  }

  #onFrame(link: string, bytes: Uint8Array, isPaced: boolean, isAnswer: boolean): void {
    const envelope = bytes[0] === wire.RELAY_FRAME ? wire.readRelayed(bytes) : undefined;
    if (envelope !== undefined && envelope.kind !== wire.FORWARD) {
      return this.note(`${RELAY_KINDS[envelope.kind]} ${envelope.name} to ${link}`);
    }
    const frame = envelope?.frame ?? bytes;
    const header = wire.readHeader(frame);
    const texts = wire.readPieces(frame).map((one) => textOf(one.bytes));
    let words: string = KINDS[header.kind]!;
    if (texts.length > 0) words += ` ${header.count} [${texts.join(", ")}]`;
    else if (header.kind === wire.DATA) words = `ack ${header.received}`;
    else if (header.kind < wire.DATA) words += ` ${header.count}`;
    this.frames.push({ ...header, isPaced, isAnswer });
    this.note(`${words} to ${envelope ? `${envelope.name} via ` : ""}${link}`);
  }
}

/** A node with an idle session with the member `b`. Its next piece has the number 1. */
export function connected(options?: Options): ScriptedSessions {
  return new ScriptedSessions(options).members("b").connect("b");
}

/** Adds the members `r1`, `r2` and so on, which have links to the node. */
export function withRelays(node: ScriptedSessions, count = 1): ScriptedSessions {
  for (let i = 1; i <= count; i++) node.members(`r${i}`).up(`r${i}`);
  return node.clear();
}

/** At 1000 ms, the session with `b` has switched to the relay `r1`. Its next piece is number 2. */
export function relayed(): ScriptedSessions {
  const node = withRelays(connected()).post("x").run(1000);
  node.from("b", "pong", { via: "r1", count: 1, received: 1 });
  return node.from("b", "data", { via: "r1", received: 2 }).clear();
}
