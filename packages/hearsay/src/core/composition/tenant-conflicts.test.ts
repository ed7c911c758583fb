import { expect, test } from "vitest";
import { channel, HearsayError, parseAddress } from "../kernel/index.ts";
import type { Channel, MessageType, Tenant, TenantWire } from "../kernel/index.ts";
import { NodeMachine } from "./node-machine.ts";
import { PeerTable } from "./peer-table.ts";
import { borrowedLetter } from "./tenant-conflicts.ts";

function tenant(name: string, letter: string | undefined, wire: Partial<TenantWire> = {}): Tenant {
  const own = letter === undefined ? {} : { channel: letter as Channel };
  return {
    name,
    wire: { messages: [], ...own, ...wire },
    deadline: Infinity as never,
    handle() {},
  };
}

function errorOf(...tenants: Tenant[]): HearsayError | undefined {
  try {
    const address = parseAddress("10.0.0.1:1");
    void new NodeMachine({ name: "a", address, peers: new PeerTable(), tenants });
    return undefined;
  } catch (error) {
    expect(error).toBeInstanceOf(HearsayError);
    return error as HearsayError;
  }
}

test("two tenants of one letter: the error says which two, and which letters are free", () => {
  const error = errorOf(tenant("votes", "t"), tenant("locks", "q"), tenant("leases", "t"));
  expect(error).toMatchObject({ code: "ERR_TENANT", option: "tenants", received: "t" });
  expect(error?.message).toBe(
    'tenants "votes" and "leases" both want the channel letter "t"; free letters for protocols of your own: u, x, y',
  );
});

test("no tenant can have the letter that means: reads no datagrams", () => {
  expect(errorOf(tenant("votes", "z"))?.code).toBe("ERR_TENANT");
});

test("two tenants of one name, whatever their letters", () => {
  expect(errorOf(tenant("votes", "t"), tenant("locks", "u"))).toBeUndefined();
  const error = errorOf(tenant("votes", "t"), tenant("votes", "u"));
  expect(error).toMatchObject({ code: "ERR_TENANT", received: "votes" });
});

test("two tenants that read the same messages or streams", () => {
  const ping = { type: "ping", prefix: [0] } as unknown as MessageType;
  const both = errorOf(
    tenant("a", undefined, { messages: [ping] }),
    tenant("b", "t", { messages: [ping] }),
  );
  expect(both?.message).toBe('tenants "a" and "b" both read messages that begin with the bytes 0');
  const streams = errorOf(
    tenant("a", undefined, { streams: [6] }),
    tenant("b", "t", { streams: [6] }),
  );
  expect(streams?.message).toBe(
    'tenants "a" and "b" both read streams that begin with the bytes 6',
  );
});

test("the letter of a protocol of hearsay's is borrowed, unless it is that protocol", () => {
  expect(borrowedLetter(tenant("votes", "f"))?.message).toMatch(/letter "f".* hearsay's "flood"/);
  expect(borrowedLetter(tenant("flood", "f"))).toBeUndefined();
  expect(borrowedLetter(tenant("votes", channel("t")))).toBeUndefined();
  expect(borrowedLetter(tenant("votes", undefined))).toBeUndefined();
});
