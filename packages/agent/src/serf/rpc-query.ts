/**
 * The `query` command of Serf's RPC protocol. It queries the cluster and forwards each response to
 * the client.
 * @module
 */
import { setTimeout as delay } from "node:timers/promises";
import { HearsayError } from "hearsay";
import type { SerfQuery } from "hearsay";
import { askFiltered } from "./filtered-query.ts";
import { rpcCommand, RpcError } from "./rpc-call.ts";
import type { RpcCall, RpcCommand, RpcHost } from "./rpc-call.ts";
import { RPC_FIELDS, rpcStruct } from "./rpc-values.ts";

const { text, payload: bytes, flag, count, names, texts } = RPC_FIELDS;

export const QUERY_COMMAND: RpcCommand = rpcCommand(
  rpcStruct({
    FilterNodes: names,
    FilterTags: texts,
    RequestAck: flag,
    RelayFactor: count,
    Timeout: count,
    Name: text,
    Payload: bytes,
  }),
  async (call) => {
    const { body, host } = call;
    const { FilterNodes, RequestAck, RelayFactor, Timeout, Name, Payload = "" } = body;
    const tags = Object.fromEntries(body.FilterTags);
    const ms = Math.ceil(Timeout / 1e6);
    const options = {
      filter: { nodes: FilterNodes, tags },
      relayFactor: RelayFactor,
      ...(ms > 0 && { timeoutMs: ms }),
    };
    const { serf } = host.node;
    const isPing = Name === "_serf_ping" && Payload.length === 0;
    if (Name.startsWith("_serf_") && !isPing) {
      throw new RpcError("Queries cannot contain the '_serf_' prefix");
    }
    const query = await askFiltered(host.node, tags, () => {
      if (isPing) return serf.reach(options);
      return serf.query(Name, Payload, { ...options, acks: RequestAck });
    });
    void tellAnswers(query, call);
    return "sent";
  },
);

/** Returns the end of the error message for a query or a response that is too large. */
export function queryLimit({ sizes }: RpcHost): string {
  return `limit of ${sizes?.maxQueryBytes ?? 1024} bytes`;
}

/**
 * The delay between the last response and the `done` record. Serf's CLI loses records that arrive
 * just before `done`. This does not matter with Serf's agent, which always waits for the deadline,
 * but our query finishes as soon as all members have responded.
 */
const BEFORE_END_MS = 100;

async function tellAnswers(
  query: SerfQuery,
  { seq, client, host }: RpcCall<unknown>,
): Promise<void> {
  let isOpen = false;
  const send = (answer: { Type: string; From: string; Payload: Uint8Array | null }): void => {
    if (!isOpen) client.send(seq, "");
    isOpen = true;
    client.send(seq, "", answer, answer.From.length + (answer.Payload?.length ?? 0));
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
    client.send(seq, isSize ? `query exceeds ${queryLimit(host)}` : String(error));
  }
}
