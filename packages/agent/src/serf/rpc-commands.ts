/**
 * The commands of Serf's command line protocol: what each reads, does and answers.
 *
 * Names, texts and records are those of Serf 0.9.4, because scripts and its own command line read them.
 * @module
 */
import { setTimeout as delay } from "node:timers/promises";
import { HearsayError } from "hearsay";
import type { ClusterKeys, HearsayNode, MemberView, SerfKeys, SerfQuery } from "hearsay";
import { addressBytes, addressPort } from "hearsay/kernel";
import * as z from "zod";
import { agentInfo } from "./agent-info.ts";
import type { ClusterEvents } from "./cluster-events.ts";
import { EventFilter } from "./event-filter.ts";
import type { EventHandlers } from "./event-handlers.ts";
import { AskedQueries, followEvents } from "./event-stream.ts";
import type { LogRing } from "./log-ring.ts";
import { wholePattern } from "./match-pattern.ts";

/** What the commands work on. */
export interface RpcHost {
  readonly node: HearsayNode;
  /** `undefined` if all clients may do everything. */
  readonly authKey: string | undefined;
  readonly logs: LogRing;
  readonly events: Pick<ClusterEvents, "on">;
  readonly eventHandlers: Pick<EventHandlers, "scripts">;
  /** The node has left, as a client has asked. */
  onLeft(): void;
}

/** The connection that a command came on. */
export interface RpcClient {
  /** An answer, or a record of a stream: `body` follows the header. */
  send(seq: number, error: string, body?: unknown): void;
  /** Remembers what ends the stream with this number. @throws RpcError if it is taken */
  keep(seq: number, close: () => void): void;
  stop(seq: number): void;
}

/** An error for the client. Serf sends the body of some commands all the same. */
export class RpcError extends Error {
  readonly body: unknown;

  constructor(message: string, body?: unknown) {
    super(message);
    this.body = body;
  }
}

interface Call<Body> {
  readonly body: Body;
  readonly seq: number;
  readonly client: RpcClient;
  readonly host: RpcHost;
}

/** What a command answers: a body, nothing, or `sent` if it has answered itself. */
type Answer = object | undefined | "sent";

interface RpcCommand<Body> {
  readonly body?: z.ZodType<Body>;
  run(call: Call<Body>): Answer | Promise<Answer>;
}

/** Go sends nil for empty values. */
const text = z
  .string()
  .nullish()
  .transform((value) => value ?? "");
const bytes = z
  .union([z.instanceof(Uint8Array), z.string()])
  .nullish()
  .transform((value) => value ?? "");
const flag = z
  .boolean()
  .nullish()
  .transform((value) => value ?? false);
const names = z
  .array(z.string())
  .nullish()
  .transform((value) => value ?? []);
const texts = z
  .record(z.string(), z.string())
  .nullish()
  .transform((value) => value ?? {});
const count = z
  .number()
  .nullish()
  .transform((value) => value ?? 0);

