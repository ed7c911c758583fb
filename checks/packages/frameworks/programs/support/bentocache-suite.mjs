/**
 * Runs the test suite that bentocache publishes for drivers. The drivers that the suite creates
 * alternate between two nodes.
 * @module
 */
import { hearsayDriver } from "@hearsay/adapters/bentocache";
import { assert } from "@japa/assert";
import { configure, run, test } from "@japa/runner";
import { registerCacheDriverTestSuite } from "bentocache/test_suite";
import { closeAll, startNodes } from "./nodes.mjs";

const nodes = await startNodes(["a", "b"]);
await Promise.all(nodes.map((node) => hearsayDriver(node).ready()));
let count = 0;
const createDriver = (config) => hearsayDriver(nodes[count++ % 2]).factory(config);

configure({
  files: () => [new URL(import.meta.url)],
  plugins: [assert()],
  importer() {
    test.group("hearsayDriver", (group) => {
      registerCacheDriverTestSuite({ test, group, createDriver });
    });
  },
});
await run();
await closeAll(nodes);
