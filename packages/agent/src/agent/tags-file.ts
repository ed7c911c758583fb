/**
 * Persists this node's tags in a file, so that changes survive a restart. The file holds a JSON
 * object in the format of Serf's agent.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { Logger } from "hearsay";
import * as z from "zod";
import { parseJsonText } from "../files/json-text.ts";
import { parsePasted } from "../files/pasted-text.ts";
import { replaceFile } from "../files/replace-file.ts";
import { readSmallFile } from "../files/small-file.ts";
import { ApiError } from "../http/server/errors.ts";
import { givenTags } from "../http/routes/tag-changes.ts";
import type { Tagged } from "../http/routes/tag-changes.ts";

const schema = z.record(z.string(), z.string());

/**
 * @returns `undefined` if the file does not exist
 * @throws UsageError
 */
export function readTagsFile(file: string): Readonly<Record<string, string>> | undefined {
  const content = readSmallFile("--tags-file", file);
  if (content === undefined) return undefined;
  const result = schema.safeParse(
    parsePasted(file, content.text, (text) => parseJsonText(file, text)),
  );
  if (result.success) return result.data;
  throw new UsageError(`--tags-file: expected a JSON object of strings in ${file}`);
}

/**
 * Wraps a node so that, as in Serf, its tags change only after the change has been written to the
 * file. `setTags` throws an ApiError `ERR_TAGS_FILE` if the write fails.
 */
export function savedTags(file: string, node: Tagged, logger: Pick<Logger, "error">): Tagged {
  const write = (tags: Readonly<Record<string, string>>): void => {
    replaceFile(file, `${JSON.stringify(tags)}\n`);
  };
  return {
    get local() {
      return node.local;
    },
    async setTags(tags, options) {
      try {
        write(tags);
      } catch (error) {
        const remedy = "make the file writable for the agent, or choose another with --tags-file";
        const message = `nothing was changed: cannot write the tags to ${file} (${(error as Error).message}); ${remedy}`;
        throw new ApiError("ERR_TAGS_FILE", message);
      }
      try {
        await node.setTags(tags, options);
      } catch (refusal) {
        try {
          write(givenTags(node.local));
        } catch (error) {
          logger.error(
            { err: error, file },
            "the tags file contains tags that were refused and could not be restored; correct the file",
          );
        }
        throw refusal;
      }
    },
  };
}
