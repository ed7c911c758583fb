/**
 * Parses the address of an HTTP API.
 * @module
 */
import type { HostPort } from "./host-port.ts";
import { DEFAULT_HTTP } from "./options.ts";
import { hostPort } from "./rules.ts";

export const API_ADDRESS = hostPort(DEFAULT_HTTP);

export const DEFAULT_API = API_ADDRESS.read(DEFAULT_HTTP) as HostPort;
