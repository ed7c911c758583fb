/**
 * Finds out quickly which members this node no longer reaches, for the policies under which a side that is cut off must stop.
 *
 *     a member is suspected ──▶ ping all ──no answer──▶ out of reach ──▶ ping all again, each interval, until all answer
 *
 * The probes of SWIM ask one member after another, so a node that is cut off with a few others could go on for a long time before it
 * notices that it has lost the majority. Its side must have stopped before the others declare it dead and take over its keys.
 * @module
 */
import type { NodeEvent } from "../../kernel/index.ts";
import type { MemberEvent, MemberView } from "../../membership/index.ts";

export interface ContactPorts {
  /** Other members that are alive or suspect. */
  others(): readonly MemberView[];
  /** Rejects if the member does not answer in time. */
  ping(name: string): Promise<unknown>;
  /** Picks one of so many at random. */
  below(bound: number): number;
  readonly intervalMs: number;
  after(ms: number, callback: () => void): () => void;
  /** Other members are out of reach than before. */
  changed(): void;
}

/** Members that one round asks: in larger clusters a random choice of them. */
const MOST_ASKED = 64;
/** Pings without an answer after which a member is out of reach: single packets get lost. */
const TRIES = 3;

export class Contact {
  readonly #ports: ContactPorts;
  #lost: ReadonlySet<string> = new Set();
  #isAsking = false;
  /** Something has happened since the last round began. */
  #isWanted = false;
  #isOver = false;
  #cancel: () => void = () => {};

  constructor(ports: ContactPorts) {
    this.#ports = ports;
  }

  /** Living members that do not answer this node. */
  get lost(): ReadonlySet<string> {
    return this.#lost;
  }

  /** Begins to ask when a member is in doubt, or when others doubt this node. */
  hear(event: NodeEvent): void {
    const { type, isSelf } = event as MemberEvent;
    if (type === "suspect" || type === "fail" || (type === "alive" && isSelf === true)) this.ask();
  }

  /** Pings all, unless that is under way. */
  ask(): void {
    this.#isWanted = true;
    if (!this.#isAsking && !this.#isOver) void this.#ask();
  }

  end(): void {
    this.#cancel();
    this.#isOver = true;
  }

  async #ask(): Promise<void> {
    this.#isAsking = true;
    this.#isWanted = false;
    const { intervalMs, after, changed } = this.#ports;
    const asked = this.#chosen();
    const silent = await this.#silentOf(asked);
    if (this.#isOver) return;
    const others = new Set(this.#ports.others().map(({ name }) => name));
    const unasked = [...this.#lost].filter((name) => !asked.includes(name));
    const lost = new Set([...unasked, ...silent].filter((name) => others.has(name)));
    const isSame = lost.size === this.#lost.size && [...lost].every((name) => this.#lost.has(name));
    this.#lost = lost;
    if (!isSame) changed();
    // A pause: one suspicion comes with several events, and each ping costs two packets.
    this.#cancel = after(intervalMs, () => {
      this.#isAsking = false;
      if (lost.size > 0 || this.#isWanted) this.ask();
    });
  }

  /** Those that answer no ping. The pings overlap: a side that is cut off must stop soon. */
  async #silentOf(asked: readonly string[]): Promise<readonly string[]> {
    const silent = new Set(asked);
    const pings: Promise<unknown>[] = [];
    const ask = (name: string): Promise<unknown> => {
      return this.#ports.ping(name).then(
        () => silent.delete(name),
        () => {},
      );
    };
    for (let i = 0; i < TRIES && silent.size > 0 && !this.#isOver; i++) {
      if (i > 0) await this.#pause(this.#ports.intervalMs / 10);
      for (const name of silent) pings.push(ask(name));
    }
    await Promise.all(pings);
    return [...silent];
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#cancel = this.#ports.after(ms, resolve);
    });
  }

  /** Those in doubt first. */
  #chosen(): string[] {
    const others = this.#ports.others();
    const isInDoubt = ({ name, state }: MemberView): boolean => {
      return state === "suspect" || this.#lost.has(name);
    };
    const rest = others.filter((member) => !isInDoubt(member));
    const chosen = others.filter(isInDoubt).slice(0, MOST_ASKED);
    while (chosen.length < MOST_ASKED && rest.length > 0) {
      const at = this.#ports.below(rest.length);
      chosen.push(rest[at] as MemberView);
      rest[at] = rest.at(-1) as MemberView;
      rest.pop();
    }
    return chosen.map(({ name }) => name);
  }
}
