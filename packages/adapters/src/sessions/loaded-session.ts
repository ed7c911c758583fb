/**
 * Records the session as a request loaded it, so that the store can distinguish a change from a
 * save of unchanged data.
 *
 * `@fastify/session` with `rolling`, and express-session with `resave`, save the session after
 * every request. A comparison with the stored session cannot show whether a difference comes from
 * this request or from a concurrent request.
 * @see docs/internals/adapters.md#sessions
 * @module
 */
import type { Origin } from "./logouts.ts";
import { areSameFields, fieldsOf, LOADED } from "./stored-session.ts";
import type { Cookie, SessionJson } from "./stored-session.ts";

export class LoadedSession {
  readonly #id: string;
  readonly #origin: Origin | undefined;
  readonly #cookie: Cookie;
  readonly #fields: string;
  /**
   * These flags are never reset, because once the request has saved a change, a later save may
   * restore the loaded data on purpose.
   */
  #hasChangedFields = false;
  #hasChangedCookie = false;

  constructor(id: string, session: SessionJson, origin: Origin | undefined) {
    this.#origin = origin;
    this.#id = id;
    this.#cookie = { ...session.cookie };
    this.#fields = fieldsOf(session);
  }

  /**
   * Returns the record that is attached to a framework's session object, unless the session is
   * saved under another id.
   */
  static of(id: string, session: object): LoadedSession | undefined {
    const loaded: unknown = Reflect.get(session, LOADED);
    // A deep copy of the record can keep its prototype, but never has its private fields.
    return loaded instanceof LoadedSession && #id in loaded && loaded.#id === id
      ? loaded
      : undefined;
  }

  get origin(): Origin | undefined {
    return this.#origin;
  }

  get cookie(): Cookie {
    return this.#cookie;
  }

  /**
   * @param enumerable whether a framework that copies the fields of `session` copies the record too
   */
  attachTo<Session extends object>(session: Session, enumerable: boolean): Session {
    const property = { value: this, enumerable, configurable: true, writable: true };
    return Object.defineProperty(session, LOADED, property);
  }

  /**
   * Records a save, and returns whether the request has changed nothing so far, apart from the
   * cookie.
   */
  isReadOnly(saved: SessionJson): boolean {
    this.#hasChangedFields ||= !areSameFields(this.#fields, fieldsOf(saved));
    return !this.#hasChangedFields;
  }

  /** Whether the request has only deleted data or set it to `null`, as a logout does. */
  hasOnlyRemoved(saved: SessionJson): boolean {
    return isPartOf(JSON.parse(fieldsOf(saved)), JSON.parse(this.#fields));
  }

  /** Records a save, and returns whether it or an earlier save has changed the cookie. */
  hasChangedCookie(isChanged: boolean): boolean {
    return (this.#hasChangedCookie ||= isChanged);
  }

  /** Omits the record from JSON, and so from the frameworks' hashes of a session. */
  toJSON(): undefined {
    return undefined;
  }
}

function isPartOf(part: unknown, whole: unknown): boolean {
  if (part === null || part === whole) return true;
  if (typeof part !== "object" || typeof whole !== "object" || whole === null) return false;
  return Object.entries(part).every(([key, value]) => isPartOf(value, Reflect.get(whole, key)));
}
