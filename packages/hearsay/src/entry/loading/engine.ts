/**
 * What the first `start()` loads.
 * @module
 */
export { ENGINE } from "../../runtime/index.ts";
