/**
 * The production code that the model runs.
 * @module
 */
export { AgreementProtocol } from "../../../../protocols/locks/agreement/index.ts";
export { LeasedViewSource } from "../../rings/leased-view-source.ts";
export { LAST_WRITER, MapStore } from "../../../../protocols/maps/replication/index.ts";
export { UpdatesProtocol } from "../../../../protocols/maps/updates/index.ts";
