// Forwards TCP and UDP from one range of loopback ports to another. The proxy starts to add its
// delay when the parent process sends it a message. With `--one-way`, it delays only the traffic to
// the first of two endpoints, because no timer can wait for half of a 1 ms round trip.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer } from "node:net";

const HOST = "127.0.0.1";
const [firstPort, firstProxyPort, count, delayMs] = process.argv.slice(2).map(Number);
const isOneWay = process.argv.includes("--one-way");
let isDelaying = false;

function later(isToFirst, task) {
  if (isDelaying && (isToFirst || !isOneWay)) setTimeout(task, delayMs);
  else task();
}

function forward(from, to, isToFirst) {
  from.on("data", (bytes) => later(isToFirst, () => to.write(bytes)));
  from.on("end", () => later(isToFirst, () => to.end()));
  from.on("error", () => later(isToFirst, () => to.destroy()));
}

const sockets = Array.from({ length: count }, () => createSocket("udp4"));
for (const [i, socket] of sockets.entries()) {
  const port = firstPort + i;
  const options = { noDelay: true, allowHalfOpen: true };
  const server = createServer(options, (client) => {
    const target = connect({ ...options, host: HOST, port });
    forward(client, target, i === 0);
    forward(target, client, i !== 0);
  });
  // A datagram is sent from its sender's proxy port, because the receiver knows the sender by that
  // address.
  socket.on("message", (bytes, from) =>
    later(i === 0, () => sockets[from.port - firstPort].send(bytes, port, HOST)),
  );
  await once(server.listen(firstProxyPort + i, HOST), "listening");
  await once(socket.bind(firstProxyPort + i, HOST), "listening");
}
process.on("message", () => (isDelaying = true));
process.on("disconnect", () => process.exit());
process.send("listening");
