/**
 * `hearsay/node`: the Node.js implementations of sockets, the clock, entropy and DNS.
 * @module
 */

export { nodePorts } from "../node/platform/node-ports.ts";
