import { expect, test } from "vitest";
import { root } from "../../scripts/bootstrap.mjs";
import { treeFiles } from "./changed-files.mjs";
import { changedFeatures, featuresOf, SHARED_PATHS, testsFor } from "./features.mjs";

const files = treeFiles(root);
const slow = files.filter((file) => file.endsWith(".slow.test.ts"));

const LIBRARY = "packages/hearsay/src";
const JOINING = `${LIBRARY}/gossip/node/simulated/joining.slow.test.ts`;

test("each path of the table exists", () => {
  const paths = SHARED_PATHS.flatMap(({ feature, path }) => [`${LIBRARY}/${feature}/`, path]);
  expect(paths.filter((path) => !files.some((file) => file.startsWith(path)))).toEqual([]);
});

test("each source and each test of a package belongs to a feature", () => {
  const sources = files.filter((file) => /^packages\/[^/]+\/src\/.+\.tsx?$/u.test(file));
  expect(sources.filter((file) => featuresOf(file).length === 0)).toEqual([]);
});

test("a change of the gossip node's options selects the slow tests of gossip nodes only", () => {
  const selected = testsFor([`${LIBRARY}/gossip/node/api/gossip-options.ts`], slow);
  expect(selected).toContain(JOINING);
  expect(selected.filter((file) => !file.includes("/gossip/"))).toEqual([]);
});

test("a new folder is a feature, and the table adds the features that test a folder", () => {
  expect(featuresOf(`${LIBRARY}/cluster/queues/api/new.ts`)).toEqual(["cluster/queues"]);
  expect(featuresOf(`${LIBRARY}/gossip/topic/new.ts`)).toEqual([
    "gossip/topic",
    "gossip/node",
    "cluster/topics",
  ]);
});

test("a changed test selects itself, a helper selects its feature, and a page selects nothing", () => {
  expect(testsFor([JOINING], slow)).toEqual([JOINING]);
  const helper = `${LIBRARY}/gossip/node/test/gossip-stage.ts`;
  expect(changedFeatures([helper])).toEqual(["gossip/node"]);
  expect(testsFor(["README.md", "checks/promises/README.md"], slow)).toEqual([]);
});
