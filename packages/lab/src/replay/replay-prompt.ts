/**
 * The interactive prompt at a breakpoint of a replay. It reads one command per line.
 * @module
 */
import { explainInWords } from "hearsay";
import type { Address } from "hearsay/kernel";
import type { MemberView } from "hearsay";
import { reasonText } from "hearsay/internal";
import type { ReplayedHearsayNode } from "hearsay/runtime";
import { printable } from "@hearsay/terminal/printable";
import { columns, statsTable } from "@hearsay/terminal/tables";

export const PROMPT_HELP = `n, Enter    run the next input
c           continue to the next breakpoint
m           list the members, as this node sees them now
e NAME      explain what happened to a member
s           show the counters
q           quit`;

/** What to do next. */
export type Next = "step" | "go" | "quit" | { readonly say: string };

export function answer(line: string, { membership, replayer }: ReplayedHearsayNode): Next {
  const [, word = "", rest = ""] = /^\s*(\S*)\s*(.*?)\s*$/su.exec(line) ?? [];
  switch (word) {
    case "":
    case "n":
      return "step";
    case "c":
      return "go";
    case "q":
      return "quit";
    case "m":
      return { say: membersNow(membership.members()) };
    case "e": {
      const explanation = membership.explain(rest, replayer.now);
      if (explanation === undefined) return { say: `nothing is known about ${printable(rest)}` };
      return { say: explainInWords(explanation, replayer.now).map(printable).join("\n") };
    }
    case "s":
      return { say: statsTable({ ...replayer.node.machine.stats() }) };
    default:
      return { say: PROMPT_HELP };
  }
}

/** Returns a function that maps an address to the name of the member at that address. */
export function namesAt(node: ReplayedHearsayNode): (address: Address) => string {
  return (address) => {
    const member = node.membership.members().find((one) => one.address === address);
    return member?.name ?? address;
  };
}

function membersNow(members: readonly MemberView[]): string {
  const rows = members.map(({ name, address, state, incarnation, reason }) => {
    return [name, address, state, String(incarnation), reasonText(reason)].map(printable);
  });
  return columns(["NAME", "ADDRESS", "STATE", "INCARNATION", "REASON"], rows);
}
