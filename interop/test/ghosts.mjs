// Any number of members in one process that only answer pings. They announce themselves to the
// cluster when asked, and ignore everything else.
//
//     node ghosts.mjs '{"host":"10.77.0.9","count":300,"key":"…","tell":["10.77.0.1:7946"]}'
//
// With "anyPorts", the system chooses the ports. "tagBytes" gives each a tag of this size. With "probe", the member at `via` is asked to
// ping another one again and again; each ask prints "asked", and each answer "answered" and its ms.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import {
  ACK,
  ALIVE,
  crc32,
  DEFAULT_LAYER_LIMITS,
  encode,
  Keyring,
  NO_BYTES,
  nodeAead,
  PING,
  PlainEnvelope,
  CountingNonces,
  readLayers,
  SealedEnvelope,
  writeCompoundHeader,
} from "hearsay/internal";

const { host, count, key, tell, anyPorts, tagBytes, probe } = JSON.parse(process.argv[2] ?? "");
const FIRST_PORT = 9000;
/** The number of alive messages that fit into a packet. */
const TOLD_TOGETHER = tagBytes === undefined ? 8 : 2;
const PROBE_MS = 100;

const sealing = {
  keyring: new Keyring(nodeAead, [key]),
  nonces: new CountingNonces(),
  version: /** @type {const} */ (1),
  verifyIncoming: true,
  verifyOutgoing: true,
};
const envelope = new SealedEnvelope(sealing, NO_BYTES, new PlainEnvelope(crc32));

function sealed(packet) {
  const buffer = new Uint8Array(packet.length + envelope.overheadBytes);
  buffer.set(packet, envelope.headroomBytes);
  return envelope.seal(
    buffer,
    envelope.headroomBytes,
    envelope.headroomBytes + packet.length,
    false,
  );
}

/** Members also dial a ghost's port, so it must not be another program's in TCP. */
async function anySocket() {
  for (;;) {
    const server = createServer((stream) => stream.destroy()).listen(0, host);
    await once(server, "listening");
    const { port } = server.address();
    const socket = createSocket("udp4").bind(port, host);
    if (await once(socket, "listening").catch(() => undefined)) return { port, socket };
    server.close();
  }
}

async function ghostOf(i) {
  const name = `ghost-${i}`;
  const { port, socket } = anyPorts
    ? await anySocket()
    : { port: FIRST_PORT + i, socket: createSocket("udp4").bind(FIRST_PORT + i, host) };
  socket.on("message", (datagram, from) => {
    const message = (bytes, start, end) => {
      if (bytes[start] !== 0) return;
      const { seq, node } = PING.decode(bytes, start + 1, end);
      const ack = encode(ACK, { type: "ack", seq, payload: undefined });
      if (node === name) socket.send(sealed(ack), from.port, from.address);
    };
    readLayers(envelope.open(datagram), DEFAULT_LAYER_LIMITS, { message, drop() {} });
  });
  return { name, port, socket };
}

const ghosts = await Promise.all(Array.from({ length: count }, (_, i) => ghostOf(i)));

/** Texts, bytes and whole numbers in msgpack, as a map. */
function packed(fields) {
  const parts = Object.entries(fields)
    .flat()
    .map((value) => {
      if (typeof value === "number")
        return Buffer.from(`ce${value.toString(16).padStart(8, "0")}`, "hex");
      const bytes = Buffer.from(value);
      return Buffer.concat([Buffer.of(0xda, bytes.length >> 8, bytes.length & 255), bytes]);
    });
  return Buffer.concat([Buffer.of(0x80 + parts.length / 2), ...parts]);
}

function aliveOf({ name, port }) {
  const addr = Uint8Array.from(host.split(".").map(Number));
  const versions = Uint8Array.of(1, 5, 2, 2, 5, 4);
  return encode(ALIVE, {
    type: "alive",
    incarnation: 1,
    node: name,
    addr,
    port,
    meta: tagBytes && Buffer.concat([Buffer.of(255), packed({ note: "n".repeat(tagBytes) })]),
    versions,
  });
}

function compoundOf(parts) {
  const header = new Uint8Array(2 + 2 * parts.length);
  writeCompoundHeader(
    parts.map(({ length }) => length),
    header,
    0,
  );
  return Buffer.concat([header, ...parts]);
}

for (let at = 0; at < count; at += TOLD_TOGETHER) {
  const packet = compoundOf(ghosts.slice(at, at + TOLD_TOGETHER).map(aliveOf));
  for (const to of tell) {
    const [address, port] = to.split(":");
    ghosts[0]?.socket.send(sealed(packet), Number(port), address);
  }
  // Real time: a pace that the receivers can follow; a slower one does no harm.
  await new Promise((resolve) => setTimeout(resolve, 2.5 * TOLD_TOGETHER));
}
process.stdout.write("told\n");

if (probe !== undefined) {
  const [[viaHost, viaPort], [targetHost, targetPort]] = [probe.via, probe.address].map((one) =>
    one.split(":"),
  );
  const { socket } = await anySocket();
  const askedAt = [];
  socket.on("message", (datagram) => {
    const message = (bytes, start, end) => {
      if (bytes[start] !== 2) return;
      const { seq } = ACK.decode(bytes, start + 1, end);
      process.stdout.write(`answered ${performance.now() - askedAt[seq]}\n`);
    };
    readLayers(envelope.open(datagram), DEFAULT_LAYER_LIMITS, { message, drop() {} });
  });
  const target = {
    Target: targetHost.split(".").map(Number),
    Port: Number(targetPort),
    Node: probe.name,
  };
  // Real time: the pace of probes; a slower one only makes fewer.
  setInterval(() => {
    const indirectPing = packed({ SeqNo: askedAt.push(performance.now()) - 1, ...target });
    socket.send(sealed(Buffer.concat([Buffer.of(1), indirectPing])), Number(viaPort), viaHost);
    process.stdout.write("asked\n");
  }, PROBE_MS);
}
