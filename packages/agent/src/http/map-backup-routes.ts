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
import { importedSchema } from "../answers/maps.ts";
import {
  BACKUP_END,
  BACKUP_TYPE,
  backupHeader,
  backupLine,
  InvalidBackup,
  MAX_BACKUP_LINE_BYTES,
  readBackup,
} from "../files/backup-format.ts";
import type { BackupEntry } from "../files/backup-format.ts";
import { isTurnOver, nextTurn } from "../turns.ts";
import { ApiError } from "./errors.ts";
import { textOf } from "./json-pieces.ts";
import { KeyPage } from "./key-pages.ts";
import { copiesQuery, OPEN_ERRORS, WRITE_ERRORS } from "./map-queries.ts";
import { mapOf, readyMap } from "./opened-maps.ts";
import type { MapNode } from "./opened-maps.ts";
import { bytesRoute, textRoute } from "./route.ts";
import type { Route } from "./route.ts";

export type BackupNode = MapNode & Pick<HearsayNode, "expiryTime">;

const KIND = "last-writer-wins";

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
    summary: "stream a backup of a last-writer-wins map, in JSON Lines",
    type: BACKUP_TYPE,
    errors: [...OPEN_ERRORS, "ERR_NOT_FOUND", "ERR_DATABASE", "ERR_SEPARATED"],
    handle: async ({ params: { map: name } }) => {
      const map = await findMap(node, name);
      if (map === undefined) {
        const advice = "check the name; for a durable map, start the agent with --durable-map";
        throw new ApiError("ERR_NOT_FOUND", `no map ${JSON.stringify(name)}: ${advice}`);
      }
      await map.ready({ complete: true });
      return textOf(exportedLines(node, map));
    },
  });
}

function* exportedLines(node: BackupNode, map: ReplicatedMap): Generator<string, void> {
  const lineOf = (key: string): string | undefined => {
    const stored = map.getStored(key);
    return stored && backupLine({ key, ...stored });
  };
  yield backupHeader(map.name);
  for (const line of new KeyPage(node, () => map.keys(), {}, lineOf).items.items) yield line ?? "";
  yield BACKUP_END;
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
    errors: ["ERR_BODY", ...WRITE_ERRORS, "ERR_DATABASE"],
    query: {
      ...copiesQuery,
      dryRun: z.enum(["true", "false"], "true or false").optional().describe("only validate"),
    },
    handle: async ({ params: { map: name }, body, query: { copies, dryRun } }) => {
      const entries = await entriesIn(body);
      // The first copy must arrive first, so that the writes are newer than its deletions.
      const map = (await findMap(node, name)) ?? mapOf(node, name, KIND);
      const isDurable = map.view().isDurable === true;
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
      const result = { map: name, imported: 0, expired: 0 };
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

/** @throws ApiError `ERR_BODY` */
async function entriesIn(body: Uint8Array): Promise<BackupEntry[]> {
  const entries: BackupEntry[] = [];
  try {
    for await (const { content } of readBackup(inSteps(body))) {
      if (typeof content !== "string") entries.push(content);
    }
  } catch (error) {
    throw error instanceof InvalidBackup ? new ApiError("ERR_BODY", error.message) : error;
  }
  return entries;
}

async function* inSteps(body: Uint8Array): AsyncGenerator<Uint8Array> {
  const stepBytes = 1024;
  for (let at = 0; at < body.length; at += stepBytes) {
    if (isTurnOver()) await nextTurn();
    yield body.subarray(at, at + stepBytes);
  }
}

/** @throws HearsayError `ERR_OPTION`, `ERR_KIND`, `ERR_DATABASE` */
async function findMap(node: BackupNode, name: string): Promise<ReplicatedMap | undefined> {
  const refusal = `${JSON.stringify(name)} cannot be exported or imported`;
  if (name.startsWith("hearsay.")) {
    const why =
      'maps whose names begin with "hearsay." hold internal state, such as login sessions';
    throw new HearsayError("ERR_OPTION", `${refusal}: ${why}`);
  }
  const { kind = KIND } = node.maps().find((map) => map.name === name) ?? {};
  if (kind === KIND) return readyMap(node, name, KIND);
  throw new HearsayError("ERR_KIND", `${refusal}: expected a ${KIND} map, got the kind ${kind}`);
}
