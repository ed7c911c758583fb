/**
 * Determines the zone of a member from its tags.
 * @module
 */
import type { Membership } from "../../gossip/swim/index.ts";

/**
 * The tags that name a zone, unless the option `zoneTag` names another tag. The first of these tags
 * that a member has is used.
 */
const ZONE_TAGS = ["zone", "az", "region"];

/**
 * Returns a function that looks up the zone of a member. The function returns an empty string if
 * the member has no zone.
 */
export function zonesOf(
  membership: Membership,
  zoneTag: string | false | undefined,
): (member: string) => string {
  if (zoneTag === false) return () => "";
  const names = zoneTag === undefined ? ZONE_TAGS : [zoneTag];
  // The result is cached, because all zones are read again when the tags of any member change.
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
