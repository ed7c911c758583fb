/**
 * Health, readiness and metrics of a gossip node.
 * @module
 */
import { HearsayError } from "hearsay";
import { gossipMetricsText, METRICS_TYPE } from "../http/routes/metrics.ts";
import type { ObservedGossip } from "./observed-gossip.ts";
import { ApiError, errorAnswer } from "../http/server/errors.ts";
import { jsonAnswer } from "../http/server/exchange.ts";
import type { Answer, ApiRequest } from "../http/server/exchange.ts";
import { pathOf } from "../http/server/router.ts";

/** @throws HearsayError `ERR_OPTION` */
export function gossipApi(
  gossip: ObservedGossip,
  showValues: boolean,
): (request: ApiRequest) => Answer {
  if (showValues) {
    const message = "showValues: a gossip node has no dashboard, so omit this option";
    throw new HearsayError("ERR_OPTION", message, { option: "showValues" });
  }
  const routes = new Map([
    ["/health", () => health(gossip)],
    ["/ready", readiness(gossip)],
    ["/metrics", () => metrics(gossip)],
  ]);
  return ({ method, url }) => {
    const route = routes.get(pathOf(url));
    try {
      if (route !== undefined && (method === "GET" || method === "HEAD")) return route();
      const message = `no route ${method} ${pathOf(url)}: a gossip node serves only GET /health, /ready and /metrics, because the dashboard and the API need a member list`;
      throw new ApiError("ERR_NOT_FOUND", message);
    } catch (error) {
      const { status, body } = errorAnswer(error);
      return jsonAnswer(body, status);
    }
  };
}

function health(gossip: ObservedGossip): Answer {
  const { state, addressError } = gossip;
  if (state === "new" || state === "closed")
    throw new HearsayError("ERR_STATE", "the node is not running");
  if (addressError) throw new HearsayError("ERR_STATE", addressError.message);
  return jsonAnswer({ status: "ok", name: gossip.name, state });
}

/** Once a node is ready, neither a partition nor a map that is opened later makes it unready. */
function readiness(gossip: ObservedGossip): () => Answer {
  let hasLoaded = false;
  return () => {
    const { state, addressError } = gossip;
    if (state !== "ready") throw new ApiError("ERR_NOT_READY", `the node is ${state}`);
    if (addressError) throw new ApiError("ERR_NOT_READY", addressError.message);
    const { maps, peers } = gossip.stats();
    hasLoaded ||= maps.loading === 0;
    if (hasLoaded) return jsonAnswer({ ready: true, name: gossip.name, peers });
    throw new ApiError("ERR_NOT_READY", `the node has not loaded ${maps.loading} of its maps`);
  };
}

function metrics(gossip: ObservedGossip): Answer {
  const headers = { "content-type": METRICS_TYPE };
  return { status: 200, headers, body: gossipMetricsText(gossip) };
}
