/**
 * The acknowledgements that a broker is waiting for: one for each stream that it sends and, at
 * startup, one from each other broker.
 * @module
 */
import { HearsayError } from "hearsay";
import { waitFor } from "hearsay/internal";

interface Wait {
  readonly member: string;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class PendingAcks {
  readonly #waits = new Map<number, Wait>();
  #count = 0;

  /**
   * Waits for an acknowledgement. Rejects if `ask` rejects, or if the member is lost before it
   * acknowledges.
   */
  await(member: string, ask: (ticket: number) => Promise<void>): Promise<void> {
    const ticket = ++this.#count;
    return waitFor<void>(({ resolve, reject }) => {
      this.#waits.set(ticket, { member, resolve, reject });
      ask(ticket).catch(reject);
      return () => this.#waits.delete(ticket);
    });
  }

  take(member: string, ticket: number): void {
    const wait = this.#waits.get(ticket);
    if (wait?.member === member) wait.resolve();
  }

  lose(member: string): void {
    for (const wait of this.#waits.values()) if (wait.member === member) fail(wait);
  }

  loseAll(): void {
    for (const wait of this.#waits.values()) fail(wait);
  }
}

function fail({ member, reject }: Wait): void {
  const message = `the connection to ${member} closed before that member had read the whole stream`;
  reject(new HearsayError("ERR_SEND", message, { received: member }));
}
