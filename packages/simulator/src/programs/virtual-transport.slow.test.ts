/** The sockets of virtual machines keep the contract of transports. */
import { describe, expect, test } from "vitest";
import { transportConformance } from "../conformance/index.ts";
import { addressHost, addressPort, later, Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import { Fleet } from "../world/fleet.ts";
import { HostedProgram } from "./hosted-program.ts";
import { Runs } from "./runs.ts";

describe("the transport of a virtual machine", () => {
  const network = { latencyMs: [1, 5] } as const;
  const fleet = new Fleet({ rng: new Sfc32(1), network, ran: () => runs.ran() });
  const { timeline } = fleet;
  const runs: Runs = new Runs(timeline);
  let made = 0;
  const subject = {
    make: (at?: Parameters<typeof addressHost>[0]) => {
      const machine = new HostedProgram(`m${++made}`, fleet);
      const [host, port] = at === undefined ? ["0.0.0.0", 0] : [addressHost(at), addressPort(at)];
      return machine.transport(machine.boot(), host, port, false);
    },
    pause: (ms: number) =>
      runs.run(
        () =>
          new Promise<void>((resolve) => {
            const due = (): void => {
              runs.ran();
              resolve();
            };
            timeline.schedule(later(timeline.now, ms), { due });
          }),
        ms + 1,
      ),
  };
  test.each(transportConformance(subject))("$name", async ({ run }) => {
    await expect(run()).resolves.toBeUndefined();
  });
});
