/**
 * Creates and finds the application's protocols, for both kinds of node.
 * @module
 */
import { optionError } from "../../core/kernel/index.ts";
import type { Tenant } from "../../core/kernel/index.ts";
import type { TenantContext } from "./tenant-context.ts";

/** Calls the option `tenants`. @throws HearsayError `ERR_OPTION` if it returns no protocols */
export function makeTenants(
  make: (context: TenantContext) => readonly Tenant[],
  context: TenantContext,
): readonly Tenant[] {
  const own = make(context);
  if (Array.isArray(own) && own.every((one) => Array.isArray(one?.wire?.messages))) return own;
  throw optionError("tenants", "a function that returns an array of protocols", own);
}

/** @throws HearsayError `ERR_OPTION` if no protocol has this name */
export function tenantNamed(own: readonly Tenant[], name: string): Tenant {
  const tenant = own.find((one) => one.name === name);
  if (tenant !== undefined) return tenant;
  const names = own.map((one) => one.name).join(", ");
  throw optionError("tenant", `the name of one of your protocols [${names}]`, name);
}
