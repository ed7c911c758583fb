/**
 * The commands of Serf's RPC protocol, each with its request format, its action and its response.
 *
 * The names, messages and records are those of Serf 0.9.4, because scripts and Serf's own CLI read
 * them.
 * @module
 */
import { HearsayError } from "hearsay";
import type { ClusterKeys, HearsayNode, SerfKeys } from "hearsay";
import { seedAddress } from "../configuration/seed-address.ts";
import { closeAndLeave } from "../leaving.ts";
import { agentInfo } from "./agent-info.ts";
import { EventFilter } from "./event-filter.ts";
import { AskedQueries, followEvents } from "./event-stream.ts";
import { rpcCommand as command, RpcError } from "./rpc-call.ts";
import type { RpcClient, RpcCommand } from "./rpc-call.ts";
import { listMembers } from "./rpc-members.ts";
import { QUERY_COMMAND, queryLimit } from "./rpc-query.ts";
import { RPC_FIELDS, rpcStruct } from "./rpc-values.ts";
import { nextTurn } from "../turns.ts";

/**
 * The maximum number of event kinds and names in the filter of one RPC stream. More are refused,
 * because each event is compared with all of them.
 */
const MAX_FILTER_PARTS = 256;

/**
 * The number of addresses that `join` dials in one step. A higher number would finish the join
 * sooner, but would make each step longer.
 */
const JOINED_AT_ONCE = 16;

const { text, payload: bytes, flag, count, names, texts } = RPC_FIELDS;

const NO_MEMBERS = { Members: [] };
const NO_KEYS = { Messages: {}, Keys: null, NumNodes: 0, NumErr: 0, NumResp: 0 };

const commands = {
  members: command(undefined, (call) => listMembers(call), NO_MEMBERS),
  "members-filtered": command(
    rpcStruct({ Tags: texts, Status: text, Name: text }),
    (call) => listMembers(call, call.body),
    NO_MEMBERS,
  ),
  event: command(
    rpcStruct({ Name: text, Payload: bytes, Coalesce: flag }),
    async ({ body: { Name, Payload = "", Coalesce }, host }) => {
      // Serf's default `UserEventSizeLimit`.
      const limit = host.sizes?.maxEventBytes ?? 512;
      const tooLarge =
        Buffer.byteLength(Name) + Payload.length > limit
          ? `user event exceeds configured limit of ${limit} bytes before encoding`
          : `encoded user event exceeds configured limit of ${limit} bytes after encoding`;
      await withSerfError(tooLarge, host.node.serf.event(Name, Payload, { coalesce: Coalesce }));
      return undefined;
    },
  ),
  query: QUERY_COMMAND,
  respond: command(
    rpcStruct({ ID: count, Payload: bytes }),
    async ({ body: { ID, Payload = "" }, client, host }) => {
      const asked = askedOf(client).get(ID);
      if (asked === undefined) throw new RpcError("No pending queries matching ID");
      if (asked.isAnswered) {
        throw new RpcError("failed to respond to key query: response already sent");
      }
      const answer = asked.question.respond(Payload).catch((error: unknown) => {
        const isExpired = error instanceof HearsayError && error.code === "ERR_TIMEOUT";
        throw isExpired ? new RpcError("No pending queries matching ID") : error;
      });
      await withSerfError(`response exceeds ${queryLimit(host)}`, answer);
      asked.isAnswered = true;
      return undefined;
    },
  ),
  join: command(
    rpcStruct({ Existing: names, Replay: flag }),
    async ({ body: { Existing, Replay }, host }) => {
      if (Existing.length === 0) return { Num: 0 };
      if (Replay) await host.node.serf.replay();
      return { Num: await joinAll(host.node, Existing) };
    },
    { Num: 0 },
  ),
  tags: command(
    rpcStruct({ Tags: texts, DeleteTags: names }),
    async ({ body: { Tags, DeleteTags }, host }) => {
      const deleted = new Set(DeleteTags);
      const kept = [...host.node.local.tags].filter(([tag]) => !deleted.has(tag));
      const tooLarge = "Encoded length of tags exceeds limit of 512 bytes";
      // Each tag takes at least two bytes, so more than 256 cannot fit. Thousands of tags would
      // take a long time to sort and save, only to be refused.
      if (Tags.size > 256) throw new RpcError(tooLarge);
      await withSerfError(
        tooLarge,
        (host.tagged ?? host.node).setTags(Object.fromEntries([...kept, ...Tags])),
      );
      return undefined;
    },
  ),
  "force-leave": command(
    rpcStruct({ Node: text, Prune: flag }),
    async ({ body: { Node, Prune }, host }) => {
      await host.node.serf.forceLeave(Node, { prune: Prune });
      return undefined;
    },
  ),
  leave: command(undefined, async ({ seq, client, host }) => {
    await closeAndLeave(host.node);
    client.send(seq, "");
    host.onLeft();
    return "sent";
  }),
  stream: command(rpcStruct({ Type: text }), (call) => {
    const { body, seq, client } = call;
    if (body.Type.split(",", MAX_FILTER_PARTS + 1).length > MAX_FILTER_PARTS) {
      throw new RpcError(`Invalid event filter: expected at most ${MAX_FILTER_PARTS} parts`);
    }
    const filter = EventFilter.parse(body.Type);
    if (filter === undefined) throw new RpcError("Invalid event filter");
    client.keep(seq, () => followEvents(call, filter, askedOf(client)));
    return "sent";
  }),
  monitor: command(rpcStruct({ LogLevel: text }), ({ body: { LogLevel }, seq, client, host }) => {
    const level = LogLevel.toUpperCase();
    if (!host.logs.hasLevel(level)) throw new RpcError(`Unknown log level: ${level}`);
    if (monitors.has(client)) throw new RpcError("Monitor already exists");
    client.keep(seq, () => {
      monitors.add(client);
      const off = host.logs.follow(level, (Log) => client.send(seq, "", { Log }, Log.length));
      return () => {
        monitors.delete(client);
        off();
      };
    });
    return "sent";
  }),
  stop: command(rpcStruct({ Stop: count }), ({ body: { Stop }, client }) => {
    client.stop(Stop);
    return undefined;
  }),
  "install-key": keyCommand((keys, key) => keys.install(key)),
  "use-key": keyCommand((keys, key) => keys.use(key)),
  "remove-key": keyCommand((keys, key) => keys.remove(key)),
  "list-keys": command(
    undefined,
    async ({ host }) => keyAnswer(await host.node.serf.keys.list()),
    NO_KEYS,
  ),
  stats: command(undefined, ({ host }) => agentInfo(host.node, host.eventHandlers.scripts), {}),
  "get-coordinate": command(
    rpcStruct({ Node: text }),
    ({ body: { Node }, host }) => {
      const coordinate = host.node.serf.coordinateOf(Node);
      const { vec = null, error = 0, adjustment = 0, height = 0 } = coordinate ?? {};
      const Coord = { Vec: vec, Error: error, Adjustment: adjustment, Height: height };
      return { Coord, Ok: coordinate !== undefined };
    },
    { Ok: false },
  ),
};

