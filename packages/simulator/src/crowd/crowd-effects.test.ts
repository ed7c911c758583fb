/** What a tenant of your own can use in a crowd. */
import { expect, test } from "vitest";
import {
  addressParts,
  NEVER,
  NO_CHANNELS,
  NO_PEER,
  parseAddress,
} from "../../../hearsay/src/core/kernel/index.ts";
import type {
  PeerId,
  Peers,
  Tenant,
  TenantEffects,
} from "../../../hearsay/src/core/kernel/index.ts";
import { Crowd } from "./crowd.ts";

const [A, B] = [0 as PeerId, 1 as PeerId];

/** Two nodes. `act` runs as an input of A; `inputs` has what both get from it. */
function crowdOf() {
  const inputs: string[] = [];
  let action: ((effects: TenantEffects) => void) | undefined;
  const tenantOf = (name: string): Tenant => ({
    name: "own",
    wire: { messages: [] },
    deadline: NEVER,
    handle(input, _now, _rng, effects) {
      if (input.type === "command") action?.(effects);
      if (input.type === "linkFree") inputs.push(`${name}: linkFree`);
      if (input.type === "message") inputs.push(`${name}: ${input.carrier} from ${input.from}`);
    },
  });
  const crowd = new Crowd({ seed: 1, size: 2, tenants: ({ name }) => [tenantOf(name)] });
  const act = (what: typeof action): string[] => {
    action = what;
    crowd.command(A, "own", { type: "act" });
    crowd.run(1000);
    return inputs.splice(0);
  };
  return { crowd, act };
}

test("a message reaches a node by its address or on a link, and has the address of its sender", () => {
  const { crowd, act } = crowdOf();
  const message = { type: "hello" };
  expect(act((effects) => effects.sendTo(crowd.peers.addressOf(B), message))).toEqual([
    "n1: datagram from 10.0.0.1:7946",
  ]);
  act((effects) => effects.link(B));
  expect(act((effects) => effects.sendLinked(B, message))).toEqual(["n1: link from 10.0.0.1:7946"]);
});

test("a message to an address at which no node is, is lost", () => {
  const { act } = crowdOf();
  const nowhere = parseAddress("10.0.0.9:7946");
  expect(act((effects) => effects.sendTo(nowhere, { type: "hello" }))).toEqual([]);
});

test("a link that is up is always free", () => {
  const { act } = crowdOf();
  expect(act((effects) => effects.awaitLink(B))).toEqual([]);
  act((effects) => effects.link(B));
  expect(act((effects) => effects.awaitLink(B))).toEqual(["n0: linkFree"]);
});

test.each(["gossip", "offer", "dial", "write", "writePart", "finish", "abort"] as const)(
  "the effect %s is refused, with a hint to `World`",
  (name) => {
    expect(() => crowdOf().act((effects) => (effects[name] as () => void)())).toThrow(
      `a Crowd does not support the effect ${name}; run this protocol in a World`,
    );
  },
);

test("each peer has one name, address and slot, and no channel or checksum can be changed", () => {
  const peers: Peers = crowdOf().crowd.peers;
  const address = parseAddress("10.0.0.2:7946");
  expect([peers.at(address), peers.slotOf(B), peers.nextNamed(B)]).toEqual([B, 1, NO_PEER]);
  expect(peers.partsOf(B)).toEqual(addressParts(address));
  for (const other of ["10.0.0.3:7946", "10.0.0.2:1"]) {
    expect(peers.at(parseAddress(other))).toBe(NO_PEER);
  }
  const channels = peers.channelsOf(B);
  peers.setChannels(B, NO_CHANNELS);
  peers.setChecksums(B, true);
  expect([peers.channelsOf(B), peers.checksums(B)]).toEqual([channels, false]);
});
