/**
 * Backups of last-writer-wins maps over HTTP.
 *
 *     GET  /v1/maps/:map/export    the whole map, at the speed of the reader
 *     POST /v1/maps/:map/import    a batch of lines; ?dryRun=true only validates them
 *
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode, ReplicatedMap } from "hearsay";
import { DAY_MS } from "hearsay/kernel";
import * as z from "zod";
import { importedSchema } from "../../../answers/maps.ts";
import {
  BACKUP_TYPE,
  backupEnd,
  backupHeader,
  backupLine,
  InvalidBackup,
  MAX_BACKUP_LINE_BYTES,
  readBackup,
} from "../../../files/backup-format.ts";
import type { BackupEntry } from "../../../files/backup-format.ts";
import { isTurnOver, nextTurn } from "../../../turns.ts";
import { ApiError } from "../../server/errors.ts";
import { textOf } from "../../server/json-pieces.ts";
import { KeyPage } from "./key-pages.ts";
import { copiesQuery, OPEN_ERRORS, WRITE_ERRORS } from "./map-queries.ts";
import { mapExists, mapOf, readyMap } from "./opened-maps.ts";
import type { MapNode } from "./opened-maps.ts";
import { bytesRoute, textRoute } from "../../server/route.ts";
import type { Route } from "../../server/route.ts";

export type BackupNode = MapNode & Pick<HearsayNode, "expiryTime" | "hasDatabase">;

const KIND = "last-writer-wins";

const GAP_ERRORS = ["ERR_DATABASE", "ERR_SEPARATED"] as const;

/** Writes that begin in one step. The next step waits for their commits or copies. */
const STEP_WRITES = 100;
/** The longest time to live of a map's value. */
const EXPIRY_DAYS = 365;

export function mapBackupRoutes(node: BackupNode): readonly Route[] {
  return [exportRoute(node), importRoute(node)];
}

function exportRoute(node: BackupNode): Route {
  return textRoute({
    method: "GET",
    path: "/v1/maps/{map}/export",
    operation: "exportMap",
    role: "read",
    summary: "stream a complete backup of a last-writer-wins map, in JSON Lines",
    type: BACKUP_TYPE,
    errors: [
      ...OPEN_ERRORS,
      "ERR_NOT_FOUND",
      "ERR_MESSAGE_TOO_LARGE",
      "ERR_TIMEOUT",
      "ERR_SNAPSHOT",
      ...GAP_ERRORS,
    ],
    handle: async ({ params: { map: name } }) => {
      const map = await findMap(node, name);
      if (map === undefined) {
        const advice = "check the name; for a durable map, start the agent with --durable-map";
        throw new ApiError("ERR_NOT_FOUND", `no map ${JSON.stringify(name)}: ${advice}`);
      }
      await map.checks.complete();
      return textOf(exportedLines(node, map));
    },
  });
}

function* exportedLines(node: BackupNode, map: ReplicatedMap): Generator<string, void> {
  const lineOf = (key: string): string | undefined => {
    const stored = map.getStored(key);
    return stored && backupLine({ key, ...stored });
  };
  // Without a database, the agent holds even a durable map in memory, and cannot tell.
  yield backupHeader(map.name, node.hasDatabase ? map.view().isDurable === true : undefined);
  let keys = 0;
  for (const line of new KeyPage(node, () => map.keys(), {}, lineOf).items.items) {
    if (line !== undefined) keys++;
    yield line ?? "";
  }
  // It throws if the map has closed meanwhile, and so has listed no further keys.
  map.getStored("");
  yield backupEnd(keys);
}

