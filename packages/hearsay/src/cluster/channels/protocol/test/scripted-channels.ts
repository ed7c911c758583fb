/**
 * One `Channels` machine. The test plays the program, the sessions and the members, and reads the
 * effects as lines of text: `to b: open 1 c` is a posted message with its fields.
 */
import { PeerTable } from "../../../../core/composition/index.ts";
import { parseAddress, parseChannels, RecordedEffects } from "../../../../core/kernel/index.ts";
import { Sfc32 } from "../../../../core/kernel/index.ts";
import type { Instant, NodeSignal, PeerId, SessionInput } from "../../../../core/kernel/index.ts";
import type { TenantInput } from "../../../../core/kernel/index.ts";
import { Channels } from "../channels.ts";
import type { ChannelsCommand } from "../events.ts";
import type { ChannelsMessage } from "../wire.ts";

/** Payloads are views of this buffer, whose pages are never touched. */
const ZEROS = new Uint8Array(64 << 20);

/** A value that counts as so many bytes, of which 128 are overhead. */
export function valueOf(bytes: number): { payload: Uint8Array; isJson: boolean } {
  return { payload: ZEROS.subarray(0, bytes - 128), isJson: false };
}

function wordsOf(fields: object): string {
  const values = Object.entries(fields).filter(([key]) => key !== "payload" && key !== "isJson");
  return values.flatMap(([, value]) => value ?? []).join(" ");
}

export class ScriptedChannels {
  readonly peers = new PeerTable();
  readonly machine = new Channels(this.peers);
  readonly effects = new RecordedEffects<ChannelsMessage>();
  now = 0 as Instant;
  readonly #rng = new Sfc32(1);
  readonly #ids = new Map<string, PeerId>();

  /** `b'` is a member named `b` at another address. `serf` has no channels. */
  id(label: string): PeerId {
    let peer = this.#ids.get(label);
    if (peer !== undefined) return peer;
    const address = parseAddress(`10.0.0.1:${1 + this.#ids.size}`);
    peer = this.peers.intern(label.replace("'", ""), address);
    if (label !== "serf") this.peers.setChannels(peer, parseChannels("m"));
    this.#ids.set(label, peer);
    return peer;
  }

  /** The effects since the last call. A flow is shown unless it is the control flow. */
  take(): string[] {
    const labelOf = (peer: PeerId) => [...this.#ids].find(([, id]) => id === peer)![0];
    return this.effects.take().map((effect) => {
      if (effect.type === "notify") return wordsOf(effect.event);
      if (effect.type !== "post") {
        return wordsOf("peer" in effect ? { ...effect, peer: labelOf(effect.peer) } : effect);
      }
      const flow = effect.flow === 0 ? "" : ` in flow ${effect.flow}`;
      return `to ${labelOf(effect.peer)}: ${wordsOf(effect.message)}${flow}`;
    });
  }

  clear(): this {
    this.effects.take();
    return this;
  }

  signal(type: NodeSignal["type"], label: string): this {
    const signal = { type, peer: this.id(label), reason: "failed" } as NodeSignal;
    return this.#handle({ type: "signal", signal });
  }

  members(...labels: string[]): this {
    for (const label of labels) this.signal("peerUp", label);
    return this;
  }

  command(command: ChannelsCommand): this {
    return this.#handle({ type: "command", command });
  }

  open(name = "c"): this {
    return this.command({ type: "open", name });
  }

  /** Sends on the channel `c`, to all members if `to` is missing. */
  send(bytes: number, to?: string): this {
    return this.command({ type: "send", name: "c", to, ...valueOf(bytes) });
  }

  from(label: string, message: ChannelsMessage, isPosted = true): this {
    const input = { type: "message", peer: this.id(label), message, isPosted };
    return this.#handle(input as TenantInput<ChannelsMessage, ChannelsCommand>);
  }

  session(type: SessionInput["type"], label = "b", more = {}): this {
    const input = { type, peer: this.id(label), ...more } as SessionInput;
    this.machine.handleSession(input, this.now, this.#rng, this.effects);
    return this;
  }

  run(ms: number): this {
    const end = (this.now + ms) as Instant;
    while (this.machine.deadline <= end) {
      this.now = this.machine.deadline;
      this.#handle({ type: "timeout" });
      if (this.machine.deadline <= this.now) throw new Error("a timer is still due");
    }
    this.now = end;
    return this;
  }

  #handle(input: TenantInput<ChannelsMessage, ChannelsCommand>): this {
    this.machine.handle(input, this.now, this.#rng, this.effects);
    return this;
  }
}
