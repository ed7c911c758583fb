/**
 * Runs the test suite that Keyv publishes for storage adapters. The stores that the suite creates
 * alternate between two nodes.
 * @module
 */
import { createKeyvStore } from "@hearsay/adapters/keyv";
import keyvTestSuite, { keyvIteratorTests } from "@keyv/test-suite";
import { Keyv } from "keyv";
import * as vitest from "vitest";
import { closeAll, startNodes } from "./nodes.mjs";

const nodes = await startNodes(["a", "b"]);
let count = 0;
const store = () => createKeyvStore(nodes[count++ % 2]);

await Promise.all([store().ready(), store().ready()]);
vitest.afterAll(() => closeAll(nodes));
keyvTestSuite(vitest, Keyv, store);
keyvIteratorTests(vitest, Keyv, store);
