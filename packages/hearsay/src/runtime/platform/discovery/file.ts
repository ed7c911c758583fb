/**
 * A discovery provider that reads a file, such as one that a Nomad or Consul template writes.
 * @module
 */
import disk from "node:fs/promises";
import { resolve } from "node:path";
import { optionError, refuseOptions } from "../../../core/kernel/index.ts";
import type { Discovery } from "../../../core/kernel/index.ts";
import { fileText } from "../file-text.ts";
import { ServiceFailure } from "../services/service-failure.ts";
import { systemCode } from "../socket-error.ts";

/**
 * The size in bytes of the file that `fileDiscovery` reads. A larger file counts as a failed
 * lookup. The limit is large enough for the longest list of addresses that a provider may return.
 */
const MAX_LIST_FILE_BYTES: number = 1 << 20;

/**
 * Discovers instances from a file, which is read again for each lookup. The file lists
 * `host[:port]` addresses, separated by newlines, spaces or commas. `#` starts a comment. The file
 * must be UTF-8.
 * @throws HearsayError `ERR_OPTION`
 */
export function fileDiscovery(path: string): Discovery {
  refuseOptions(arguments[1]);
  if (typeof path !== "string" || path === "") throw optionError("path", "a path", path);
  const whole = resolve(path);
  // Concurrent lookups share one read, because a read from a stalled network file system cannot be
  // cancelled, and each read occupies a thread.
  let reading: Promise<string> | undefined;
  const find = async (): Promise<string[]> => {
    reading ??= textOf(whole).finally(() => (reading = undefined));
    const entries = (await reading).replaceAll(/#.*/gu, "").split(/[\s,]+/u);
    return entries.filter((entry) => entry !== "");
  };
  return { name: `the file ${whole}`, find };
}

async function textOf(path: string): Promise<string> {
  const expected = `a file of at most ${MAX_LIST_FILE_BYTES} bytes`;
  const remedy = "write it with one host[:port] in each line, and let this user read it";
  let received: string;
  try {
    // Check the file type first, because opening a pipe would block a thread forever.
    const stats = await disk.stat(path);
    const isSound = stats.isFile() && stats.size <= MAX_LIST_FILE_BYTES;
    if (isSound) return fileText(await disk.readFile(path));
    received = stats.isFile() ? `${stats.size} bytes` : "no regular file";
  } catch (cause) {
    if (cause instanceof ServiceFailure) throw cause;
    received = systemCode(cause);
  }
  throw new ServiceFailure({ expected, received, remedy });
}
