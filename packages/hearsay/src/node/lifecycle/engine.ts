/**
 * The resolved node options in the form that `hearsay/runtime` exports. Nodes do not use `ENGINE`,
 * which remains only because version 0.2 exported it.
 * @module
 */
import { StreamEnvelope } from "../../core/codec/index.ts";
import { chooseOwnAddress } from "../../gossip/bootstrap/api/own-address.ts";
import { settle } from "../events/outcomes.ts";
import { Driver } from "../running/public-driver.ts";
import type { NodeOptions } from "../options/node-options.ts";
import { checkNodeOptions } from "../options/resolve-options.ts";
import type { CheckedNodeOptions } from "../options/resolve-options.ts";
import { logChosenAddress, reportRefusal } from "../../runtime/driver/reports.ts";
import { reportConflict } from "./conflict-report.ts";
import { compose } from "../running/running-node.ts";

/** @internal */
export interface Engine {
  readonly Driver: typeof Driver;
  readonly StreamEnvelope: typeof StreamEnvelope;
  readonly chooseOwnAddress: typeof chooseOwnAddress;
  readonly compose: typeof compose;
  readonly settle: typeof settle;
  readonly logChosenAddress: typeof logChosenAddress;
  readonly reportRefusal: typeof reportRefusal;
  readonly reportConflict: typeof reportConflict;
}

/** @internal */
export const ENGINE: Engine = {
  Driver,
  StreamEnvelope,
  chooseOwnAddress,
  compose,
  settle,
  logChosenAddress,
  reportRefusal,
  reportConflict,
};

/**
 * The validated options from which a node is created.
 * @internal
 */
export interface ResolvedNodeOptions<Metadata = unknown> extends CheckedNodeOptions<Metadata> {
  /** This field has no effect. */
  readonly engine: Engine | (() => Promise<Engine>);
}

/**
 * Fills in the defaults and validates the options, without opening anything.
 * @throws HearsayError `ERR_OPTION`, `ERR_KEY`, `ERR_ADDRESS` or `ERR_META_TOO_LARGE`
 */
export function resolveNodeOptions<Metadata = unknown>(
  options: NodeOptions<Metadata>,
): ResolvedNodeOptions<Metadata> {
  return { engine: ENGINE, ...checkNodeOptions(options) };
}
