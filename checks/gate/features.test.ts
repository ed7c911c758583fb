import { expect, test } from "vitest";
import { root } from "../../scripts/bootstrap.mjs";
import { treeFiles } from "./changed-files.mjs";
import { changedFeatures, FEATURES, featuresOf, testsFor } from "./features.mjs";

const files = treeFiles(root);
const slow = files.filter((file) => file.endsWith(".slow.test.ts"));

const LIBRARY = "packages/hearsay/src";
const CAMPAIGN = "packages/simulator/src/campaign/gossip.slow.test.ts";

test("each path of the table exists", () => {
  const paths = Object.values(FEATURES).flat();
  expect(paths.filter((path) => !files.some((file) => file.startsWith(path)))).toEqual([]);
});

test("each source and each test of a package belongs to a feature", () => {
  const sources = files.filter((file) => /^packages\/[^/]+\/src\/.+\.tsx?$/u.test(file));
  expect(sources.filter((file) => featuresOf(file).length === 0)).toEqual([]);
});

test("a change of the gossip node's options selects the slow tests of gossip nodes only", () => {
  const selected = testsFor([`${LIBRARY}/gossip/node/api/gossip-options.ts`], slow);
  expect(selected).toContain(CAMPAIGN);
  expect(selected).toContain("packages/simulator/src/programs/gossip/joining.slow.test.ts");
  expect(selected.filter((file) => !file.includes("/gossip"))).toEqual([]);
});

test("the innermost folder decides, and can belong to two features", () => {
  expect(featuresOf(`${LIBRARY}/coordination/locks/new.ts`)).toEqual(["locks and jobs"]);
  expect(featuresOf(`${LIBRARY}/gossip/topic/new.ts`)).toEqual(["gossip node", "topics"]);
});

test("a changed test selects itself, a helper selects its feature, and a page selects nothing", () => {
  expect(testsFor([CAMPAIGN], slow)).toEqual([CAMPAIGN]);
  const helper = "packages/simulator/src/test/gossip-campaign/checkers.ts";
  expect(changedFeatures([helper])).toEqual(["gossip node"]);
  expect(testsFor(["README.md", "checks/promises/README.md"], slow)).toEqual([]);
});
