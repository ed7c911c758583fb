/**
 * Node's HTTPS client, in a file of its own: TLS takes a while to load, and a file with stored bytecode cannot call `import()` for a
 * module outside the bundle.
 * @module
 */
export { request as httpsRequest } from "node:https";
