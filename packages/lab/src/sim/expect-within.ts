/**
 * Waits for a condition, like `cluster.until`. The timeout error quotes a description instead of
 * the condition's source code, which the bundler makes unreadable.
 * @module
 */
import type { VirtualCluster } from "hearsay/sim";

export async function expectWithin(
  cluster: VirtualCluster,
  within: string,
  description: string,
  holds: () => boolean,
): Promise<void> {
  try {
    await cluster.until(holds, { within });
  } catch (error) {
    if ((error as { readonly code?: unknown }).code !== "ERR_TIMEOUT") throw error;
    throw new Error(`the condition was not met within ${within}: ${description}`, { cause: error });
  }
}
