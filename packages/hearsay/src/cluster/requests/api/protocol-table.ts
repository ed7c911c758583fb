/**
 * The name and the events of the request protocol, for the types of `Driver` and `GossipNode`.
 * @module
 */
import type { Requests, RequestsEvent } from "../protocol/index.ts";

declare module "../../../runtime/driver/protocol-types.ts" {
  interface ProtocolTables {
    requests: [Requests, "requests", RequestsEvent];
  }
}
