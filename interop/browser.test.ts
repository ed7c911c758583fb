/** The simulator prints the same in a browser as in Node, to the last byte. */
import { expect, test } from "vitest";
import { lacksChromium } from "./test/chromium.ts";
import { BrowserPage } from "./test/page.ts";
import { clusterStory, crowdStory, stormStory } from "./test/story.mjs";

type Story = (...args: readonly unknown[]) => string;

test.skipIf(lacksChromium)(
  "the same seed gives the same trace in Node and in Chromium",
  async () => {
    const browser = await BrowserPage.open();
    try {
      const stories = [
        ["clusterStory", "bytes", 1],
        ["clusterStory", "objects", 1],
        ["crowdStory", 1],
        ["stormStory", "bytes", 1],
        ["stormStory", "objects", 1],
      ] as const;
      const there = await browser.page.evaluate((reported) => {
        const { story } = globalThis as unknown as { story: Record<string, Story> };
        return reported.map(([name, ...args]) => story[name]?.(...args) ?? "");
      }, stories);
      const here = [
        clusterStory("bytes", 1),
        clusterStory("objects", 1),
        crowdStory(1),
        stormStory("bytes", 1),
        stormStory("objects", 1),
      ];
      for (const [i, story] of here.entries()) {
        expect(story.length).toBeGreaterThan(10_000);
        expect(there[i] === story ? "the same" : firstDifference(story, there[i] as string)).toBe(
          "the same",
        );
      }
      // Both wire modes give the same, and another seed gives something else.
      expect(here[0]).toBe(here[1]);
      expect(here[3]).toBe(here[4]);
      expect(clusterStory("objects", 2)).not.toBe(here[1]);
    } finally {
      await browser.close();
    }
  },
);

function firstDifference(a: string, b: string): string {
  const [left, right] = [a.split("\n"), b.split("\n")];
  const at = left.findIndex((line, i) => line !== right[i]);
  return `line ${at + 1}: ${left[at]} here, ${right[at]} there`;
}
