/**
 * The production code that the model runs.
 * @module
 */
export { AgreementProtocol } from "../../../protocols/locks/agreement/index.ts";
export { LeasedViewSource } from "../../rings/leased-view-source.ts";
