/**
 * `hearsay ring`.
 * @module
 */
import { EXIT } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { addOptions, clientCommand, wholeNumberFlag } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { callsOf, msFlag, ringOptions, ringQuery } from "./held-options.ts";
import { showWork } from "./show-work.ts";

const ONCE_HELP = `
Exit status: 0 for the first call with this key, and 3 for the others.

Example, in the crontab of each machine:
  hearsay ring once cron "report:$(date +\\%F)" --ttl-ms 86400000 && ./report.sh`;

export const addRing: AddCommand = (program, context) => {
  const parent = program
    .command("ring")
    .description("find the member that owns a key, or claim a key once");
  clientCommand(parent, "list", "list the cluster's open rings", { isDefault: true })
    .option("--json", "print JSON")
    .action((flags: Flags) => showWork("rings", flags, context));
  clientCommand(parent, "owner <ring> <key>", "print the owner of a key")
    .option(
      "--count <owners>",
      "print this many members: the owner, and then the members that would own the key next",
    )
    .option("--json", "print JSON")
    .action(async (ring: string, key: string, flags: Flags) => {
      const count = wholeNumberFlag(flags, "count", 1);
      const result = await (await callsOf(context.client(flags))).owners(ring, key, count);
      context.show(flags, result, result.owners.map(printable).join("\n"));
    });
  const once = clientCommand(
    parent,
    "once <ring> <key>",
    "succeed for only the first call with this key, on any machine",
  );
  addOptions(once, ringOptions("the policy of the open ring, or else majority"))
    .option(
      "--ttl-ms <ms>",
      "the key expires after three times this duration (default: 300000, but the key then lasts three days)",
    )
    .option("--timeout <seconds>", "how long to wait while the ring is unavailable (default: 10)")
    .option("--json", "print JSON")
    .addHelpText("after", ONCE_HELP)
    .action(async (ring: string, key: string, flags: Flags) => {
      const ttlMs = wholeNumberFlag(flags, "ttlMs", 1000);
      // The default timeout is long enough for a failover, and short enough for a person to wait.
      const query = { ...ringQuery(flags), ttlMs, timeoutMs: msFlag(flags, "timeout") ?? 10_000 };
      const result = await (await callsOf(context.client(flags))).once(ring, key, query);
      // Print nothing by default, because cron sends any output by email.
      if (flags["json"] === true) context.printJson(result);
      if (!result.isFirst) context.end(EXIT.found);
    });

  addOptions(
    clientCommand(
      parent,
      "open <ring>",
      "open a ring, so that the agent votes in it and owns keys",
    ),
    ringOptions("all"),
  )
    .option("--weight-tag <key>", "the tag that holds a member's weight")
    .action(async (ring: string, flags: Flags) => {
      const options = { ...ringQuery(flags), weightTag: flags["weightTag"] };
      await (await callsOf(context.client(flags))).changeRing("PUT", ring, options);
      context.print(`ring ${printable(ring)} is open`);
    });
  clientCommand(parent, "close <ring>", "close a ring at this agent").action(
    async (ring: string, flags: Flags) => {
      await (await callsOf(context.client(flags))).changeRing("DELETE", ring);
      context.print(`ring ${printable(ring)} is closed`);
    },
  );
};
