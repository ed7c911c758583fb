/**
 * Plays a transcript on three voters with disks, `a`, `b` and `c`. At the start, `a` is the leader.
 *
 * Lines that start with `>` are commands, and indented lines are their output. Nothing happens
 * without a command: messages wait, and each node's clock moves only to its own timers.
 *
 *     timeout b        runs b's timers until its role changes
 *     deliver b c      delivers the messages that wait on the link from b to c
 *     settle b c       delivers messages among these nodes until none is left, and prints no traffic
 *     drop b c         loses the messages that wait on the link
 *     write a          proposes a record
 *     stall b, sync b  suspends and resumes the writes to b's disk
 *     restart b        starts a new process on b's disk
 *     suspect b a      b's failure detector declares a dead
 *     status           prints the state of each node
 *
 * A replicated state's position is printed as term/version.
 * @module
 */
import { Sfc32 } from "../../../../core/kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers } from "../../../../core/kernel/index.ts";
import { AgreementProtocol } from "../agreement.ts";
import type { StatePosition } from "../replicated-state.ts";
import { decodeVoterState } from "../consensus/vote-file.ts";
import type { AgreementCommand, AgreementEvent } from "../events.ts";
import type { RingState } from "../ring-state.ts";
import type { AgreementMessage } from "../wire.ts";

type Handle = Parameters<AgreementProtocol["handle"]>;

const RING = "ring";
const NAMES = ["a", "b", "c"];
const MAX_TIMERS = 100;
const nameOf = (peer: PeerId): string => NAMES[peer]!;
const peerOf = (name: string): PeerId => NAMES.indexOf(name) as PeerId;
const PEERS = {
  has: () => true,
  understands: () => true,
  nameOf,
  addressOf: nameOf,
} as unknown as Peers;

/** Returns the transcript with the output that its commands give now. */
export function playTranscript(transcript: string): string {
  const lines: string[] = [];
  const voters = new Voters();
  for (const line of transcript.split(/\r?\n/u)) {
    if (!line.startsWith(" ")) lines.push(line);
    if (line.startsWith("> ")) lines.push(...voters.run(line.slice(2)).map((text) => `  ${text}`));
  }
  return lines.join("\n");
}

interface Voter {
  readonly name: string;
  readonly protocol: AgreementProtocol;
  now: Instant;
  file: Uint8Array | undefined;
  isStalled: boolean;
  write?: { readonly count: number; readonly bytes: Uint8Array } | undefined;
}

class Voters {
  readonly #voters = new Map<string, Voter>();
  readonly #rng = new Sfc32(1);
  #inFlight: { from: string; to: string; message: AgreementMessage }[] = [];
  #output: string[] = [];
  #showsTraffic = false;

