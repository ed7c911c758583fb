/**
 * Aggregates over HTTP: means, sums and quantiles of a value that each node provides.
 *
 *     GET  /v1/aggregates                     this node's aggregates, with their latest results
 *     GET  /v1/aggregates/:aggregate          the latest result
 *     POST /v1/aggregates/:aggregate          a new result from all nodes; takes a few seconds
 *     GET  /v1/aggregates/:aggregate/results  each new result, as server-sent events
 *
 * An on-demand aggregate is idle until a node needs it. Reading the latest result does not activate
 * it on any node; a stream keeps the aggregate active while the stream is open.
 * @module
 */
import { HearsayError } from "hearsay";
import { quantileOf, within } from "hearsay/internal";
import type { Aggregate, Aggregated, AggregateResult, HearsayNode } from "hearsay";
import type * as z from "zod";
import {
  aggregateEventSchema,
  aggregateSchema,
  aggregatesSchema,
} from "../../answers/aggregates.ts";
import type { AggregateJson } from "../../answers/aggregates.ts";
import { ApiError } from "../server/errors.ts";
import { EventStream, frame } from "../server/event-stream.ts";
import { mapped } from "../server/mapped.ts";
import { actionRoute, eventsRoute, readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";
import type { StreamSlots } from "../server/stream-slots.ts";
import { deadlineIn } from "../../timeouts.ts";

/** The part of a node that the aggregate routes use. */
export type AggregateNode = Pick<HearsayNode, "aggregates">;

/**
 * How long to wait for a result, and also the age at which a result is stale. An idle aggregate
 * needs two epochs of 4 s to produce a result; the rest is margin.
 */
const RESULT_TIMEOUT_MS = 13_000;
/**
 * The number of results buffered for a slow reader of one stream, which covers about a minute of
 * epochs.
 */
const RESULT_BUFFER = 16;

type AggregateEventJson = z.output<typeof aggregateEventSchema>;

export function aggregateRoutes(node: AggregateNode, slots: StreamSlots): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/aggregates",
      operation: "listAggregates",
      role: "read",
      summary: "the aggregates of this node, with their latest results",
      answer: aggregatesSchema,
      handle: () => ({ aggregates: node.aggregates().map((aggregate) => viewOf(aggregate)) }),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/aggregates/{aggregate}",
      operation: "getAggregate",
      role: "read",
      summary: "the latest result of an aggregate",
      answer: aggregateSchema,
      errors: ["ERR_NOT_FOUND", "ERR_TIMEOUT"],
      handle: ({ params: { aggregate } }) => jsonOf(latestOf(find(node, aggregate))),
    }),
    actionRoute({
      method: "POST",
      path: "/v1/aggregates/{aggregate}",
      operation: "computeAggregate",
      role: "read",
      summary: "collect the values of all nodes, and return the next result",
      answer: aggregateSchema,
      errors: ["ERR_NOT_FOUND", "ERR_TIMEOUT"],
      handle: async ({ params: { aggregate } }) => jsonOf(await nextOf(find(node, aggregate))),
    }),
    eventsRoute({
      method: "GET",
      path: "/v1/aggregates/{aggregate}/results",
      operation: "followAggregate",
      role: "read",
      summary: "stream new results of an aggregate",
      events: aggregateEventSchema,
      errors: ["ERR_NOT_FOUND", "ERR_TOO_MANY_STREAMS"],
      handle: ({ params }) => {
        const aggregate = find(node, params.aggregate);
        const release = slots.take();
        const results = aggregate.results({ maxEvents: RESULT_BUFFER });
        const first: AggregateEventJson = { type: "open", aggregate: aggregate.name };
        const frames = mapped(frame(first), results, (item) => frame(eventJson(item)));
        return new EventStream(frames, release);
      },
    }),
  ];
}

/** @throws ApiError */
function find(node: AggregateNode, name: string): Aggregate {
  const aggregate = node.aggregates().find((one) => one.name === name);
  if (aggregate !== undefined) return aggregate;
  throw new ApiError(
    "ERR_NOT_FOUND",
    `no aggregate ${JSON.stringify(name)} is defined on this agent`,
  );
}

function viewOf(aggregate: Aggregate): z.output<typeof aggregatesSchema>["aggregates"][number] {
  const result = aggregate.result();
  return { name: aggregate.name, ...(result && { result: jsonOf(result) }) };
}

/** @throws HearsayError `ERR_TIMEOUT` if there is no result, or the result is stale */
function latestOf(aggregate: Aggregate): AggregateResult {
  const result = aggregate.result();
  if (result !== undefined && result.ageMs <= RESULT_TIMEOUT_MS) return result;
  const [message, remedy] = [noResult(aggregate), "use POST to collect the values of all nodes"];
  throw new HearsayError("ERR_TIMEOUT", `${message}; ${remedy}`);
}

function noResult({ name }: Aggregate): string {
  return `no result of ${name} within ${RESULT_TIMEOUT_MS / 1000} s`;
}

/** @throws HearsayError `ERR_TIMEOUT` */
async function nextOf(aggregate: Aggregate): Promise<AggregateResult> {
  const late = (): never => {
    throw new HearsayError("ERR_TIMEOUT", noResult(aggregate));
  };
  return within(aggregate.next(), { deadline: deadlineIn(RESULT_TIMEOUT_MS, late) });
}

function jsonOf(result: AggregateResult): AggregateJson {
  const { sketch, meanError, settled: _, ...numbers } = result;
  const quantiles = sketch && {
    p50: quantileOf(sketch, 0.5, result),
    p90: quantileOf(sketch, 0.9, result),
    p99: quantileOf(sketch, 0.99, result),
  };
  // `meanError` is omitted unless it is finite, because JSON cannot represent infinite numbers.
  const error = Number.isFinite(meanError) ? { meanError } : {};
  return { ...numbers, ...error, ...quantiles };
}

function eventJson(item: Aggregated | { type: "missed"; count: number }): AggregateEventJson {
  if (item.type === "missed") return item;
  return { type: "result", at: new Date().toISOString(), ...jsonOf(item.result) };
}
