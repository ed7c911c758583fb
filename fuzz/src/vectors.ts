/**
 * Loads the recorded traffic of real memberlist and Serf nodes, for use as seeds.
 * @module
 */
import { readdirSync, readFileSync } from "node:fs";

const FOLDER = new URL("../../packages/hearsay/src/core/codec/test/vectors/", import.meta.url);

interface Vector {
  readonly transport: "udp" | "tcp";
  readonly hex: string;
}

export function vectors(transport: Vector["transport"]): Uint8Array[] {
  const inputs = new Map<string, Uint8Array>();
  for (const file of readdirSync(FOLDER).sort()) {
    const { vectors: all } = JSON.parse(readFileSync(new URL(file, FOLDER), "utf8")) as {
      vectors: readonly Vector[];
    };
    for (const vector of all) {
      if (vector.transport === transport) inputs.set(vector.hex, bytes(vector.hex));
    }
  }
  return [...inputs.values()];
}

/** Decodes hexadecimal digits, which may be separated by spaces. */
export function bytes(hex: string): Uint8Array {
  return new Uint8Array(Buffer.from(hex.replaceAll(" ", ""), "hex"));
}
