/**
 * What the first `start()` loads.
 * @module
 */
export { ENGINE } from "../../api/index.ts";
