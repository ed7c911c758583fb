/**
 * The rules for a transport that carries both datagrams and streams.
 * @module
 */
import { expectThat, pattern, fixtureCase, StreamRecorder } from "./transport-fixture.ts";
import type { TransportCase, TransportSubject } from "./transport-fixture.ts";
import type { Transport } from "../../../hearsay/src/runtime/host/transport.ts";

export function pairCases(subject: TransportSubject<Transport>): readonly TransportCase[] {
  return [
    fixtureCase(subject, "both: one address takes datagrams and streams", async (fixture) => {
      const a = await fixture.endpoint();
      const b = await fixture.endpoint();
      const send = (): void => a.transport.send(b.address, pattern(10));
      const near = new StreamRecorder();
      a.transport.open(b.address, near).write(pattern(20));
      send();
      const arrived = (): boolean =>
        b.recorder.datagrams.length > 0 && b.recorder.accepted[0]?.received === 20;
      await fixture.until("a datagram and a stream at one address", arrived, send);
      expectThat(
        b.recorder.datagrams[0]?.from === a.address,
        "the datagram has the wrong sender address",
      );
    }),
    fixtureCase(subject, "both: close stops both", async (fixture) => {
      const a = await fixture.endpoint();
      const b = await fixture.endpoint();
      await b.transport.close();
      const near = new StreamRecorder();
      a.transport.open(b.address, near);
      a.transport.send(b.address, pattern(10));
      await fixture.until("a refusal", () => near.failures > 0);
      await fixture.watch();
      expectThat(
        b.recorder.datagrams.length + b.recorder.accepted.length === 0,
        "a listener was called after close",
      );
    }),
  ];
}
