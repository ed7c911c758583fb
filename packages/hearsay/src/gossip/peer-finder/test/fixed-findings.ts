/** The result of a search of the seeds, which a test sets by hand. */
import type { SeedFindings } from "../known-peers.ts";

export class FixedFindings implements SeedFindings {
  isReady = true;
  isFirst = false;
  hasSilentSeed = false;

  mayFindPeer(): boolean {
    return this.hasSilentSeed;
  }
}
