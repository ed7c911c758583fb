/**
 * Changes some tags of a node, and keeps the others.
 * @module
 */
import type { HearsayNode, MemberView } from "hearsay";
import { CAPABILITY_TAG, METADATA_TAG } from "hearsay/internal";

/** A node, or a wrapper that also saves its tags. */
export type Tagged = Pick<HearsayNode, "local" | "setTags">;

/** Tags that the node manages itself. */
const OUR_TAGS: ReadonlySet<string> = new Set([CAPABILITY_TAG, METADATA_TAG]);

/** The tags that were given to a member, without those that a node manages itself. */
export function givenTags({ tags }: Pick<MemberView, "tags">): Record<string, string> {
  return Object.fromEntries([...tags].filter(([key]) => !OUR_TAGS.has(key)));
}

/** @throws HearsayError `ERR_OPTION`, `ERR_META_TOO_LARGE` */
export async function changeTags(
  node: Tagged,
  set: Readonly<Record<string, string>>,
  remove: readonly string[],
): Promise<void> {
  const tags = new Map([...Object.entries(givenTags(node.local)), ...Object.entries(set)]);
  for (const key of remove) tags.delete(key);
  await node.setTags(Object.fromEntries(tags));
}
