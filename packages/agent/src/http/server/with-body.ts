/**
 * A route that answers with a stream, and takes a body too.
 * @module
 */
import type { Route } from "./route.ts";
import { isTurnOver, nextTurn } from "../../turns.ts";

/** `routeFor` makes the route for one body; `bytes` describes the body. */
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
