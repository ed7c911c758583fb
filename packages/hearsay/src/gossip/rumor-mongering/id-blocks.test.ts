import { expect, test } from "vitest";
import { idBlocksOf, ID_BLOCK, idsOf, includesId, inPackets } from "./id-blocks.ts";
import { PACKET_OVERHEAD } from "./wire.ts";

const IDS = ["ann", "bob"].flatMap((origin) =>
  [0, 7].flatMap((epoch) =>
    [1, 8, 255, 256, 2 ** 32 - 1].map((number) => ({ origin, epoch, number })),
  ),
);

test("blocks hold exactly their ids", () => {
  const some = IDS.filter((_, i) => i % 3 > 0);
  expect(idsOf(idBlocksOf(some))).toEqual(some);
  expect(IDS.filter((id) => includesId(idBlocksOf(some), id))).toEqual(some);
});

test("missing bytes of a block name no rumor", () => {
  expect(idsOf([{ origin: "ann", epoch: 0, index: 0, bits: undefined }])).toEqual([]);
});

test("blocks are split into packets that fit", () => {
  const packets = inPackets(idBlocksOf(IDS), 128);
  expect(idsOf(packets.flat())).toEqual(IDS);
  for (const blocks of packets) {
    const bytes = blocks.reduce((sum, block) => sum + ID_BLOCK.sizeOf(block), PACKET_OVERHEAD);
    expect(bytes).toBeLessThanOrEqual(128);
  }
});
