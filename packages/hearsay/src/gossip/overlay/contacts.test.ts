import { expect, test } from "vitest";
import { PeerTable } from "../../core/composition/index.ts";
import { parseAddress, RecordedEffects, Sfc32 } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { ContactMessage } from "./probes.ts";
import { Contacts } from "./contacts.ts";

test("a node stops probing a contact that is its own second address", () => {
  const self = { name: "self", address: parseAddress("10.0.0.1:7946") };
  const [alias, other] = [parseAddress("10.0.1.1:7946"), parseAddress("10.0.0.2:7946")];
  const [rng, effects] = [new Sfc32(1), new RecordedEffects<ContactMessage>()];
  const contacts = new Contacts(self, new PeerTable());
  contacts.set([{ address: alias }, { address: other }], 0 as Instant, rng, effects);
  const { number } = effects.take().find((effect) => effect.type === "sendTo")!.message;
  const reply = { type: "probeReply", number, sender: self, isBusy: false, referrals: [] } as const;
  expect(contacts.onReply(reply, effects)).toBeUndefined();
  contacts.onTimeout(true, contacts.deadline, rng, effects);
  expect(effects.take()).toMatchObject([{ type: "sendTo", address: other }]);
});

test.for([1, 8])(
  "%i silent peers stay among the lost peers, however many others close",
  (count) => {
    const entry = (name: string, i: number) => ({
      name,
      address: parseAddress(`10.0.0.1:${1 + i}`),
    });
    const isGone = ({ name }: { name: string }) => name === "closed";
    const contacts = new Contacts(entry("self", 999), new PeerTable(), 5000, isGone);
    const rng = new Sfc32(1);
    for (let i = 0; i < 100; i++)
      contacts.lose(entry(i >= 50 && i < 50 + count ? "silent" : "closed", i), 0 as Instant, rng);
    expect(contacts.remembered.filter((peer) => !isGone(peer))).toHaveLength(count);
  },
);
