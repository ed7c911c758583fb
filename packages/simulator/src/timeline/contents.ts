/**
 * Turns messages and events into the names and fields that an application knows: a request gets
 * its handler and its value, and a batch of a topic gets its messages.
 * @module
 */
import { decodeUtf8 } from "../../../hearsay/src/core/codec/index.ts";
import { isBytes } from "../../../hearsay/src/core/kernel/index.ts";
import type { Message } from "../../../hearsay/src/core/kernel/index.ts";
import { unpackPayloads } from "../../../hearsay/src/gossip/broadcast/packed-payloads.ts";
import { FieldCopier } from "./field-copier.ts";

export interface Content {
  readonly type: string;
  readonly name: string | undefined;
  readonly fields: Record<string, unknown>;
  /** The approximate memory of the fields. */
  readonly bytes: number;
}

/** The fields that name a handler, a topic or a store. */
const NAME_FIELDS = ["handler", "topic", "store", "map"];
/** Larger JSON stays bytes, because only its beginning would be kept. */
const MAX_PARSED_BYTES = 64 << 10;

export function contentOf(message: Message): Content {
  const copier = new FieldCopier();
  const { type: _type, ...fields } = copier.fields(message);
  const { payload, payloads, isJson } = message as Message & Record<string, unknown>;
  const name = takeName(fields);
  if (isBytes(payload) && typeof isJson === "boolean") {
    fields.value = isJson ? copier.value(parsed(payload)) : fields.payload;
    delete fields.payload;
    delete fields.isJson;
  } else if (isBytes(payloads) && name !== undefined) {
    const values: Uint8Array[] = [];
    const count = unpackPayloads(payloads, (start, end) =>
      values.push(payloads.subarray(start, end)),
    );
    if (count >= 0) fields.payloads = copier.value(values);
  }
  return { type: message.type, name, fields, bytes: copier.bytes };
}

/** Moves the name out of the fields. A name in a nested record, or in a list of one, stays there. */
function takeName(fields: Record<string, unknown>): string | undefined {
  const key = nameField(fields);
  if (key !== undefined) {
    const name = fields[key] as string;
    delete fields[key];
    return name;
  }
  const names = new Set<string>();
  for (const inner of Object.values(fields).flat()) {
    if (typeof inner !== "object" || inner === null) continue;
    const record = inner as Record<string, unknown>;
    const field = nameField(record);
    if (field !== undefined) names.add(record[field] as string);
  }
  return names.size === 1 ? [...names][0] : undefined;
}

function nameField(fields: Record<string, unknown>): string | undefined {
  return NAME_FIELDS.find((key) => typeof fields[key] === "string" && fields[key] !== "");
}

function parsed(json: Uint8Array): unknown {
  if (json.length > MAX_PARSED_BYTES) return json;
  try {
    return JSON.parse(decodeUtf8(json));
  } catch {
    return json;
  }
}
