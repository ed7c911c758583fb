/**
 * The exported driver. Its member lists need SWIM, which the runtime cannot import.
 * @module
 */
import type { Tenant } from "../../core/kernel/index.ts";
import { MachineDriver } from "../../runtime/driver/driver.ts";
import { MemberLists } from "./member-lists.ts";

/**
 * Runs a node machine on a transport and a clock. Name the protocols, as in
 * `new Driver<HyParView | Plumtree>(…)`, to have commands checked and events narrowed.
 */
export class Driver<T extends Tenant = Tenant> extends MachineDriver<T> {
  /** @internal */
  readonly memberLists: MemberLists = new MemberLists(this);
}
