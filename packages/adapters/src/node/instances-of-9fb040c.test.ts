/** Members that greet and answer as the adapters of 9fb040c did. */
import { HearsayError } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterEach, expect, test, vi } from "vitest";
import { withThreeNodes } from "../test/cluster.ts";
import { reportOldInstances } from "./instances-of-9fb040c.ts";
import { programNode } from "./program-node.ts";

afterEach(() => void vi.restoreAllMocks());

function troublesOf(node: HearsayNode): string[] {
  const troubles: string[] = [];
  vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  node.on("trouble", ({ error }) => void troubles.push(error.message));
  reportOldInstances(programNode(node), "chat");
  return troubles;
}

const NAMES_B = [expect.stringMatching(/^b runs .* 9fb040c.*update .* on b$/u)];

test("an old instance that greets gets an error each time, and is named once", async () => {
  await withThreeNodes(async ([a, b]) => {
    const troubles = troublesOf(a);
    for (let i = 0; i < 3; i++) {
      const greeting = b.streamFrom("a", "chat greeting", { run: "1" }).next();
      await expect(greeting).rejects.toMatchObject({ code: "ERR_HANDLER" });
    }
    expect(troubles).toEqual(NAMES_B);
  });
});

test("an old instance that has greeted before the adapter opened is named, and a new one is not", async () => {
  await withThreeNodes(async ([a, b, c], cluster) => {
    const met = vi.fn<() => void>();
    b.handle("chat greeting", async function* () {
      yield met();
    });
    const troubles = [troublesOf(c), troublesOf(a)];
    await cluster.sleep("1s");
    expect(troubles).toEqual([NAMES_B, NAMES_B]);
    expect(met).not.toHaveBeenCalled();
  });
});

test("an old instance whose first answer does not come in time is asked again", async () => {
  await withThreeNodes(async ([a, b], cluster) => {
    b.handle("chat greeting", async function* () {
      yield 1;
    });
    const late = new HearsayError("ERR_TIMEOUT", "no answer");
    vi.spyOn(a, "requestTo").mockRejectedValueOnce(late).mockRejectedValueOnce(late);
    const troubles = troublesOf(a);
    await cluster.sleep("1s");
    expect(troubles).toEqual(NAMES_B);
  });
});
