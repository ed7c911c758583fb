/** Nothing in a request is ignored in silence: parameters, bodies and conditional headers. */
import { createNode } from "hearsay";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { pageRoutes } from "../../page/page-routes.ts";
import { createApi } from "../api.ts";

const node = createNode({ ...LOOPBACK, name: "a" });
const api = createApi(node, { routes: pageRoutes() });

beforeAll(() => node.start());
afterAll(() => node.stop());

async function ask(line: string, body?: string, more: Record<string, string> = {}) {
  const [method, path] = line.split(" ") as [string, string];
  const head = body && { "content-type": "application/json", "content-length": `${body.length}` };
  const init = { method, headers: { ...head, ...more }, ...(body && { body }) };
  const answer = await api.fetch(new Request(`http://127.0.0.1${path}`, init));
  const { status, headers } = answer;
  const [ignored, etag] = [headers.get("hearsay-ignored"), headers.get("etag")];
  return { status, text: await answer.text(), ignored, etag };
}

describe("an unknown parameter", () => {
  it.each([
    ["PUT /v1/maps/m/keys/near?ttl=5", "1", "ttlMs"],
    ["PUT /v1/maps/m/keys/near?ttl_seconds=5", "1", "ttlMs"],
    ["PUT /v1/maps/m/keys/near?TTLMS=5", "1", "ttlMs"],
    ["PUT /v1/maps/m/keys/near?copeis=1", "1", "copies"],
    ["GET /v1/maps/m?prefx=a", undefined, "prefix"],
    ["POST /v1/counters/near", '{"amout":5}', "amount"],
    ["POST /v1/counters/near?amount=5", "{}", "amount in the body"],
    ["POST /v1/counters/near", '{"copies":1}', "copies in the query"],
    ["POST /v1/serf/queries/q", '{"timeout":5}', "timeoutMs"],
  ])("near a known one is refused: %s %s", async (line, body, meant) => {
    const { status, text } = await ask(line, body);
    expect([status, text]).toEqual([400, expect.stringContaining(`did you mean ${meant}?`)]);
    expect(node.maps().filter(({ keys, name }) => keys > 0 || name === "near")).toEqual([]);
  });

  it.each([
    ["GET /v1/self?_=17&pretty", undefined, 200, "_, pretty"],
    ["GET /v1/self?a%0D%0Ab,=1", undefined, 200, "a%0D%0Ab%2C"],
    ["GET /v1/members/none?x=1", undefined, 404, "x"],
    ["POST /v1/counters/c?x=1", '{"note":1,"\\ud800":2}', 200, "x, body.note, body.%EF%BF%BD"],
    ["PUT /v1/sets/s/elements/e", '{"a":1}', 200, "body"],
    ["GET /v1/sets/s?limit=1", undefined, 200, null],
  ])("of another kind is named in a header: %s %s", async (line, body, status, ignored) => {
    expect(await ask(line, body)).toMatchObject({ status, ignored });
  });

  it("is refused in great numbers, as are two values of a known one", async () => {
    const many = Array.from({ length: 33 }, (_, i) => `x${i}`).join("&");
    expect((await ask(`GET /v1/self?${many}`)).text).toContain("at most 32 unknown parameters");
    expect((await ask("GET /v1/maps/m?limit=1&limit=2")).text).toContain("expected one value");
  });
});

it("refuses a value that is not UTF-8", async () => {
  const body = Buffer.from('"caf\u00E9"', "latin1");
  const headers = { "content-type": "application/json", "content-length": `${body.length}` };
  const init = { method: "PUT", headers, body };
  const answer = await api.fetch(new Request("http://127.0.0.1/v1/maps/m/keys/latin", init));
  expect([answer.status, await answer.text()]).toEqual([400, expect.stringContaining("UTF-8")]);
});

describe("a conditional header", () => {
  it("is refused by every route that does not check it", async () => {
    const dated = ["If-Modified-Since", "If-Unmodified-Since", "If-Range"];
    for (const { method, path, isConditional } of [...api.routes, ...pageRoutes()]) {
      const line = `${method} ${path.replaceAll(/[{}]/gu, "")}`;
      for (const name of isConditional ? dated : [...dated, "If-Match", "If-None-Match"]) {
        const { status, text } = await ask(line, undefined, { [name]: "*" });
        expect([status, text], line).toEqual([400, expect.stringContaining(`"${name}: `)]);
      }
    }
  });

  it("decides whether a key is read, set or deleted", async () => {
    node.map("cas", { policy: "all" });
    const key = "/v1/maps/cas/keys/k";
    const statusOf = async (method: string, headers: Record<string, string>, body?: string) =>
      (await ask(`${method} ${key}`, body, headers)).status;
    expect(await statusOf("PUT", { "if-match": "*" }, "1")).toBe(412);
    const etag = (await ask(`PUT ${key}`, "null", { "if-none-match": "*" })).etag!;
    expect(await statusOf("PUT", { "if-none-match": "*" }, "2")).toBe(412);
    expect(await ask(`GET ${key}?latest=true`)).toMatchObject({ status: 200, etag });
    expect(await statusOf("GET", { "if-none-match": `"a", W/${etag}` })).toBe(304);
    expect(await statusOf("GET", { "if-none-match": '"a"' })).toBe(200);
    expect(await statusOf("GET", { "if-match": '"a"' })).toBe(412);
    expect(await statusOf("PUT", { "if-match": `W/${etag}` }, "2")).toBe(412);
    expect(await statusOf("PUT", { "if-match": etag.slice(1, -1) }, "2")).toBe(400);
    expect(await statusOf("PUT", { "if-match": `"a", ${etag}` }, "3")).toBe(200);
    expect(await statusOf("DELETE", { "if-match": etag })).toBe(412);
    expect(await statusOf("PUT", { "if-match": "*" }, `"${"x".repeat(8191)}"`)).toBe(413);
    expect(await node.map("cas").latest("k")).toBe(3);
    expect(await statusOf("DELETE", { "if-match": "*" })).toBe(200);
    expect(await statusOf("GET", {})).toBe(404);
  });
});
