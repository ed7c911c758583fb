/**
 * Runs first in each instance of the Next.js application, and connects it with the program that has started it.
 * @module
 */
const { once } = require("node:events");
const { Server } = require("node:http");

// Next.js takes the port 0 for 3000.
const { listen } = Server.prototype;
Server.prototype.listen = function (_port, ...rest) {
  this.once("listening", () => process.send({ port: this.address().port }));
  return listen.call(this, 0, ...rest);
};

/** Waits until the program lets the instance go on. */
globalThis.hold = () => {
  process.send({ isHeld: true });
  return once(process, "message");
};

globalThis.reportDepartures = (node) => {
  for (const event of ["leave", "fail"]) node.on(event, () => process.send({ departure: event }));
};

process.on("disconnect", () => process.exit(1));
