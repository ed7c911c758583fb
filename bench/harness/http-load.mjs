/**
 * A closed-loop HTTP load generator. It uses raw sockets, because `node:http` would take as much
 * CPU time as the server that is being measured.
 * @module
 */
import { connect } from "node:net";
import { milliseconds } from "./children.mjs";

/**
 * Sends one request after another on one connection. Each response must have the status 200 and the
 * body `done`.
 * @param {() => string} nextRequest
 * @returns {Promise<number[]>} the latency of each request, in ms
 */
export function loadConnection(port, seconds, nextRequest) {
  const endsAt = milliseconds() + seconds * 1000;
  const socket = connect({ host: "127.0.0.1", port, noDelay: true }).setEncoding("latin1");
  const times = [];
  let [response, sentAt] = ["", 0];
  const send = () => {
    [response, sentAt] = ["", milliseconds()];
    socket.write(nextRequest(), "latin1");
  };
  return new Promise((resolve, reject) => {
    socket.on("connect", send).on("error", reject);
    socket.on("close", () => reject(new Error("the server has closed the connection")));
    socket.on("data", (part) => {
      response += part;
      if (!"HTTP/1.1 200".startsWith(response.slice(0, 12)))
        socket.destroy(new Error(`a request has failed: ${response}`));
      if (socket.destroyed || !response.endsWith("\r\n\r\ndone")) return;
      const now = milliseconds();
      times.push(now - sentAt);
      if (now < endsAt) return send();
      resolve(times);
      socket.end();
    });
  });
}
