/**
 * The exported `Driver`. It is defined here because reading member lists needs SWIM, which the
 * runtime layer cannot import.
 * @module
 */
import { checkParts } from "../../core/kernel/index.ts";
import type { Tenant } from "../../core/kernel/index.ts";
import { MachineDriver } from "../../runtime/driver/driver.ts";
import type { DriverOptions } from "../../runtime/driver/driver.ts";
import { MemberLists } from "./member-lists.ts";

/**
 * Runs a node's state machine on a transport and a clock. Pass the protocols as the type argument,
 * as in `new Driver<HyParView | Plumtree>(…)`, so that TypeScript checks commands and narrows
 * events.
 */
export class Driver<T extends Tenant = Tenant> extends MachineDriver<T> {
  /** @internal */
  readonly memberLists: MemberLists = new MemberLists(this);

  constructor(options: DriverOptions<T>) {
    super(
      checkParts(options, {
        transport: true,
        clock: true,
        envelope: true,
        streams: true,
        allows: true,
        onEvent: true,
        onRefused: true,
        onTrouble: true,
      }),
    );
  }
}
