/**
 * Holds `docs/wire/memberlist.md` to the code: its examples decode, its limits are the defaults.
 * @module
 */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import * as codec from "../../core/codec/index.ts";
import { encode } from "../../core/kernel/index.ts";
import type { MessageType } from "../../core/kernel/index.ts";
import { fromHex, toHex } from "../../core/codec/test/vectors.ts";
import * as userMessages from "../messaging/wire.ts";
import * as wire from "./wire.ts";

const page = readFileSync(
  new URL("../../../../../docs/wire/memberlist.md", import.meta.url),
  "utf8",
);

/** The cells of the rows that match, code marks taken off. */
function rows(pattern: RegExp): string[][] {
  return [...page.matchAll(pattern)].map((match) => match.slice(1));
}

const messages = [...wire.MEMBERSHIP_MESSAGES, wire.ERROR_REPLY] as unknown as MessageType[];

test("every message has an example, and it is one", () => {
  const examples = rows(/^\| (\w+) +\| `([0-9a-f]+)` +\|$/gm);
  expect(examples.map(([type]) => type).toSorted()).toEqual(
    messages.map(({ type }) => type).toSorted(),
  );
  for (const [name, hex] of examples as [string, string][]) {
    const bytes = fromHex(hex);
    const type = messages.find(({ prefix }) => prefix[0] === bytes[0]) as MessageType;
    const message = type.decode(bytes, 1, bytes.length);
    expect(message.type).toBe(name);
    expect(toHex(encode(type, message))).toBe(hex);
  }
});

test("every struct of a stream has an example, and it is one", () => {
  const structs: Readonly<Record<string, codec.Field<unknown>>> = {
    pushPullHeader: wire.PUSH_PULL_HEADER as codec.Field<unknown>,
    pushNodeState: wire.PUSH_NODE_STATE as codec.Field<unknown>,
    userMessageHeader: userMessages.USER_MESSAGE_HEADER as codec.Field<unknown>,
  };
  const examples = rows(/^\| (\w+) +\| .* \| `([0-9a-f]+)` +\|$/gm);
  expect(examples.map(([name]) => name)).toEqual(Object.keys(structs));
  for (const [name, hex] of examples as [string, string][]) {
    const reader = new codec.Reader(fromHex(hex));
    structs[name]?.read(reader);
    expect(reader.left).toBe(0);
  }
});

test("the limits of a packet on the page are the defaults", () => {
  const { depth, messages: max, inflatedBytes } = codec.DEFAULT_LAYER_LIMITS;
  expect(page).toContain(
    `One packet may have ${depth} nested compounds and compressions, ${max} messages, and ${inflatedBytes / 1024} KiB after decompression`,
  );
});
