/**
 * The signals of a running agent. The first SIGINT or SIGTERM shuts it down gracefully, and the
 * second immediately. SIGHUP requests a reload, or shuts down an agent whose terminal closes.
 * @module
 */
import { EXIT } from "@hearsay/terminal";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

type Signal = (typeof SIGNALS)[number];

/**
 * The reason why an agent shuts down. `left` means that it was asked to leave by something other
 * than a signal, and `refused` that its node has closed instead of becoming ready.
 */
type EndReason = Signal | "left" | "nameLost" | "refused";

export class Signals {
  /** Resolves with the reason when the agent should shut down. */
  readonly ended: Promise<EndReason>;
  readonly #endsOnHangUp: boolean;
  readonly #listener = (signal: Signal): void => this.#receive(signal);
  #resolve: (why: EndReason) => void = () => {};
  #isEnding = false;
  #reload: (() => void) | undefined;
  #isReloadWanted = false;

  /** Listens for signals until `close` is called. */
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

  /**
   * Registers a callback for each future reload request. If a reload was requested earlier, the
   * callback is also called once immediately.
   */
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
