/**
 * Detects members that keep their rows in another schema. All schemas of a database share the
 * discovery table, so such nodes form one cluster. They must not accept each other's rows or
 * cursors.
 * @module
 */
import type { PeerId } from "../../../core/kernel/index.ts";
import { declare, notify } from "./state.ts";
import type { Step } from "./state.ts";

// These names are declared in the directory, and no map can have such a name. A node whose database
// has no schema name declares neither.
const HAS_SCHEMA = "~schema";
const IN_SCHEMA = "~schema ";

export function declareSchema(step: Step): void {
  const { schema } = step.parts;
  if (schema === undefined) return;
  declare(step, IN_SCHEMA + schema, true);
  declare(step, HAS_SCHEMA, true);
}

export function hasOtherSchema({ parts }: Pick<Step, "parts">, peer: PeerId): boolean {
  const { schema, directory } = parts;
  if (schema === undefined) return false;
  const all = directory.membersWith("durable", HAS_SCHEMA);
  const same = directory.membersWith("durable", IN_SCHEMA + schema);
  return all.length > same.length && all.includes(peer) && !same.includes(peer);
}

/** Reports a member if the name that it has declared shows that it uses another schema. */
export function reportOtherSchema(step: Step, peer: PeerId, name: string): void {
  const { schema: expected, peers } = step.parts;
  if (expected === undefined || !name.startsWith(IN_SCHEMA)) return;
  const received = name.slice(IN_SCHEMA.length);
  if (received === expected) return;
  notify(step, { type: "databaseDiffers", member: peers.nameOf(peer), expected, received });
}
