/**
 * Prevents a save from taking effect twice. A lost leader may have committed a save without
 * responding, and another request may have changed the session since, for example to log the user
 * out. The retry must not undo that change.
 *
 * The writes of a session are numbered, and each write is a compare-and-swap. An attempt has
 * therefore committed if and only if the committed write with the same number is the attempt's own
 * write.
 * @see docs/internals/adapters.md#sessions
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { HearsayError } from "hearsay";
import type { ReplicatedMap } from "hearsay";
import { areSameFields, fieldsOf, isCookieChanged } from "./stored-session.ts";
import type { StoredSession } from "./stored-session.ts";

interface Attempt {
  readonly replaced: StoredSession | undefined;
  readonly written: StoredSession;
}

/**
 * Until the year 2248, a timestamp in milliseconds has enough floating-point precision for this
 * many fractions.
 */
const WRITE_NUMBERS = 1024;

/**
 * Stores the write's number in the sub-millisecond fraction of `until`, so that the field is still
 * a time.
 */
export function numbered(next: StoredSession, replaced: StoredSession | undefined): StoredSession {
  const number = (numberOf(replaced) + 1) % WRITE_NUMBERS;
  return { ...next, until: Math.floor(next.until) + number / WRITE_NUMBERS };
}

export class SaveUnknownError extends HearsayError {
  constructor() {
    super(
      "ERR_UNANSWERED",
      "the leader did not answer a save, and other requests have written the session since. The save may have taken effect: load the session before you save it again",
    );
  }
}

/** The attempts of one save. */
export class Save {
  /** The writes of the session that this instance has received during the save, by number. */
  readonly #received = new Map<number, StoredSession>();
  #latest: Attempt | undefined;
  #unanswered: Attempt | undefined;

  received(stored: StoredSession): void {
    if (!this.#received.has(numberOf(stored))) this.#received.set(numberOf(stored), stored);
  }

  /** Records that the latest attempt received no response, and so may have committed. */
  unanswered(): void {
    this.#unanswered = this.#latest;
  }

  /**
   * Records an attempt, or returns false if the save has already taken effect.
   * @throws SaveUnknownError if this instance has missed the write that would show whether the save
   * took effect
   */
  attempt(replaced: StoredSession | undefined, written: StoredSession): boolean {
    const earlier = this.#unanswered;
    if (earlier !== undefined && !isDeepStrictEqual(replaced, earlier.replaced)) {
      const number = numberOf(earlier.written);
      const winner =
        this.#received.get(number) ?? (numberOf(replaced) === number ? replaced : undefined);
      if (isDeepStrictEqual(winner, earlier.written)) return false;
      if (winner === undefined) {
        if (hasSameData(written, replaced)) return false;
        throw new SaveUnknownError();
      }
    }
    this.#latest = { replaced, written };
    return true;
  }
}

/**
 * Passes the writes that this instance receives to its pending saves. The map is watched only while
 * a save is pending, to avoid decoding every write.
 */
export class PendingSaves {
  readonly #map: ReplicatedMap<StoredSession>;
  readonly #saves = new Map<string, Set<Save>>();
  #unwatch: (() => void) | undefined;

  constructor(map: ReplicatedMap<StoredSession>) {
    this.#map = map;
  }

  async run(key: string, write: (save: Save) => Promise<void>): Promise<void> {
    this.#unwatch ??= this.#map.watch(({ key: changed, value }) => {
      if (value !== undefined) this.#saves.get(changed)?.forEach((save) => save.received(value));
    });
    const save = new Save();
    const saves = this.#saves.get(key) ?? new Set();
    this.#saves.set(key, saves.add(save));
    try {
      await write(save);
    } finally {
      saves.delete(save);
      if (saves.size === 0) this.#saves.delete(key);
      if (this.#saves.size === 0) {
        this.#unwatch?.();
        this.#unwatch = undefined;
      }
    }
  }
}

/** Whether the stored session differs from the save at most by a renewal. */
function hasSameData({ session }: StoredSession, stored: StoredSession | undefined): boolean {
  if (session === undefined || stored?.session === undefined) return false;
  return (
    areSameFields(fieldsOf(session), fieldsOf(stored.session)) &&
    !isCookieChanged(session.cookie ?? {}, stored.session.cookie)
  );
}

function numberOf(stored: StoredSession | undefined): number {
  return Math.floor(((stored?.until ?? 0) % 1) * WRITE_NUMBERS);
}