/** The commands, keyed by the names that clients send. */
export const RPC_COMMANDS: ReadonlyMap<string, RpcCommand> = new Map(Object.entries(commands));

/**
 * @returns the number of addresses that responded, including the agent's own, as in Serf
 * @throws RpcError if no address responded
 */
async function joinAll(node: HearsayNode, given: readonly string[]): Promise<number> {
  const targets = [...new Set(given.map(seedAddress))];
  const contacted = new Set<string>();
  let trouble = "";
  for (let at = 0; at < targets.length; at += JOINED_AT_ONCE) {
    await nextTurn();
    try {
      const result = await node.joinCountingSelf(targets.slice(at, at + JOINED_AT_ONCE));
      for (const address of result.contacted) contacted.add(address);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      trouble ||= error.message;
    }
  }
  if (contacted.size > 0) return contacted.size;
  throw new RpcError(`1 error occurred:\n\t* Failed to join ${given.join(", ")}: ${trouble}\n\n`);
}

function keyCommand(change: (keys: SerfKeys, key: string) => Promise<ClusterKeys>): RpcCommand {
  return command(
    rpcStruct({ Key: text }),
    async ({ body: { Key }, host }) => keyAnswer(await change(host.node.serf.keys, Key)),
    NO_KEYS,
  );
}

/** @throws RpcError with the same body if any member failed or did not respond */
function keyAnswer({ members, answered, failed, messages, keys }: ClusterKeys): object {
  const body = {
    Messages: Object.fromEntries(messages),
    Keys: Object.fromEntries(keys),
    NumNodes: members,
    NumErr: failed,
    NumResp: answered,
  };
  if (failed > 0) throw new RpcError(`${failed}/${members} nodes reported failure`, body);
  if (answered < members) throw new RpcError(`${answered}/${members} nodes reported success`, body);
  return body;
}

/** The connections that have a monitor. Each connection may have only one. */
const monitors = new WeakSet<RpcClient>();

const asked = new WeakMap<RpcClient, AskedQueries>();

function askedOf(client: RpcClient): AskedQueries {
  const known = asked.get(client) ?? new AskedQueries();
  asked.set(client, known);
  return known;
}

async function withSerfError<T>(tooLarge: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    const { code, message } = error as { code?: unknown; message: string };
    if (code === "ERR_MESSAGE_TOO_LARGE" || code === "ERR_META_TOO_LARGE")
      throw new RpcError(tooLarge);
    throw code === "ERR_TAGS_FILE" ? new RpcError(message) : error;
  }
}
