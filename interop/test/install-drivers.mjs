/**
 * Installs the drivers of `postgres-drivers.test.ts` before that file starts, because its network has no registry.
 * @module
 */
import { install } from "../../checks/packages/frameworks/sets.mjs";

/** @returns {Promise<void>} */
export async function setup() {
  await install("drivers");
}
