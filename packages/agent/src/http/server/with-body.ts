/**
 * Adds a request body to a route that responds with a stream.
 * @module
 */
import type { Route } from "./route.ts";
import { isTurnOver, nextTurn } from "../../turns.ts";

/**
 * `routeFor` creates the route for a given body, and `body.bytes` describes that body in the
 * OpenAPI document.
 */
export function withBody(
  body: { readonly bytes: string; readonly maxBytes: number },
  routeFor: (body: Uint8Array) => Route,
): Route {
  return {
    ...routeFor(new Uint8Array(0)),
    body,
    serve: async (request, params) => {
      const bytes = await request.body(body.maxBytes);
      if (isTurnOver()) await nextTurn();
      return routeFor(bytes).serve(request, params);
    },
  };
}
