/**
 * The tags of this node in a file, a JSON object as Serf's agent writes it, so that changes outlive the agent.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { HearsayNode, Logger } from "hearsay";
import * as z from "zod";
import { parseJsonText } from "../files/json-text.ts";
import { replaceFile } from "../files/replace-file.ts";
import { readSmallFile } from "../files/small-file.ts";
import { givenTags } from "../http/tag-changes.ts";

const schema = z.record(z.string(), z.string());

/** @returns `undefined` if there is no such file @throws UsageError */
export function readTagsFile(file: string): Readonly<Record<string, string>> | undefined {
  const content = readSmallFile("--tags-file", file);
  if (content === undefined) return undefined;
  const result = schema.safeParse(parseJsonText(file, content.text));
  if (result.success) return result.data;
  throw new UsageError(`--tags-file: expected a JSON object of texts in ${file}`);
}

/** Writes the tags whenever they change. */
export function keepTags(file: string, node: HearsayNode, logger: Pick<Logger, "warn">): void {
  node.on("update", ({ member }) => {
    if (member.name !== node.name) return;
    try {
      replaceFile(file, `${JSON.stringify(givenTags(member))}\n`);
    } catch (error) {
      logger.warn({ err: error, file }, "the tags cannot be written to their file");
    }
  });
}
