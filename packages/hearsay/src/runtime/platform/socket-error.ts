/**
 * Converts the system's socket errors into messages with a remedy.
 * @module
 */
import { addressPort, HearsayError } from "../../core/kernel/index.ts";
import type { Address, ErrorCode } from "../../core/kernel/index.ts";
import { familyOf } from "./socket-address.ts";

export type SocketProtocol = "UDP" | "TCP";

/** Returns the system's error code, such as `EADDRINUSE`. */
export function systemCode(error: unknown): string {
  // In the `vm` context of a test runner, Node's own errors are not instances of `Error`.
  const code = (error as { readonly code?: unknown } | null | undefined)?.code;
  return typeof code === "string" ? code : "unknown";
}

/** Returns the error with which `bind` rejects. */
export function bindError(error: unknown, protocol: SocketProtocol, at: Address): HearsayError {
  const [code, rule, remedy] = explainBind(error, protocol, at);
  return new HearsayError(code, `cannot bind ${protocol} ${at}: ${rule}; ${remedy}`, {
    expected: rule,
    received: at,
    cause: error,
  });
}

function explainBind(
  error: unknown,
  protocol: SocketProtocol,
  at: Address,
): [code: ErrorCode, rule: string, remedy: string] {
  const port = addressPort(at);
  const any = familyOf(at) === 4 ? "0.0.0.0" : "[::]";
  switch (systemCode(error)) {
    case "EADDRINUSE":
      return [
        "ERR_ADDRESS_IN_USE",
        `another socket on this machine is using ${protocol} port ${port}`,
        "stop its process, choose another port, or use port 0 for a free one",
      ];
    case "EADDRNOTAVAIL":
      return [
        "ERR_ADDRESS_UNAVAILABLE",
        "this machine has no such address",
        `bind to a local address, or to ${any}:${port} for all of them, and set \`advertise\` to the external address`,
      ];
    case "EAFNOSUPPORT":
      return [
        "ERR_ADDRESS_UNAVAILABLE",
        `this machine has no IPv${familyOf(at)}`,
        `bind to an IPv${familyOf(at) === 4 ? 6 : 4} address`,
      ];
    case "EACCES":
    case "EPERM":
      return [
        "ERR_SOCKET",
        `this process may not use port ${port}`,
        process.platform === "win32"
          ? `choose a port that "netsh interface ipv4 show excludedportrange protocol=${protocol.toLowerCase()}" does not list`
          : "choose a port above 1023, or give it the right to bind low ports",
      ];
    case "ERR_ACCESS_DENIED":
      return [
        "ERR_SOCKET",
        "the permission model of Node.js denies this process the network",
        "start it with --allow-net",
      ];
    case "EMFILE":
    case "ENFILE":
      return [
        "ERR_SOCKET",
        "too many files are open",
        "raise the limit (ulimit -n) or close unused files and sockets",
      ];
    default: {
      const detail = error instanceof Error ? error.message : String(error);
      return [
        "ERR_SOCKET",
        `the system refused (${detail})`,
        "look up this error code in the manual of the operating system",
      ];
    }
  }
}

export function stateError(state: string): HearsayError {
  const happened = state === "closed" ? "was closed" : "is bound already";
  return new HearsayError(
    "ERR_STATE",
    `this transport ${happened}; create a new transport to bind again`,
  );
}
