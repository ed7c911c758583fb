/**
 * Detects conflicts between tenants, such as two tenants that have the same name or claim the same
 * message prefix.
 *
 * The caller supplies the list of tenants, so a conflict is reported as a usage error,
 * `ERR_TENANT`.
 * @module
 */
import { HearsayError, PROGRAM_CHANNELS, protocolOf, STREAMS_ONLY } from "../kernel/index.ts";
import type { Channel, Tenant } from "../kernel/index.ts";

/**
 * @throws HearsayError `ERR_TENANT` if two tenants want the same name, letter, message or stream
 */
export function checkConflicts(tenants: readonly Tenant[]): void {
  const letters = new Owners();
  // This letter is reserved, because it advertises a capability of the whole node.
  letters.add(STREAMS_ONLY, "hearsay");
  const names = new Owners();
  const messages = new Owners();
  const streams = new Owners();
  for (const { name, wire } of tenants) {
    if (names.add(name, name) !== undefined) {
      const message = `two tenants are named "${name}": commands and saved state need one name for each`;
      throw tenantError(message, "a name that no other tenant of the node has", name);
    }
    const { channel } = wire;
    const other = channel && letters.add(channel, name);
    if (channel !== undefined && other !== undefined) {
      throw letterConflict(channel, [other, name], tenants);
    }
    for (const { prefix } of wire.messages) messages.claim("messages", prefix.join(" "), name);
    for (const first of wire.streams ?? []) streams.claim("streams", `${first}`, name);
  }
}

/**
 * Returns an error if an application-defined tenant uses the channel letter of a built-in protocol.
 * If any member runs that protocol, the two protocols misread each other's messages.
 */
export function borrowedLetter({ name, wire: { channel } }: Tenant): HearsayError | undefined {
  const protocol = channel && protocolOf(channel);
  if (channel === undefined || protocol === undefined || protocol === name) return undefined;
  const free = PROGRAM_CHANNELS.join(", ");
  const message =
    `tenant "${name}" uses the channel letter "${channel}", which is that of hearsay's "${protocol}": ` +
    `members that run "${protocol}" misread its messages; letters for protocols of your own: ${free}`;
  return tenantError(message, `one of the letters ${free}`, channel);
}

/** Maps a name, letter or prefix to the tenant that owns it. */
class Owners {
  readonly #names = new Map<string, string>();

  /**
   * Registers the tenant `name` as the owner of `key`, or returns the existing owner if there is
   * one.
   */
  add(key: string, name: string): string | undefined {
    const owner = this.#names.get(key);
    if (owner === undefined) this.#names.set(key, name);
    return owner;
  }

  /** @throws HearsayError `ERR_TENANT` */
  claim(what: "messages" | "streams", prefix: string, name: string): void {
    const owner = this.add(prefix, name);
    if (owner === undefined) return;
    const message = `tenants "${owner}" and "${name}" both read ${what} that begin with the bytes ${prefix}`;
    throw tenantError(message, `one reader for each kind of ${what}`, prefix);
  }
}

function letterConflict(
  letter: Channel,
  [owner, wanting]: readonly [string, string],
  tenants: readonly Tenant[],
): HearsayError {
  const taken = new Set(tenants.map(({ wire }) => wire.channel));
  const free = PROGRAM_CHANNELS.filter((one) => !taken.has(one)).join(", ") || "none";
  const message =
    `tenants "${owner}" and "${wanting}" both want the channel letter "${letter}"; ` +
    `free letters for protocols of your own: ${free}`;
  return tenantError(message, "a channel letter that no other tenant of the node has", letter);
}

function tenantError(message: string, expected: string, received: string): HearsayError {
  return new HearsayError("ERR_TENANT", message, { option: "tenants", expected, received });
}