const commands = {
  members: command(undefined, ({ host }) => ({
    Members: host.node.members({ gone: true }).map((member) => record(member, host)),
  })),
  "members-filtered": command(
    z.object({ Tags: texts, Status: text, Name: text }),
    ({ body: { Tags, Status, Name }, host }) => {
      const [status, name] = [wholePattern(Status), wholePattern(Name)];
      const tags = Object.entries(Tags).map(
        ([tag, pattern]) => [tag, wholePattern(pattern)] as const,
      );
      const all = host.node.members({ gone: true }).map((member) => record(member, host));
      const chosen = all.filter((member) => {
        const hasTags = tags.every(([tag, matches]) => matches(member.Tags[tag] ?? ""));
        return (
          (Status === "" || status(member.Status)) && (Name === "" || name(member.Name)) && hasTags
        );
      });
      return { Members: chosen };
    },
  ),
  event: command(
    z.object({ Name: text, Payload: bytes, Coalesce: flag }),
    async ({ body: { Name, Payload, Coalesce }, host }) => {
      const tooLarge =
        Buffer.byteLength(Name) + Buffer.byteLength(Payload) > 512
          ? "user event exceeds configured limit of 512 bytes before encoding"
          : "encoded user event exceeds configured limit of 512 bytes after encoding";
      await inWords(tooLarge, host.node.serf.event(Name, Payload, { coalesce: Coalesce }));
      return undefined;
    },
  ),
  query: command(
    z.object({
      FilterNodes: names,
      FilterTags: texts,
      RequestAck: flag,
      RelayFactor: count,
      Timeout: count,
      Name: text,
      Payload: bytes,
    }),
    ({ body, seq, client, host }) => {
      const { FilterNodes, FilterTags, RequestAck, RelayFactor, Timeout, Name, Payload } = body;
      const ms = Math.ceil(Timeout / 1e6);
      const options = {
        filter: { nodes: FilterNodes, tags: FilterTags },
        relayFactor: RelayFactor,
        ...(ms > 0 && { timeoutMs: ms }),
      };
      const { serf } = host.node;
      const isPing = Name === "_serf_ping" && Payload.length === 0;
      if (Name.startsWith("_serf_") && !isPing) {
        throw new RpcError("Queries cannot contain the '_serf_' prefix");
      }
      const query = isPing
        ? serf.reach(options)
        : serf.query(Name, Payload, { ...options, acks: RequestAck });
      void tellAnswers(query, seq, client);
      return "sent";
    },
  ),
  respond: command(
    z.object({ ID: count, Payload: bytes }),
    async ({ body: { ID, Payload }, client }) => {
      const asked = askedOf(client).get(ID);
      if (asked === undefined) throw new RpcError("No pending queries matching ID");
      if (asked.isAnswered) {
        throw new RpcError("failed to respond to key query: response already sent");
      }
      const answer = asked.question.respond(Payload).catch((error: unknown) => {
        const isOver = error instanceof HearsayError && error.code === "ERR_TIMEOUT";
        throw isOver ? new RpcError("No pending queries matching ID") : error;
      });
      await inWords("response exceeds limit of 1024 bytes", answer);
      asked.isAnswered = true;
      return undefined;
    },
  ),
  join: command(
    z.object({ Existing: names, Replay: flag }),
    async ({ body: { Existing, Replay }, host }) => {
      if (Existing.length === 0) return { Num: 0 };
      if (Replay) await host.node.serf.replay();
      try {
        const { contacted } = await host.node.join(Existing);
        return { Num: contacted.length };
      } catch (error) {
        if (!(error instanceof HearsayError)) throw error;
        const message = `1 error occurred:\n\t* Failed to join ${Existing.join(", ")}: ${error.message}\n\n`;
        throw new RpcError(message, { Num: 0 });
      }
    },
  ),
  tags: command(
    z.object({ Tags: texts, DeleteTags: names }),
    async ({ body: { Tags, DeleteTags }, host }) => {
      const { tags } = host.node.local;
      const kept = [...tags].filter(([tag]) => !DeleteTags.includes(tag));
      const tooLarge = "Encoded length of tags exceeds limit of 512 bytes";
      await inWords(tooLarge, host.node.setTags({ ...Object.fromEntries(kept), ...Tags }));
      return undefined;
    },
  ),
  "force-leave": command(
    z.object({ Node: text, Prune: flag }),
    async ({ body: { Node, Prune }, host }) => {
      await host.node.serf.forceLeave(Node, { prune: Prune });
      return undefined;
    },
  ),
  leave: command(undefined, async ({ seq, client, host }) => {
    await host.node.leave();
    client.send(seq, "");
    host.onLeft();
    return "sent";
  }),
  stream: command(z.object({ Type: text }), ({ body: { Type }, seq, client, host }) => {
    const filter = EventFilter.parse(Type);
    if (filter === undefined) throw new RpcError("Invalid event filter");
    const asked = askedOf(client);
    client.keep(
      seq,
      followEvents(host.events, filter, asked, {
        record: (member) => record(member, host),
        send: (event) => client.send(seq, "", event),
      }),
    );
    return undefined;
  }),
  monitor: command(z.object({ LogLevel: text }), ({ body: { LogLevel }, seq, client, host }) => {
    const level = LogLevel.toUpperCase();
    if (!host.logs.hasLevel(level)) throw new RpcError(`Unknown log level: ${level}`);
    if (monitors.has(client)) throw new RpcError("Monitor already exists");
    monitors.add(client);
    client.send(seq, "");
    const off = host.logs.follow(level, (line) => client.send(seq, "", { Log: line }));
    client.keep(seq, () => {
      monitors.delete(client);
      off();
    });
    return "sent";
  }),
  stop: command(z.object({ Stop: count }), ({ body: { Stop }, client }) => {
    client.stop(Stop);
    return undefined;
  }),
  "install-key": keyCommand((keys, key) => keys.install(key)),
  "use-key": keyCommand((keys, key) => keys.use(key)),
  "remove-key": keyCommand((keys, key) => keys.remove(key)),
  "list-keys": command(undefined, async ({ host }) => keyAnswer(await host.node.serf.keys.list())),
  stats: command(undefined, ({ host }) => {
    return agentInfo(host.node, host.eventHandlers.scripts);
  }),
  "get-coordinate": command(z.object({ Node: text }), ({ body: { Node }, host }) => {
    const coordinate = host.node.serf.coordinateOf(Node);
    const { vec = null, error = 0, adjustment = 0, height = 0 } = coordinate ?? {};
    const Coord = { Vec: vec, Error: error, Adjustment: adjustment, Height: height };
    return { Coord, Ok: coordinate !== undefined };
  }),
};

