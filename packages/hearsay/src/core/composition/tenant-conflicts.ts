/**
 * Finds conflicts between tenants: two with one name, or two that read the same bytes.
 *
 * The list of tenants is the caller's, so a conflict is the caller's error: `ERR_TENANT`.
 * @module
 */
import { HearsayError, PROGRAM_CHANNELS, protocolOf, STREAMS_ONLY } from "../kernel/index.ts";
import type { Channel, Tenant } from "../kernel/index.ts";

/** @throws HearsayError `ERR_TENANT` if two tenants want the same name, letter, message or stream */
export function checkConflicts(tenants: readonly Tenant[]): void {
  const letters = new Owners();
  // Reserved: this letter is a capability of the whole node.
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
 * The error for a program's tenant that uses a letter of one of hearsay's protocols. If any member
 * runs that protocol, the two misread each other's messages.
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

/** Maps a name, letter or prefix to the one tenant that has it. */
class Owners {
  readonly #names = new Map<string, string>();

  /** Returns the tenant that has it already. */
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
