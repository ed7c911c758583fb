/**
 * Parses `--wire`, which selects whether simulated packets are objects, bytes or encrypted bytes.
 * @module
 */
import type { StoryWire } from "hearsay/internal";
import { expected } from "@hearsay/terminal";

/** @throws UsageError */
export function wireOf(text: string | undefined): StoryWire | undefined {
  if (text === undefined || text === "objects" || text === "bytes" || text === "sealed") {
    return text;
  }
  throw expected("--wire", "objects, bytes or sealed", text);
}
