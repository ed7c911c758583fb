/**
 * Backups of last-writer-wins maps over HTTP.
 *
 *     GET  /v1/maps/:map/export    streams the whole map, at the speed of the reader;
 *                                  ?allowMissingReplicas=true skips replicas that do not answer
 *     POST /v1/maps/:map/import    imports a batch of lines; ?dryRun=true only validates them
 *
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode, ReplicatedMap } from "hearsay";
import { clusterIn, DAY_MS } from "hearsay/internal";
import * as z from "zod";
import { importedSchema } from "../../../answers/maps.ts";
import {
  BACKUP_TYPE,
  backupEnd,
  backupHeader,
  backupLine,
  describeCluster,
  readBackup,
  strictest,
} from "../../../files/backup-format.ts";
import type { BackupEntry, ClusterName, Durability } from "../../../files/backup-format.ts";
import { InvalidBackup, MAX_BACKUP_LINE_BYTES } from "../../../files/backup-lines.ts";
import { isTurnOver, nextTurn } from "../../../turns.ts";
import { ApiError } from "../../server/errors.ts";
import { textOf } from "../../server/json-pieces.ts";
import { KeyPage } from "./key-pages.ts";
import { copiesQuery, OPEN_ERRORS, WRITE_ERRORS } from "./map-queries.ts";
import { mapExists, mapOf } from "./opened-maps.ts";
import type { MapNode } from "./opened-maps.ts";
import { awaitsSuspect, whileReplicated } from "./live-replicas.ts";
import type { ReplicaNode } from "./live-replicas.ts";
import { bytesRoute, textRoute } from "../../server/route.ts";
import type { Route } from "../../server/route.ts";

export type BackupNode = MapNode & ReplicaNode & Pick<HearsayNode, "expiryTime" | "hasDatabase">;

const KIND = "last-writer-wins";

const GAP_ERRORS = ["ERR_DATABASE", "ERR_SEPARATED"] as const;

/**
 * The number of writes started in one step. The next step waits until these writes are committed or
 * replicated.
 */
const STEP_WRITES = 100;
/** The maximum time to live of a map's value, in days. */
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
    query: {
      allowMissingReplicas: z
        .enum(["true", "false"], "true or false")
        .optional()
        .describe("export without the replicas that do not answer, and name them in the header"),
    },
    handle: async ({ params: { map: name }, query }) => {
      const map = await findMap(node, name);
      if (map === undefined) {
        const advice = "check the name; for a durable map, start the agent with --durable-map";
        throw new ApiError("ERR_NOT_FOUND", `no map ${JSON.stringify(name)}: ${advice}`);
      }
      const missing = await map.checks.complete(query.allowMissingReplicas === "true");
      return textOf(exportedLines(node, map, missing));
    },
  });
}

function* exportedLines(
  node: BackupNode,
  map: ReplicatedMap,
  missing: readonly string[] | undefined,
): Generator<string, void> {
  const lineOf = (key: string): string | undefined => {
    const stored = map.getStored(key);
    return stored && backupLine({ key, ...stored });
  };
  const sourceCluster = clusterOf(node);
  yield backupHeader(map.name, {
    // Without a database, the agent holds even a durable map in memory, so it cannot tell whether
    // the map is durable.
    durable: node.hasDatabase ? map.view().isDurable === true : undefined,
    missingReplicas: missing,
    // An empty export warns with the cluster name, because an agent with the wrong name may never
    // meet the application's nodes, and reads different database rows.
    cluster: map.size === 0 ? sourceCluster : undefined,
    sourceCluster,
  });
  let keys = 0;
  for (const line of new KeyPage(node, map, {}, lineOf).items.items) {
    if (line !== undefined) keys++;
    yield line ?? "";
  }
  // This call throws if the map was closed during the export, in which case the listing is
  // incomplete.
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
          "other replicas that must confirm each key (default: 1 if the map is in memory and has another live replica)",
        ),
      dryRun: z.enum(["true", "false"], "true or false").optional().describe("only validate"),
    },
    handle: async ({ params: { map: name }, body, query: { copies: asked, dryRun } }) => {
      const { entries, durability, sources, warnings } = await readBody(body);
      for (const source of sources) checkSource(source, clusterOf(node));
      const map = await targetMap(node, name, durability, warnings);
      // Wait for the map's initial state, so that the imported writes are newer than any deletions
      // in that state.
      const dead = await map.checks.writable(() => awaitsSuspect(node, map));
      const { isDurable = false, holders } = map.view();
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
      /** Returns whether each entry was written. */
      const write = async (step: BackupEntry[], copies: number | "all"): Promise<boolean[]> => {
        const writes: Promise<unknown>[] = [];
        const written: boolean[] = [];
        await nextTurn();
        for (const entry of step) {
          if (isTurnOver()) await nextTurn();
          const ttlMs = ttlOf(entry);
          written.push(!isExpired(ttlMs));
          if (isExpired(ttlMs)) continue;
          const options = copies === "all" ? { ttlMs, copies, strict: true } : { ttlMs, copies };
          const pending = map.setStored(entry.key, entry.bytes, options);
          // A write may fail while this loop waits for its turn. `Promise.all` reports the failure.
          pending.catch(() => {});
          writes.push(pending);
        }
        await Promise.all(writes);
        return written;
      };
      const wantsCopy = asked === undefined && !isDurable;
      let lacksCopy = false;
      const count = dryRun === "true" ? 0 : entries.length;
      for (let at = 0; at < count; at += STEP_WRITES) {
        const step = entries.slice(at, at + STEP_WRITES);
        const copied = wantsCopy
          ? await whileReplicated(node, map, () => write(step, 1))
          : undefined;
        lacksCopy ||= wantsCopy && copied === undefined;
        for (const isWritten of copied ?? (await write(step, asked ?? 0)))
          result[isWritten ? "imported" : "expired"]++;
      }
      const silent = [...new Set([...dead, ...holders])].toSorted();
      if (lacksCopy && silent.length > 0) warnings.push(aloneWarning(silent));
      return { ...result, ...(warnings.length > 0 && { warnings }) };
    },
  });
}

