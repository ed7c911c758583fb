/**
 * The production code that the model runs.
 * @module
 */
export { AgreementProtocol } from "../../protocol/index.ts";
export { LeasedViewSource } from "../../../rings/api/leased-view-source.ts";
export { LAST_WRITER, MapStore } from "../../../../gossip/maps/protocol/index.ts";
export { UpdatesProtocol } from "../../../updates/protocol/index.ts";
