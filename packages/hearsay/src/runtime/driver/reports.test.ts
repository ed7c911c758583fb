import { expect, test, vi } from "vitest";
import { parseAddress } from "../../core/kernel/index.ts";
import type { Logger, Ports } from "../host/clock.ts";
import { logChosenAddress } from "./reports.ts";

const [BOUND, CHOSEN] = [parseAddress("0.0.0.0:7946"), parseAddress("10.0.0.7:7946")];

test.each([
  ["that knows them", { otherAddresses: () => ["172.17.0.1"] }, ["172.17.0.1"]],
  ["that does not", {}, []],
])("the log names a chosen address, and the others on a platform %s", (_, ports, others) => {
  const info = vi.fn<Logger["info"]>();
  logChosenAddress({ info } as unknown as Logger, ports as unknown as Ports, BOUND, CHOSEN);
  expect(info.mock.calls).toEqual([
    [{ address: CHOSEN, others }, expect.stringContaining("set `advertise` to override it")],
  ]);
});
