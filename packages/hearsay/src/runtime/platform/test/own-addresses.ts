/**
 * Replaces the addresses that the system lists for this host, until the test ends.
 * @module
 */
import os from "node:os";
import { onTestFinished, vi } from "vitest";

export function pretendOwnAddresses(...ips: string[]): void {
  const eth0 = ips.map((address) => ({ address, internal: false }));
  const interfaces = vi.spyOn(os, "networkInterfaces").mockReturnValue({ eth0 } as never);
  onTestFinished(() => interfaces.mockRestore());
}
