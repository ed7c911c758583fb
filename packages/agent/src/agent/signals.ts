/**
 * The signals of a running agent. The first SIGINT or SIGTERM shuts it down gracefully, and the
 * second immediately. SIGHUP requests a reload, or shuts down an agent whose terminal closes.
 * @module
 */
import { EXIT } from "@hearsay/terminal";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

type Signal = (typeof SIGNALS)[number];

/** Why an agent ends; `left` if it was asked to leave by another way than a signal. */
type EndReason = Signal | "left" | "nameLost";

export class Signals {
  /** Resolves when the agent is to end, with the reason. */
  readonly ended: Promise<EndReason>;
  readonly #endsOnHangUp: boolean;
  readonly #listener = (signal: Signal): void => this.#receive(signal);
  #resolve: (why: EndReason) => void = () => {};
  #isEnding = false;
  #reload: (() => void) | undefined;
  #isReloadWanted = false;

  /** Listens until `close`. */
  constructor(endsOnHangUp: boolean) {
    this.#endsOnHangUp = endsOnHangUp;
    this.ended = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    for (const signal of SIGNALS) process.on(signal, this.#listener);
  }

  end(why: EndReason): void {
    this.#isEnding = true;
    this.#resolve(why);
  }

  /** Called for each reload that is asked for from now on, and once if one was asked for before. */
  onReload(reload: () => void): void {
    this.#reload = reload;
    if (this.#isReloadWanted) reload();
  }

  close(): void {
    for (const signal of SIGNALS) process.off(signal, this.#listener);
  }

  #receive(signal: Signal): void {
    if (signal === "SIGHUP" && !this.#endsOnHangUp) {
      this.#isReloadWanted = true;
      this.#reload?.();
    } else if (this.#isEnding) process.exit(EXIT.failed);
    else this.end(signal);
  }
}
