/**
 * Packs the publications of one burst into a run, which the machine then handles as one.
 *
 * A run is sent at the end of the current tick. That adds no delay, because sockets write only
 * then.
 * @module
 */
import { BURST_SLAB_BYTES, Slab } from "../../kernel/index.ts";
import { MAX_RUN_MESSAGES, packedSize, packPayload } from "../../pubsub/index.ts";
import type { PublishRun } from "../../pubsub/index.ts";

/**
 * A longer burst leaves in parts, so that subscribers can begin while this node makes the rest.
 * Half of what a socket reads at once.
 */
const RUN_BYTES: number = 32 << 10;

const RUNS = /* @__PURE__ */ new Slab(BURST_SLAB_BYTES);

export interface RunBuilderPorts {
  send(run: PublishRun, isOneOfMany: boolean): void;
  /** Calls back when the code that runs now has ended. */
  soon(callback: () => void): void;
}

/** One message. Without a payload, it travels another way. */
export interface RunPart {
  readonly topic: string;
  readonly payload: Uint8Array | undefined;
  readonly askAfterMs?: number | undefined;
}

export class RunBuilder {
  readonly #ports: RunBuilderPorts;
  #buffer: Uint8Array | undefined;
  #bytes = 0;
  #first: RunPart | undefined;
  #epoch = 0;
  #number = 0;
  #count = 0;
  #isDue = false;

  constructor(ports: RunBuilderPorts) {
    this.#ports = ports;
  }

  /** Copies the payload. */
  add(part: RunPart, epoch: number, number: number): void {
    const { payload } = part;
    const size = payload === undefined ? 0 : packedSize(payload.length);
    while (this.#first !== undefined && !this.#follows(part, epoch, number, size)) this.flush(true);
    if (this.#first === undefined) {
      this.#first = part;
      this.#epoch = epoch;
      this.#number = number;
    }
    this.#count++;
    if (payload !== undefined && size > RUN_BYTES) {
      const alone = new Uint8Array(size);
      packPayload(payload, alone, 0);
      return this.#send(alone, false);
    }
    if (payload !== undefined) {
      this.#bytes = packPayload(payload, (this.#buffer ??= new Uint8Array(RUN_BYTES)), this.#bytes);
    }
    if (this.#isDue) return;
    this.#isDue = true;
    this.#ports.soon(this.#endBurst);
  }

  /** Sends what waits. */
  flush(isOneOfMany = false): void {
    if (this.#first === undefined) return;
    const packed = this.#bytes === 0 ? undefined : this.#buffer?.subarray(0, this.#bytes);
    this.#send(packed && RUNS.copyOf(packed), isOneOfMany && this.#bytes < RUN_BYTES / 2);
  }

  readonly #endBurst = (): void => {
    this.#isDue = false;
    this.flush();
  };

  #follows(
    { topic, payload, askAfterMs }: RunPart,
    epoch: number,
    number: number,
    size: number,
  ): boolean {
    const first = this.#first as RunPart;
    const isAlike = first.topic === topic && first.askAfterMs === askAfterMs;
    const isNext = epoch === this.#epoch && number === this.#number + this.#count;
    const fits = this.#count < MAX_RUN_MESSAGES && this.#bytes + size <= RUN_BYTES;
    return isAlike && isNext && fits && (payload === undefined) === (first.payload === undefined);
  }

  #send(payloads: Uint8Array | undefined, isOneOfMany: boolean): void {
    const { topic, askAfterMs } = this.#first as RunPart;
    const [epoch, number, count] = [this.#epoch, this.#number, this.#count];
    this.#first = undefined;
    this.#bytes = this.#count = 0;
    const run = { type: "publish", topic, epoch, number, count, payloads, askAfterMs } as const;
    this.#ports.send(run, isOneOfMany);
  }
}
