// Forwards TCP and UDP from one range of loopback ports to another. It adds a delay once its parent sends a message.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer } from "node:net";

const HOST = "127.0.0.1";
const [firstPort, firstProxyPort, count, delayMs] = process.argv.slice(2).map(Number);
let later = (task) => task();

function forward(from, to) {
  from.on("data", (bytes) => later(() => to.write(bytes)));
  from.on("end", () => later(() => to.end()));
  from.on("error", () => later(() => to.destroy()));
}

const sockets = Array.from({ length: count }, () => createSocket("udp4"));
for (const [i, socket] of sockets.entries()) {
  const port = firstPort + i;
  const options = { noDelay: true, allowHalfOpen: true };
  const server = createServer(options, (client) => {
    const target = connect({ ...options, host: HOST, port });
    forward(client, target);
    forward(target, client);
  });
  // A datagram leaves from its sender's proxy port, which is the address that the receiver knows.
  socket.on("message", (bytes, from) =>
    later(() => sockets[from.port - firstPort].send(bytes, port, HOST)),
  );
  await once(server.listen(firstProxyPort + i, HOST), "listening");
  await once(socket.bind(firstProxyPort + i, HOST), "listening");
}
process.on("message", () => (later = (task) => setTimeout(task, delayMs)));
process.on("disconnect", () => process.exit());
process.send("listening");
