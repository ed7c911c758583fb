/**
 * A virtual network that can delay or drop every packet between its hosts. That includes TCP's
 * handshakes and acknowledgements, which a proxy would answer itself. The network needs `ip` and
 * `ethtool`, but not `netem`.
 *
 * Each host is a network namespace whose VXLAN device sends all frames to a UDP socket of the
 * switch. The switch creates network devices, so its process must also have its own network
 * namespace.
 * @module
 */
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";

const VXLAN_PORT = 4789;
/**
 * The offset of the last byte of a frame's destination MAC address, which follows the 8-byte VXLAN
 * header.
 */
const RECEIVER_OFFSET = 13;

/** The address at which other hosts reach a host. Hosts are numbered from 0. */
export const addressOf = (host) => `10.77.0.${host + 1}`;
const macOf = (host) => `02:00:00:00:00:${host.toString(16).padStart(2, "0")}`;
const tunnelOf = (host) => ({ atSwitch: `10.78.${host}.1`, atHost: `10.78.${host}.2` });

function ip(commands) {
  execFileSync("ip", ["-batch", "-"], { input: `${commands.join("\n")}\n` });
}

/** Starts the switch for the hosts whose processes have these ids. */
export async function startSwitch(pids, delayMs) {
  for (const [host, pid] of pids.entries()) {
    ip([
      `link add host${host} mtu 1600 type veth peer name uplink mtu 1600 netns ${pid}`,
      `address add ${tunnelOf(host).atSwitch}/24 dev host${host}`,
      `link set host${host} up`,
    ]);
  }
  const senders = new Map(pids.map((_, host) => [tunnelOf(host).atHost, host]));
  const socket = createSocket({ type: "udp4", recvBufferSize: 4 << 20 });
  let isolated;
  socket.on("message", (frame, { address }) => {
    const [sender, receiver] = [senders.get(address), frame[RECEIVER_OFFSET]];
    if (receiver >= pids.length || sender === isolated || receiver === isolated) return;
    const forward = () => socket.send(frame, VXLAN_PORT, tunnelOf(receiver).atHost);
    if (delayMs > 0) setTimeout(forward, delayMs);
    else forward();
  });
  await once(socket.bind(VXLAN_PORT), "listening");
  return {
    /** Silently drops all packets from and to a host. */
    isolate: (host) => void (isolated = host),
    heal: () => void (isolated = undefined),
  };
}

/** Connects the network namespace of this process to the switch. Call it after `startSwitch`. */
export function connectHost(host, hosts) {
  const { atSwitch, atHost } = tunnelOf(host);
  const tunnel = `vxlan id 1 remote ${atSwitch} dstport ${VXLAN_PORT} nolearning`;
  ip([
    "link set lo up",
    `address add ${atHost}/24 dev uplink`,
    "link set uplink up",
    `link add wire address ${macOf(host)} mtu 1500 type ${tunnel}`,
    `address add ${addressOf(host)}/24 dev wire`,
    "link set wire addrgenmode none up",
    // Use static neighbour entries, because unanswered ARP requests would tell a sender that the
    // address is unreachable.
    ...Array.from(
      { length: hosts },
      (_, other) => `neighbour add ${addressOf(other)} lladdr ${macOf(other)} dev wire`,
    ),
  ]);
  // Disable offloading, or the kernel leaves checksums and segmentation to hardware that does not
  // exist.
  execFileSync("ethtool", ["--offload", "wire", "tx", "off"]);
}
