/**
 * Formats a change of a map as one human-readable line.
 * @module
 */
import { printable, printableValue } from "@hearsay/terminal/printable";
import { mapChangeSchema } from "../answers/maps.ts";
import { parsed } from "../answers/validation.ts";

export function mapChangeLine(data: string): { line: string; counts: boolean } | undefined {
  const change = parsed(data, mapChangeSchema);
  if (change === undefined || change.type === "open") return undefined;
  switch (change.type) {
    case "missed":
      return {
        line: `${change.count} changes were skipped because they arrived too fast`,
        counts: false,
      };
    case "set": {
      // Concurrent values are listed side by side.
      const { key, value, values = [value] } = change;
      return { line: `${printable(key)}  ${values.map(printableValue).join(" | ")}`, counts: true };
    }
    case "delete":
      return { line: `${printable(change.key)}  is deleted`, counts: true };
  }
}
