/**
 * Promise: a client of the previous release works with the current agent, because every route,
 * parameter, field, event, error code and metric still exists.
 *
 * The old and the current API are both described as sets of one-line facts, such as
 * `GET /v1/members 200 .members[].name string`. A recorded fact that is no longer true is a broken
 * promise. New facts are allowed.
 * @module
 */
import { once } from "node:events";
import { createSocket } from "node:dgram";
import { startAgent } from "./agent.mjs";
import { baselineFolder, readJson } from "./baseline.mjs";

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkHttp({ today }, assertions) {
  const found = await readHttp(today);
  for (const [subject, facts] of Object.entries(readJson(baselineFolder, "http.json"))) {
    const known = found[subject];
    const broken = known === undefined ? ["there is no such route"] : brokenPromises(known, facts);
    assertions.that(
      broken.length === 0,
      `the HTTP API keeps its promises about ${subject}`,
      broken.join("\n"),
    );
  }
}

/** @param {string} fact */
function isNeed(fact) {
  return /^(?:\?|body ).* required$/u.test(fact);
}

/**
 * Lists the facts about a route that are no longer true, and the request fields that have become
 * required.
 * @param {readonly string[]} today
 * @param {readonly string[]} old
 * @returns {string[]}
 */
export function brokenPromises(today, old) {
  return [
    ...old.filter((fact) => !isNeed(fact) && !today.includes(fact)),
    ...today.filter((fact) => isNeed(fact) && !old.includes(fact)),
  ];
}

/**
 * Starts a project's agent, and describes its HTTP API.
 * @param {import("./baseline.mjs").Project} project
 * @returns {Promise<Record<string, string[]>>} The facts about each route, about errors and about
 * metrics.
 */
export async function readHttp(project) {
  const agent = await startAgent(project, "a");
  try {
    await sendGarbage(agent.address);
    const unknown = await fetch(`http://${agent.http}/v1/members/unknown`);
    return {
      ...routesOf(await agent.ask("/openapi.json")),
      errors: [`.error.code ${JSON.parse(await unknown.text()).error.code}`],
      metrics: metricsOf(await agent.ask("/metrics")),
    };
  } finally {
    await agent.end("SIGTERM");
  }
}

/**
 * Sends an invalid packet, so that the metrics for dropped packets have something to count.
 * @param {string} address
 */
async function sendGarbage(address) {
  const [host, port] = address.split(":");
  const socket = createSocket("udp4");
  socket.send("garbage", Number(port), host, () => socket.close());
  await once(socket, "close");
}

/**
 * Lists the series in a Prometheus text response. Label values that are specific to this run are
 * left out.
 * @param {string} text
 * @returns {string[]}
 */
function metricsOf(text) {
  const series = Array.from(
    text.matchAll(/^(?:# TYPE (?<type>.*)|(?<sample>[a-z_]+\{.*\}) .*)$/gmu),
  );
  const names = series.map(({ groups }) => groups?.["type"] ?? groups?.["sample"] ?? "");
  return names.map((name) => name.replace(/(?<=\{name|\{reason|\{code)=.*(?=\})/u, "")).toSorted();
}

/**
 * @param {any} document An OpenAPI document.
 * @returns {Record<string, string[]>} The facts, keyed by route.
 */
export function routesOf(document) {
  /** @type {Record<string, string[]>} */
  const routes = {};
  for (const [path, operations] of Object.entries(document.paths)) {
    for (const [method, operation] of Object.entries(operations)) {
      // Drop the names of path parameters, because renaming them breaks no client.
      const route = `${method.toUpperCase()} ${path.replaceAll(/\{\w+\}/gu, "{}")}`;
      routes[route] = [...new Set(operationFacts(operation, document))].toSorted();
    }
  }
  return routes;
}

/**
 * @param {any} operation
 * @param {any} document
 * @returns {Generator<string>}
 */
function* operationFacts({ parameters = [], requestBody, responses }, document) {
  for (const { name, in: place, required, schema } of parameters) {
    if (place === "path") continue;
    if (required === true) yield `?${name} required`;
    yield* schemaFacts(`?${name}`, schema, document);
  }
  yield* contentFacts("body", requestBody, document);
  for (const [status, response] of Object.entries(responses)) {
    for (const [code] of response.description.matchAll(/\bERR_\w+/gu)) yield `${status} ${code}`;
    // Skip error responses, because they share one format, which `readHttp` checks once.
    if (Number(status) < 400) yield* contentFacts(status, response, document);
  }
}

/**
 * @param {string} place
 * @param {any} holder
 * @param {any} document
 * @returns {Generator<string>}
 */
function* contentFacts(place, holder, document) {
  for (const [type, { schema }] of Object.entries(holder?.content ?? {})) {
    yield* schemaFacts(`${place} ${type} `, schema, document);
  }
}

/**
 * Yields the facts that a schema states about a value and everything nested in it.
 * @param {string} place
 * @param {any} schema
 * @param {any} document
 * @returns {Generator<string>}
 */
function* schemaFacts(place, schema, document) {
  const { $ref, items, additionalProperties: others } = schema;
  if ($ref !== undefined) {
    yield* schemaFacts(place, document.components.schemas[$ref.split("/").at(-1)], document);
    return;
  }
  const choices = schema.oneOf ?? schema.anyOf;
  if (choices !== undefined) {
    for (const choice of choices) yield* schemaFacts(place, choice, document);
    return;
  }
  const words = schema.enum ?? (schema.const === undefined ? [] : [schema.const]);
  for (const word of words) yield `${place} ${word}`;
  if (words.length === 0) yield `${place} ${schema.type ?? "anything"}`;
  for (const { tag, properties } of variantsOf(schema)) {
    for (const [name, value] of Object.entries(properties)) {
      if (schema.required?.includes(name) === true) yield `${place}${tag}.${name} required`;
      yield* schemaFacts(`${place}${tag}.${name}`, value, document);
    }
  }
  if (items) yield* schemaFacts(`${place}[]`, items, document);
  if (typeof others === "object") yield* schemaFacts(`${place}.*`, others, document);
}

/**
 * Returns the properties of an object schema. If the object has a `type` discriminator, as an event
 * does, the properties are returned once for each type.
 * @param {any} schema
 * @returns {{ tag: string, properties: Record<string, any> }[]}
 */
function variantsOf({ properties = {} }) {
  const { type, ...others } = properties;
  const words = type?.enum ?? (type?.const === undefined ? undefined : [type.const]);
  if (words === undefined) return [{ tag: "", properties }];
  return words.map((/** @type {string} */ word) => ({ tag: `(${word})`, properties: others }));
}
