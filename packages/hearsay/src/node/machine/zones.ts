/**
 * The zone of a member, by its tags.
 * @module
 */
import type { Membership } from "../../gossip/swim/index.ts";

/** Tags that name a zone, unless the option `zoneTag` names another. The first that a member has counts. */
const ZONE_TAGS = ["zone", "az", "region"];

/** Returns what finds the zone of a member; empty without one. */
export function zonesOf(
  membership: Membership,
  zoneTag: string | false | undefined,
): (member: string) => string {
  if (zoneTag === false) return () => "";
  const names = zoneTag === undefined ? ZONE_TAGS : [zoneTag];
  // All zones are read every few seconds, and tags seldom change.
  const known = new WeakMap<Uint8Array, string>();
  return (member) => {
    const meta = membership.metaOf(member);
    if (meta === undefined) return "";
    let zone = known.get(meta);
    if (zone === undefined) {
      const tags = membership.member(member)?.tags;
      zone = names.map((name) => tags?.get(name)).find((value) => value !== undefined) ?? "";
      known.set(meta, zone);
    }
    return zone;
  };
}
