import type { VirtualCluster } from "../programs/virtual-cluster.ts";

/** `vi.waitFor` in virtual time: tries `look` until it no longer throws, for at most `withinMs`. */
export async function holds(
  cluster: VirtualCluster,
  look: () => void,
  withinMs: number,
): Promise<void> {
  const end = cluster.now() + withinMs;
  for (;;) {
    try {
      return look();
    } catch (error) {
      if (cluster.now() >= end) throw error;
    }
    await cluster.sleep(10);
  }
}
