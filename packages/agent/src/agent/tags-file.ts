/**
 * Persists this node's tags in a file, so that changes survive a restart. The file holds a JSON
 * object in the format of Serf's agent.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { Logger } from "hearsay";
import { parseJsonText, placeOfValue } from "../files/json-text.ts";
import { parsePasted } from "../files/pasted-text.ts";
import { replaceFile } from "../files/replace-file.ts";
import { readSmallFile } from "../files/small-file.ts";
import { kindOf, notString } from "../files/structured-text.ts";
import { ApiError } from "../http/server/errors.ts";
import { givenTags } from "../http/routes/tag-changes.ts";
import type { Tagged } from "../http/routes/tag-changes.ts";

/**
 * @returns `undefined` if the file does not exist
 * @throws UsageError
 */
export function readTagsFile(file: string): Readonly<Record<string, string>> | undefined {
  const content = readSmallFile("--tags-file", file);
  if (content === undefined) return undefined;
  const tags = parsePasted(file, content.text, (text) => parseJsonText(file, text));
  if (kindOf(tags) !== "an object") {
    const expected = 'a JSON object of strings, such as {"role": "web"}';
    throw new UsageError(`--tags-file: ${file}: expected ${expected}, got ${kindOf(tags)}`);
  }
  for (const [name, value] of Object.entries(tags as object)) {
    if (typeof value === "string") continue;
    const place = `${file}:${placeOfValue(content.text, name)}`;
    throw new UsageError(`--tags-file: ${place}: ${JSON.stringify(name)}: ${notString(value)}`);
  }
  return tags as Record<string, string>;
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
