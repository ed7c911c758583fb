/** Recordings contain no key while members rotate and list their keys, and they still replay. */
import { expect, test } from "vitest";
import { decodeBase64, encodeBase64 } from "../index.ts";
import { readRecording } from "../../recording/index.ts";
import { replayNode } from "../../../node/machine/replayed-node.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const keyOf = (seed: number): Uint8Array => Uint8Array.from({ length: 32 }, (_, i) => seed + 3 * i);
const textOf = (bytes: Uint8Array): string =>
  Array.from(bytes, (b) => String.fromCharCode(b)).join("");

test.each([
  { compression: false, maxBytes: 1 << 26 },
  { compression: true, maxBytes: 65_536 },
])("no form of a key is recorded: %o", async ({ compression, maxBytes }) => {
  const [old, next] = [keyOf(1), keyOf(101)];
  const files: string[] = [];
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes: HearsayNode[] = [];
    for (const name of ["a", "b", "c"]) {
      let file = 0;
      const sink = {
        begin: (): void => void (file = files.push("") - 1),
        write: (text: string): void => void (files[file] += text),
      };
      const recording = { sink, maxBytes, payloads: true };
      const seeds = name === "a" ? [] : ["a"];
      const options = { name, seeds, compression, recording, encryption: { keys: [old] } };
      nodes.push(await cluster.launch({ preset: "local", ...options }));
    }
    await cluster.until(() => nodes.every((node) => node.members().length === 3));
    const { keys } = (nodes[0] as HearsayNode).serf;
    // So many that a small recording starts again while keys are in the state.
    for (let i = 0; i < 40; i++) await keys.install(next);
    await keys.use(next);
    await keys.remove(old);
    expect([...(await keys.list()).keys]).toEqual([[encodeBase64(next), 3]]);
    await cluster.sleep("1s");
  });
  expect(files.length > 3).toBe(maxBytes === 65_536);
  const all = files.join("");
  const decoded = Array.from(all.matchAll(/"\$bytes":"([^"]*)"/g), ([, base64 = ""]) => {
    return textOf(decodeBase64(base64) as Uint8Array);
  }).join("");
  expect(decoded).toContain("PrimaryKey");
  for (const key of [old, next]) {
    const hex = Array.from(key, (byte) => byte.toString(16).padStart(2, "0")).join("");
    const forms = [textOf(key), encodeBase64(key), hex, key.join()];
    const pieces = forms.flatMap((form) => [form.slice(0, 14), form.slice(-14)]);
    expect(pieces.filter((piece) => all.includes(piece) || decoded.includes(piece))).toEqual([]);
  }
  for (const file of files) {
    const { replayer } = replayNode(readRecording(file));
    for (let step = replayer.step(); step !== undefined; step = replayer.step()) {
      expect(step.difference).toBeUndefined();
    }
  }
});
