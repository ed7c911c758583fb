/**
 * The conformance suite for transports.
 *
 * The suite does not depend on a test runner: each case is a name and a function that throws when
 * the transport breaks the rule. The cases are named after the rules in `transport.ts`.
 *
 * @example
 * const subject = {
 *   make: (at) => new MyTransport(at ?? "127.0.0.1:0"),
 *   pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
 * };
 * for (const { name, run } of transportConformance(subject)) test(name, run);
 * @module
 */
import { datagramCases } from "./transport-datagrams.ts";
import { pairCases } from "./transport-pair.ts";
import type { TransportCase, TransportSubject } from "./transport-fixture.ts";
import { streamCases } from "./transport-streams.ts";
import type {
  DatagramTransport,
  StreamTransport,
  Transport,
} from "../../../hearsay/src/runtime/host/transport.ts";

export type { TransportCase, TransportSubject } from "./transport-fixture.ts";

/** Returns the conformance tests for the datagram half of a transport. */
export function datagramConformance(
  subject: TransportSubject<DatagramTransport>,
): readonly TransportCase[] {
  return datagramCases(subject);
}

/** Returns the conformance tests for the stream half of a transport. */
export function streamConformance(
  subject: TransportSubject<StreamTransport>,
): readonly TransportCase[] {
  return streamCases(subject);
}

/**
 * Returns all conformance tests for a transport: for datagrams, for streams, and for both together.
 */
export function transportConformance(
  subject: TransportSubject<Transport>,
): readonly TransportCase[] {
  return [...datagramCases(subject), ...streamCases(subject), ...pairCases(subject)];
}
