import { expect, test } from "vitest";
import { brokenPromises, routesOf } from "./http.mjs";

const member = {
  type: "object",
  properties: { name: { type: "string" }, state: { enum: ["alive", "dead"] } },
  required: ["name"],
};

function factsWith(change: { answer?: object; body?: object; query?: object; error?: string }) {
  const content = (schema: object) => ({ content: { "application/json": { schema } } });
  const post = {
    parameters: [{ name: "copies", in: "query", schema: { type: "integer" }, ...change.query }],
    requestBody: content({ type: "object", properties: { amount: {} }, ...change.body }),
    responses: {
      200: { description: "done", ...content({ $ref: "#/components/schemas/Member" }) },
      409: { description: change.error ?? "ERR_KIND" },
    },
  };
  const schemas = { Member: { ...member, ...change.answer } };
  const routes = routesOf({ paths: { "/v1/members/{name}": { post } }, components: { schemas } });
  return routes["POST /v1/members/{}"] ?? [];
}

const old = factsWith({});

test("an API that has more than it had keeps its promises", () => {
  const properties = { ...member.properties, since: { type: "string" } };
  const today = factsWith({ answer: { properties }, error: "ERR_KIND, ERR_NEW" });
  expect(brokenPromises(today, old)).toEqual([]);
});

test.each([
  [
    "a field of an answer",
    { answer: { properties: { name: { type: "string" } } } },
    ["200 application/json .state alive", "200 application/json .state dead"],
  ],
  [
    "that a field is always there",
    { answer: { required: [] } },
    ["200 application/json .name required"],
  ],
  ["an error code", { error: "ERR_NEW" }, ["409 ERR_KIND"]],
  ["a parameter", { query: { name: "nodes" } }, ["?copies integer"]],
  [
    "that a field of a request may be left out",
    { body: { required: ["amount"] } },
    ["body application/json .amount required"],
  ],
  ["that a parameter may be left out", { query: { required: true } }, ["?copies required"]],
])("an API that lost %s breaks a promise", (_, change, broken) => {
  expect(brokenPromises(factsWith(change), old)).toEqual(broken);
});