/** By name, as clients send it. */
export const RPC_COMMANDS: ReadonlyMap<string, RpcCommand<unknown>> = new Map(
  Object.entries(commands),
);

function command<Body>(
  body: z.ZodType<Body> | undefined,
  run: (call: Call<Body>) => Answer | Promise<Answer>,
): RpcCommand<unknown> {
  // The connection parses the body with this very schema before it calls `run`.
  return { ...(body !== undefined && { body }), run: (call) => run(call as Call<Body>) };
}

function keyCommand(
  change: (keys: SerfKeys, key: string) => Promise<ClusterKeys>,
): RpcCommand<unknown> {
  return command(z.object({ Key: text }), async ({ body: { Key }, host }) => {
    try {
      return keyAnswer(await change(host.node.serf.keys, Key));
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      const body = { Messages: {}, Keys: null, NumNodes: 0, NumErr: 0, NumResp: 0 };
      throw new RpcError(error.message, body);
    }
  });
}

/** @throws RpcError with the same body if members have failed or not answered */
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

/** Connections with a monitor: each may have one. */
const monitors = new WeakSet<RpcClient>();

const asked = new WeakMap<RpcClient, AskedQueries>();

function askedOf(client: RpcClient): AskedQueries {
  const known = asked.get(client) ?? new AskedQueries();
  asked.set(client, known);
  return known;
}

interface MemberRecord {
  readonly Name: string;
  readonly Status: string;
  readonly Tags: Readonly<Record<string, string>>;
}

const STATUS = { alive: "alive", suspect: "alive", dead: "failed", left: "left" } as const;

function record(
  { name, address, tags, state, versions }: MemberView,
  { node }: RpcHost,
): MemberRecord {
  const [ProtocolMin, ProtocolMax, ProtocolCur, DelegateMin, DelegateMax, DelegateCur] = versions;
  const isLeaving = STATUS[state] === "alive" && node.serf.isLeaving(name);
  return {
    Name: name,
    Addr: addressBytes(address),
    Port: addressPort(address),
    Tags: Object.fromEntries(tags),
    Status: isLeaving ? "leaving" : STATUS[state],
    ProtocolMin,
    ProtocolMax,
    ProtocolCur,
    DelegateMin,
    DelegateMax,
    DelegateCur,
  } as MemberRecord;
}

async function inWords<T>(tooLarge: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    const isSize = error.code === "ERR_MESSAGE_TOO_LARGE" || error.code === "ERR_META_TOO_LARGE";
    throw new RpcError(isSize ? tooLarge : error.message);
  }
}

/**
 * Serf's command line loses records that come right before the end, because its agent always waits for the deadline. Ours is done as
 * soon as all have answered, but a moment later than the last answer.
 */
const BEFORE_END_MS = 100;

async function tellAnswers(query: SerfQuery, seq: number, client: RpcClient): Promise<void> {
  let isOpen = false;
  const send = (answer: { Type: string; From: string; Payload: Uint8Array | null }): void => {
    if (!isOpen) client.send(seq, "");
    isOpen = true;
    client.send(seq, "", answer);
  };
  query.onAck((From) => send({ Type: "ack", From, Payload: null }));
  try {
    for await (const { from, payload } of query) {
      send({ Type: "response", From: from, Payload: payload });
    }
    await delay(BEFORE_END_MS);
    send({ Type: "done", From: "", Payload: null });
  } catch (error) {
    const isSize = error instanceof HearsayError && error.code === "ERR_MESSAGE_TOO_LARGE";
    client.send(seq, isSize ? "query exceeds limit of 1024 bytes" : String(error));
  }
}