function importRoute(node: BackupNode): Route {
  return bytesRoute({
    method: "POST",
    path: "/v1/maps/{map}/import",
    operation: "importMap",
    role: "app",
    summary: "validate lines of a backup, and then set their keys; skips expired lines",
    bytes: "lines of a backup",
    maxBytes: MAX_BACKUP_LINE_BYTES,
    answer: importedSchema,
    errors: ["ERR_BODY", ...WRITE_ERRORS, "ERR_NOT_FOUND", ...GAP_ERRORS],
    query: {
      copies: copiesQuery.copies
        .unwrap()
        .optional()
        .describe(
          "other replicas that must confirm each key (default: 1 if the map is in memory and has another replica)",
        ),
      dryRun: z.enum(["true", "false"], "true or false").optional().describe("only validate"),
    },
    handle: async ({ params: { map: name }, body, query: { copies: asked, dryRun } }) => {
      const { entries, wasDurable, warnings } = await readBody(body);
      const map = await targetMap(node, name, wasDurable);
      // The first copy must arrive first, so that the writes are newer than its deletions.
      await (asked === undefined ? map.checks.connected() : readyMap(node, name, KIND));
      const { isDurable = false, holders } = map.view();
      const copies = asked ?? (isDurable || holders.length === 0 ? 0 : 1);
      const ttlOf = ({ expiresAt }: BackupEntry): number | undefined =>
        expiresAt === undefined ? undefined : expiresAt - node.expiryTime(Date.now(), isDurable);
      for (const entry of entries) {
        if (isTurnOver()) await nextTurn();
        const ttlMs = ttlOf(entry);
        if (ttlMs !== undefined && ttlMs > EXPIRY_DAYS * DAY_MS) {
          const message = `expiresAt: expected a time at most ${EXPIRY_DAYS} days ahead; omit it for a key that never expires`;
          throw new HearsayError("ERR_OPTION", message);
        }
        map.checkStored(entry.key, entry.bytes, { ttlMs: isExpired(ttlMs) ? undefined : ttlMs });
      }
      const result = {
        map: name,
        imported: 0,
        expired: 0,
        ...(warnings.length > 0 && { warnings }),
      };
      if (dryRun === "true") return result;
      const write = async (entry: BackupEntry): Promise<void> => {
        await nextTurn();
        const ttlMs = ttlOf(entry);
        if (isExpired(ttlMs)) return void result.expired++;
        const strict = copies === "all" && { strict: true };
        await map.setStored(entry.key, entry.bytes, { ttlMs, copies, ...strict });
        result.imported++;
      };
      for (let at = 0; at < entries.length; at += STEP_WRITES) {
        await Promise.all(entries.slice(at, at + STEP_WRITES).map(write));
      }
      return result;
    },
  });
}

function isExpired(ttlMs: number | undefined): boolean {
  return ttlMs !== undefined && ttlMs <= 0;
}

/**
 * Opens a new map in memory only if the database cannot be its place.
 * @param wasDurable what the backup's header says
 * @throws ApiError `ERR_NOT_FOUND`
 */
async function targetMap(
  node: BackupNode,
  name: string,
  wasDurable: boolean | undefined,
): Promise<ReplicatedMap> {
  const map = await findMap(node, name);
  const quoted = JSON.stringify(name);
  if (wasDurable === true && map?.view().isDurable !== true) {
    const message = `the backup is of a durable map, but this agent would keep ${quoted} only in memory: start the agent with --database and --durable-map, or remove "durable" from the backup's header to import it into memory`;
    throw new ApiError("ERR_NOT_FOUND", message);
  }
  if (map === undefined && wasDurable === undefined && node.hasDatabase) {
    const message = `no member has the map ${quoted} open, and the backup does not say whether the map is durable: if it is, start the agent with --durable-map; otherwise create the map in memory with \`hearsay kv open\``;
    throw new ApiError("ERR_NOT_FOUND", message);
  }
  return map ?? mapOf(node, name, KIND);
}

interface BackupBody {
  readonly entries: BackupEntry[];
  readonly warnings: string[];
  wasDurable?: boolean | undefined;
}

/** @throws ApiError `ERR_BODY` */
async function readBody(body: Uint8Array): Promise<BackupBody> {
  const read: BackupBody = { entries: [], warnings: [] };
  try {
    for await (const { content, isDurable, warning } of readBackup(inSteps(body))) {
      if (typeof content !== "string") read.entries.push(content);
      if (warning !== undefined) read.warnings.push(warning);
      if (content === "header") read.wasDurable ||= isDurable;
    }
  } catch (error) {
    throw error instanceof InvalidBackup ? new ApiError("ERR_BODY", error.message) : error;
  }
  return read;
}

async function* inSteps(body: Uint8Array): AsyncGenerator<Uint8Array> {
  const stepBytes = 1024;
  for (let at = 0; at < body.length; at += stepBytes) {
    if (isTurnOver()) await nextTurn();
    yield body.subarray(at, at + stepBytes);
  }
}

/** @throws HearsayError `ERR_OPTION`, `ERR_KIND` */
async function findMap(node: BackupNode, name: string): Promise<ReplicatedMap | undefined> {
  const refusal = `${JSON.stringify(name)} cannot be exported or imported`;
  if (name.startsWith("hearsay.")) {
    const why =
      'maps whose names begin with "hearsay." hold internal state, such as login sessions';
    throw new HearsayError("ERR_OPTION", `${refusal}: ${why}`);
  }
  if (!(await mapExists(node, KIND, name))) return undefined;
  const { kind = KIND } = node.maps().find((map) => map.name === name) ?? {};
  if (kind === KIND) return mapOf(node, name, KIND);
  throw new HearsayError("ERR_KIND", `${refusal}: expected a ${KIND} map, got the kind ${kind}`);
}
