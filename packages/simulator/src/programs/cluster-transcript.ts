/**
 * The history of a virtual cluster: human-readable lines, and a checksum for comparing simulation
 * runs.
 *
 *      1204ms  test  partition a | b c
 *      2911ms  b     suspects a: no ack
 *
 * @module
 */
import { crc32 } from "../../../hearsay/src/core/codec/index.ts";
import { addressHost } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, Instant } from "../../../hearsay/src/core/kernel/index.ts";
import type { HearsayEvent } from "../../../hearsay/src/node/events/node-events.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { sentence } from "../cluster/transcript.ts";

/** Only membership events are logged. The other events concern the application. */
const LOGGED_EVENTS = ["join", "suspect", "alive", "update", "leave", "fail", "conflict"] as const;
/**
 * The maximum number of lines in a transcript, which together take less than a megabyte. Older
 * lines are removed.
 */
const MAX_LINES = 10_000;
const TIME_WIDTH = 7;
const NAME_WIDTH = 6;
/** FNV's 32-bit prime. */
const PRIME = 0x0100_0193;

interface Located {
  readonly name: string;
  readonly address: Address;
}

/**
 * Most lines of a large cluster are never read, so an event is formatted only when `text` is read.
 */
interface Line {
  readonly at: Instant;
  readonly who: string;
  readonly what: string | HearsayEvent;
}

export class ClusterTranscript {
  readonly #clock: { readonly now: Instant };
  readonly #hosts: () => readonly Located[];
  readonly #lines: Line[] = [];
  #hash = 0;

  constructor(clock: { readonly now: Instant }, hosts: () => readonly Located[]) {
    this.#clock = clock;
    this.#hosts = hosts;
  }

  get text(): string {
    const names = new Map<string, string>();
    // Addresses are matched by host only, because streams come from ephemeral ports.
    for (const { name, address } of this.#hosts().toReversed())
      names.set(addressHost(address), name);
    const nameOf = (address: Address): string => names.get(addressHost(address)) ?? address;
    const lines = this.#lines.slice(-MAX_LINES).map(({ at, who, what }) => {
      const text =
        typeof what === "string" ? what : sentence({ at, node: who, event: what }, nameOf);
      const time = `${Math.round(at)}ms`.padStart(TIME_WIDTH + 2);
      return text === undefined ? "" : `${time}  ${who.padEnd(NAME_WIDTH)}  ${text}\n`;
    });
    return lines.join("");
  }

  /** A checksum of everything that the nodes have received, including the arrival times. */
  get fingerprint(): string {
    return (this.#hash >>> 0).toString(16).padStart(8, "0");
  }

  log(who: string, what: Line["what"]): void {
    const length = this.#lines.push({ at: this.#clock.now, who, what });
    if (length === 2 * MAX_LINES) this.#lines.splice(0, MAX_LINES);
  }

  follow(node: HearsayNode): void {
    for (const type of LOGGED_EVENTS) node.on(type, (event) => this.log(node.name, event));
  }

  received(index: number, content: Uint8Array | string): void {
    const sum = typeof content === "string" ? content.length : crc32(content);
    this.#mix(sum);
    this.#mix(index);
    this.#mix(Math.floor(1000 * this.#clock.now));
  }

  #mix(word: number): void {
    const mixed = Math.imul(this.#hash ^ word, PRIME);
    this.#hash = mixed ^ (mixed >>> 15);
  }
}