function clusterOf(node: BackupNode): ClusterName {
  return clusterIn(node.local.meta) ?? null;
}

/**
 * An agent with the wrong cluster name would import the keys where the application never sees them.
 * @throws HearsayError `ERR_OPTION`
 */
function checkSource(source: ClusterName, own: ClusterName): void {
  if (source === own) return;
  const message = `the backup is from ${describeCluster(source)}, but this agent is in ${describeCluster(own)}: start the agent with the right --cluster. To import it here, pass --other-cluster, or remove "sourceCluster" from the backup's header`;
  throw new HearsayError("ERR_OPTION", message);
}

function aloneWarning(replicas: readonly string[]): string {
  return `only this agent is known to have the imported keys, because no other replica answers: ${replicas.join(", ")}. Keep the agent running until another replica is ready`;
}

function isExpired(ttlMs: number | undefined): boolean {
  return ttlMs !== undefined && ttlMs <= 0;
}

/**
 * Returns the map to import into. A new in-memory map is opened only if the data cannot belong in
 * the database, or if the backup has version 1, which does not state the durability.
 * @param durability the durability stated in the backup's header
 * @throws ApiError `ERR_NOT_FOUND`
 */
async function targetMap(
  node: BackupNode,
  name: string,
  durability: Durability,
  warnings: string[],
): Promise<ReplicatedMap> {
  const map = await findMap(node, name);
  const quoted = JSON.stringify(name);
  if (durability === true && map?.view().isDurable !== true) {
    const message = `the backup is of a durable map, but this agent would keep ${quoted} only in memory: start the agent with --database and --durable-map, or remove "durable" from the backup's header to import it into memory`;
    throw new ApiError("ERR_NOT_FOUND", message);
  }
  if (map === undefined && durability === "unknown" && node.hasDatabase) {
    const message = `no member has the map ${quoted} open, and the backup does not say whether the map is durable: if it is, start the agent with --durable-map; otherwise create the map in memory with \`hearsay kv open\``;
    throw new ApiError("ERR_NOT_FOUND", message);
  }
  if (map === undefined && durability === undefined && node.hasDatabase) {
    warnings.push(
      `the new map ${quoted} is only in memory; if it should be durable, start the agent with --durable-map, and import it again`,
    );
  }
  return map ?? mapOf(node, name, KIND);
}

interface BackupBody {
  readonly entries: BackupEntry[];
  readonly sources: Set<ClusterName>;
  readonly warnings: string[];
  durability?: Durability;
}

/** @throws ApiError `ERR_BODY` */
async function readBody(body: Uint8Array): Promise<BackupBody> {
  const read: BackupBody = { entries: [], sources: new Set(), warnings: [] };
  try {
    for await (const { content, durability, sourceCluster, warning } of readBackup(inSteps(body))) {
      if (sourceCluster !== undefined) read.sources.add(sourceCluster);
      if (typeof content !== "string") read.entries.push(content);
      if (warning !== undefined) read.warnings.push(warning);
      read.durability = strictest(read.durability, durability);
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