  constructor() {
    for (const name of NAMES) this.#start(name);
    const first = this.#voters.get("a")!;
    this.#runTimers(first, () => {
      this.#settle(NAMES);
      return ringOf(first).isCommitted;
    });
  }

  run(line: string): string[] {
    const [verb = "", ...names] = line.split(" ");
    this.#output = [];
    this.#showsTraffic = verb !== "settle";
    this.#obey(verb, names);
    return this.#output;
  }

  #obey(verb: string, names: readonly string[]): void {
    const [name = "", other = ""] = names;
    const voter = this.#voters.get(name)!;
    switch (verb) {
      case "timeout": {
        const before = roleOf(voter);
        return this.#runTimers(voter, () => roleOf(voter) !== before);
      }
      case "deliver":
        return this.#deliver(name, other);
      case "settle":
        return this.#settle(names);
      case "drop":
        return void this.#take(name, other);
      case "write": {
        const records = [{ key: "key", value: Uint8Array.of(1) }];
        return this.#command(voter, { type: "record", ring: RING, id: 1, records });
      }
      case "stall":
      case "sync":
        voter.isStalled = verb === "stall";
        return this.#store(voter);
      case "restart":
        return this.#start(name);
      case "suspect":
        return this.#signal(voter, "peerDown", other);
      case "status":
        return void this.#output.push(...Array.from(this.#voters.values(), stateOf));
      default:
        throw new Error(`unknown command: ${verb}`);
    }
  }

  #start(name: string): void {
    const { file, now = 0 as Instant } = this.#voters.get(name) ?? {};
    const protocol = new AgreementProtocol({ name, peers: PEERS, probeIntervalMs: 1000 });
    const voter = { name, protocol, now, file, isStalled: false };
    this.#voters.set(name, voter);
    for (const other of NAMES) this.#signal(voter, "peerUp", other);
    const settings = { isEligible: true, weight: 1, isDormant: name !== "a" };
    const disk = { hasDisk: true, saved: file };
    this.#command(voter, {
      type: "open",
      ring: RING,
      rule: "majority",
      wallMs: now,
      ...settings,
      ...disk,
    });
  }

  #runTimers(voter: Voter, isDone: () => boolean): void {
    for (let count = 0; !isDone(); count++) {
      if (count === MAX_TIMERS) throw new Error(`timers have no effect on ${stateOf(voter)}`);
      voter.now = Math.max(voter.now, voter.protocol.deadline) as Instant;
      this.#handle(voter, { type: "timeout" });
    }
  }

  #take(from: string, to: string): AgreementMessage[] {
    const taken = this.#inFlight.filter((sent) => sent.from === from && sent.to === to);
    this.#inFlight = this.#inFlight.filter((sent) => !taken.includes(sent));
    return taken.map(({ message }) => message);
  }

  #deliver(from: string, to: string): void {
    for (const message of this.#take(from, to)) {
      const input = { type: "message", peer: peerOf(from), message, isPosted: true };
      this.#handle(this.#voters.get(to)!, input as Handle[0]);
    }
  }

  #settle(names: readonly string[]): void {
    const next = this.#inFlight.find(({ from, to }) => names.includes(from) && names.includes(to));
    if (next === undefined) return;
    this.#deliver(next.from, next.to);
    this.#settle(names);
  }

  #signal(voter: Voter, type: "peerUp" | "peerDown", name: string): void {
    this.#handle(voter, { type: "signal", signal: { type, peer: peerOf(name) } as NodeSignal });
  }

  #command(voter: Voter, command: AgreementCommand): void {
    this.#handle(voter, { type: "command", command });
  }

  #handle(voter: Voter, input: Handle[0]): void {
    const { name } = voter;
    const before = roleOf(voter);
    const post = (peer: PeerId, message: AgreementMessage): void => {
      this.#inFlight.push({ from: name, to: nameOf(peer), message });
      if (this.#showsTraffic) this.#output.push(`${name} -> ${nameOf(peer)}: ${textOf(message)}`);
    };
    const notify = (event: AgreementEvent): void => {
      if (event.type === "ringSave") voter.write = event;
      if (event.type === "recorded")
        this.#output.push(`${name} ${event.isCommitted ? "acknowledges" : "fails"} the write`);
    };
    const effects = { post, notify, expect() {}, signal() {} } as unknown as Handle[3];
    voter.protocol.handle(input, voter.now, this.#rng, effects);
    if (roleOf(voter) !== before) this.#output.push(`${name} becomes ${roleOf(voter)}`);
    this.#store(voter);
  }

  #store(voter: Voter): void {
    const { name, write } = voter;
    if (write === undefined || voter.isStalled) return;
    voter.write = undefined;
    voter.file = write.bytes;
    const { term, replicated } = decodeVoterState(write.bytes)!;
    if (this.#showsTraffic)
      this.#output.push(`${name} stores term ${term}, ${positionOf(replicated)}`);
    this.#command(voter, { type: "saved", ring: RING, count: write.count });
  }
}

function ringOf({ protocol }: Voter): RingState {
  return protocol.ring(RING)!;
}

function roleOf({ protocol }: Voter): string {
  const role = protocol.ring(RING)?.role;
  if (role?.type === "follower") return `follower of ${role.leader}`;
  return role?.election?.term === 0 ? "pre-candidate" : (role?.type ?? "closed");
}

function stateOf(voter: Voter): string {
  const { term, replicated, isCommitted } = ringOf(voter);
  const contents = `${isCommitted ? "committed" : "uncommitted"}, ${replicated?.records.has("key") ? "with" : "without"} the write`;
  return `${voter.name}: ${roleOf(voter)}, term ${term}, ${positionOf(replicated)} ${contents}`;
}

function positionOf(replicated: { readonly position: StatePosition } | undefined): string {
  return replicated
    ? `state ${replicated.position.term}/${replicated.position.version}`
    : "no state";
}

function textOf(message: AgreementMessage): string {
  if (message.type === "canvass")
    return `request ${message.term === 0 ? "pre-vote" : `vote in term ${message.term}`}, ${positionOf(message)}`;
  if (message.type === "status") {
    const leader = message.leaderName === "" ? "no leader" : `leader ${message.leaderName}`;
    return message.isVote
      ? `VOTE in term ${message.term}`
      : `status term ${message.term}, ${positionOf(message)}, ${leader}`;
  }
  if (message.type === "publish") return `publish ${positionOf(message.change)}`;
  if ("version" in message) return `${message.type} ${message.term}/${message.version}`;
  return "term" in message ? `${message.type} term ${message.term}` : message.type;
}
