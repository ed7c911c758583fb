// Pinned messages for the chat.
// With a database, the pins survive a restart of all instances, and their numbers are unique.
// Without one, every side of a partition keeps numbering, so two pins can get the same number.
/* oxlint-disable no-async-endpoint-handlers -- Express 5 handles rejected promises. */
import express from "express";
import { sharedNode } from "hearsay";

/**
 * Resolves when this instance has all pins.
 * @param {import("express").Express} app
 * @param {import("socket.io").Server} io
 * @param {import("./jobs.mjs").Jobs} jobs
 */
export async function addPins(app, io, jobs) {
  const node = sharedNode();
  const pins = node.map("pins", { durable: node.hasDatabase });
  /** @type {import("hearsay").ReplicatedMap<number>} */
  const numbers = node.map("numbers", { durable: node.hasDatabase, policy: "all" });

  app.get("/pins", (_request, response) => response.json(Object.fromEntries(pins)));
  app.post("/pins", express.json(), async (request, response) => {
    const text = request.body?.text;
    if (typeof text !== "string" || text.length > 1000) return response.sendStatus(400);
    const pin = await numbers.add("pin");
    await pins.set(`${pin}`, text);
    await jobs.send({ pin });
    response.status(201).json(pin);
  });
  app.delete("/pins/:pin", async (request, response) => {
    await pins.delete(request.params.pin);
    response.sendStatus(204);
  });
  // Every instance sees every change, so it notifies only its own clients.
  pins.watch(({ key, value }) => io.local.emit("pin", key, value ?? null));

  await Promise.all([pins.ready(), numbers.ready()]);
}
