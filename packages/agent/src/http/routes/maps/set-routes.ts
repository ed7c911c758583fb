/**
 * Counters and sets over HTTP.
 *
 *     GET    /v1/counters/:counter             the counter's value
 *     POST   /v1/counters/:counter             adds {"amount": 5}; ?copies=1 waits for a replica
 *     DELETE /v1/counters/:counter             destroys the counter
 *     DELETE /v1/sets/:set                     destroys the set
 *     GET    /v1/sets/:set                     the sorted elements; ?prefix=, ?limit=, ?after=
 *     PUT    /v1/sets/:set/elements/:element   adds an element; ?copies= as above;
 *                                              ?ttlMs= makes the element expire
 *     DELETE /v1/sets/:set/elements/:element   removes an element
 *
 * A write opens a set that is not open yet; a read never does. A request is refused if the name is
 * already open as another kind.
 * @module
 */
import type { HearsayNode } from "hearsay";
import {
  countedSchema,
  counterSchema,
  destroyedSchema,
  elementSchema,
  setSchema,
} from "../../../answers/maps.ts";
import { KeyPage, pageQuery } from "./key-pages.ts";
import { amountSchema, outcomeOf } from "./map-json.ts";
import { copiesQuery, OPEN_ERRORS, ttlQuery, WRITE_ERRORS } from "./map-queries.ts";
import { mapExists } from "./opened-maps.ts";
import type { OpenedNode } from "./opened-maps.ts";
import { actionRoute, readingRoute, writingRoute } from "../../server/route.ts";
import type { Route } from "../../server/route.ts";

/** The part of a node that the routes for counters and sets use. */
export type SetNode = Pick<HearsayNode, "counter" | "set"> & OpenedNode;

export function setRoutes(node: SetNode): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/counters/{counter}",
      operation: "getCounter",
      role: "read",
      summary: "the value of a counter",
      answer: counterSchema,
      errors: OPEN_ERRORS,
      handle: async ({ params: { counter } }) => {
        if (!(await mapExists(node, "counter", counter))) return { counter, value: 0 };
        const open = node.counter(counter);
        await open.ready();
        return { counter, value: open.value };
      },
    }),
    writingRoute({
      method: "POST",
      path: "/v1/counters/{counter}",
      operation: "count",
      role: "app",
      summary: "add an integer, which may be negative; copies works as for a key of a map",
      body: amountSchema,
      answer: countedSchema,
      errors: WRITE_ERRORS,
      query: copiesQuery,
      handle: async ({ params: { counter }, body: { amount }, query: { copies } }) => {
        const open = node.counter(counter);
        const outcome = await outcomeOf(open.add(amount, { copies }));
        return { counter, value: open.value, ...outcome };
      },
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/counters/{counter}",
      operation: "destroyCounter",
      role: "app",
      summary: "remove a counter from the whole cluster; its name can be used again",
      answer: destroyedSchema,
      errors: [...OPEN_ERRORS, "ERR_STATE", "ERR_TIMEOUT"],
      handle: async ({ params: { counter } }) => {
        await node.counter(counter).destroy();
        return { name: counter };
      },
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/sets/{set}",
      operation: "destroySet",
      role: "app",
      summary: "remove a set from the whole cluster; its name can be used again",
      answer: destroyedSchema,
      errors: [...OPEN_ERRORS, "ERR_STATE", "ERR_TIMEOUT"],
      handle: async ({ params: { set } }) => {
        await node.set(set).destroy();
        return { name: set };
      },
    }),
    readingRoute({
      method: "GET",
      path: "/v1/sets/{set}",
      operation: "getSet",
      role: "read",
      summary: "list the elements of a set, sorted; supports a prefix and pagination",
      answer: setSchema,
      errors: OPEN_ERRORS,
      query: pageQuery,
      handle: async ({ params: { set }, query }) => {
        if (!(await mapExists(node, "set", set))) return { set, elements: [] };
        const open = node.set(set);
        await open.ready();
        const elementOf = (element: string) => (open.has(element) ? element : undefined);
        const page = new KeyPage(node, open, query, elementOf);
        return {
          set,
          elements: page.items,
          get next() {
            return page.next;
          },
        };
      },
    }),
    actionRoute({
      method: "PUT",
      path: "/v1/sets/{set}/elements/{element}",
      operation: "addElement",
      role: "app",
      summary: "add an element; copies and ttlMs work as for a key of a map",
      answer: elementSchema,
      errors: WRITE_ERRORS,
      query: { ...copiesQuery, ...ttlQuery },
      handle: async ({ params: { set, element }, query: how }) => {
        const outcome = await outcomeOf(node.set(set).add(element, how));
        return { set, element, copies: how.copies, ...outcome };
      },
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/sets/{set}/elements/{element}",
      operation: "deleteElement",
      role: "app",
      summary: "remove an element; copies works as for a key of a map",
      answer: elementSchema,
      errors: WRITE_ERRORS,
      query: copiesQuery,
      handle: async ({ params: { set, element }, query: { copies } }) => {
        const outcome = await outcomeOf(node.set(set).delete(element, { copies }));
        return { set, element, copies, ...outcome };
      },
    }),
  ];
}
