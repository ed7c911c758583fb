/**
 * The production code that the model runs.
 * @module
 */
export { AgreementProtocol } from "../../../agreement/index.ts";
export { LeasedOutlook } from "../../ownership/leased-outlook.ts";
