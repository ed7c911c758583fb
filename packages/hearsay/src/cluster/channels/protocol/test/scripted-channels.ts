/** One `Channels` machine. The test plays the program, the sessions and the members. */
import type { Effect } from "../../../../core/composition/test/outputs.ts";
import { Scripted, wordsOf } from "../../../../core/composition/test/scripted.ts";
import { Channels } from "../channels.ts";
import type { ChannelsMessage } from "../wire.ts";

/** Payloads are views of this buffer, whose pages are never touched. */
const ZEROS = new Uint8Array(64 << 20);

/** A value that counts as so many bytes, of which 128 are overhead. */
export function valueOf(bytes: number): { payload: Uint8Array; isJson: boolean } {
  return { payload: ZEROS.subarray(0, bytes - 128), isJson: false };
}

export class ScriptedChannels extends Scripted<Channels> {
  constructor() {
    super((peers) => new Channels(peers));
  }

  open(name = "c"): this {
    return this.command({ type: "open", name });
  }

  /** Sends on the channel `c`, to all members if `to` is missing. */
  send(bytes: number, to?: string): this {
    return this.command({ type: "send", name: "c", to, ...valueOf(bytes) });
  }

  /** A flow is shown unless it is the control flow. */
  protected override describe(effect: Effect<ChannelsMessage>, to: string): string {
    const flow = effect.type === "post" && effect.flow !== 0 ? ` in flow ${effect.flow}` : "";
    return super.describe(effect, to) + flow;
  }

  protected override describeMessage(fields: object): string {
    return wordsOf({ ...fields, isJson: undefined });
  }

  protected override describeEvent = this.describeMessage;
}
