/**
 * The class of moleculer that each transporter extends.
 * @module
 */
// Not by name: old versions have no named exports, and the import would fail before the check of the version.
import moleculer from "moleculer";
import type { Transporters } from "moleculer";
import { requireVersion } from "../node/versions.ts";

/** The import of this module throws `ERR_OPTION` if the program's moleculer is too old. */
export const BaseTransporter: typeof Transporters.Base = usableBase();

function usableBase(): typeof Transporters.Base {
  // Versions of moleculer before 0.14.32 read a stream to its end at once, whether the transporter
  // can send it or not.
  requireVersion("moleculer", moleculer.ServiceBroker.MOLECULER_VERSION, "0.14.32");
  return moleculer.Transporters.Base;
}
