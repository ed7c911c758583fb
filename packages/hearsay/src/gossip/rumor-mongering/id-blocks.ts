/**
 * Sets of rumor ids as bit vectors, so that one datagram can name thousands of rumors.
 *
 *     [origin, epoch, index, bits]     bit i stands for the number 256 × index + i
 * @module
 */
import { bytes, int, record } from "../../core/codec/index.ts";
import type { Field } from "../../core/codec/index.ts";
import { PUBLICATION_ID_FIELDS } from "../broadcast/publication.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import { MAX_RUMORS, PACKET_OVERHEAD } from "./wire.ts";

const BLOCK_BYTES = 32;
const BLOCK_IDS = 8 * BLOCK_BYTES;

export interface IdBlock {
  readonly origin: string;
  readonly epoch: number;
  readonly index: number;
  readonly bits: Uint8Array | undefined;
}

export const ID_BLOCK: Field<IdBlock> = record<IdBlock>({
  origin: PUBLICATION_ID_FIELDS.origin,
  epoch: PUBLICATION_ID_FIELDS.epoch,
  index: int(0, indexOf(0xffff_ffff)),
  bits: bytes(BLOCK_BYTES),
});

export function idBlocksOf(ids: readonly PublicationId[]): IdBlock[] {
  const byOrigin = new Map<string, (IdBlock & { bits: Uint8Array })[]>();
  for (const id of ids) {
    const { origin, epoch, number } = id;
    let blocks = byOrigin.get(origin);
    if (blocks === undefined) byOrigin.set(origin, (blocks = []));
    let block = blocks.find((one) => covers(one, id));
    if (block === undefined) {
      block = { origin, epoch, index: indexOf(number), bits: new Uint8Array(BLOCK_BYTES) };
      blocks.push(block);
    }
    block.bits[byteOf(number)] = (block.bits[byteOf(number)] ?? 0) | maskOf(number);
  }
  return [...byOrigin.values()].flat();
}

export function idsOf(blocks: readonly IdBlock[]): PublicationId[] {
  const ids: PublicationId[] = [];
  for (const block of blocks) {
    const { origin, epoch, index } = block;
    for (let number = index * BLOCK_IDS; indexOf(number) === index; number++) {
      if (isSet(block, number)) ids.push({ origin, epoch, number });
    }
  }
  return ids;
}

export function includesId(blocks: readonly IdBlock[], id: PublicationId): boolean {
  return blocks.some((block) => covers(block, id) && isSet(block, id.number));
}

/** Splits blocks into lists that each fit into a packet. */
export function inPackets(blocks: readonly IdBlock[], packetBytes: number): IdBlock[][] {
  const packets: IdBlock[][] = [];
  let packet: IdBlock[] = [];
  let remainingBytes = 0;
  for (const block of blocks) {
    const size = ID_BLOCK.sizeOf(block);
    if (PACKET_OVERHEAD + size > packetBytes) continue;
    if (size > remainingBytes || packet.length === MAX_RUMORS) {
      packets.push((packet = []));
      remainingBytes = packetBytes - PACKET_OVERHEAD;
    }
    packet.push(block);
    remainingBytes -= size;
  }
  return packets;
}

function covers(block: IdBlock, { origin, epoch, number }: PublicationId): boolean {
  return block.index === indexOf(number) && block.epoch === epoch && block.origin === origin;
}

function isSet({ bits }: IdBlock, number: number): boolean {
  return ((bits?.[byteOf(number)] ?? 0) & maskOf(number)) !== 0;
}

function indexOf(number: number): number {
  return Math.floor(number / BLOCK_IDS);
}

function byteOf(number: number): number {
  return (number % BLOCK_IDS) >> 3;
}

function maskOf(number: number): number {
  return 1 << (number % 8);
}
