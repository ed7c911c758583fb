/**
 * The production code that the model runs.
 * @module
 */
export { AgreementProtocol } from "../../../agreement/index.ts";
export { LeasedViewSource } from "../../ownership/leased-view-source.ts";
