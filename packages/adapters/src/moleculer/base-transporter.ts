/**
 * The moleculer base class that every transporter extends.
 * @module
 */
// Old versions have no named exports, so a named import would fail before the version is checked.
import moleculer from "moleculer";
import type { Transporters } from "moleculer";
import { requireVersion } from "../node/versions.ts";

/** Importing this module throws `ERR_OPTION` if the installed moleculer is too old. */
export const BaseTransporter: typeof Transporters.Base = usableBase();

function usableBase(): typeof Transporters.Base {
  // Before 0.14.32, moleculer reads a stream to its end immediately, ignoring back-pressure from
  // the transporter.
  requireVersion("moleculer", moleculer.ServiceBroker.MOLECULER_VERSION, "0.14.32");
  return moleculer.Transporters.Base;
}
