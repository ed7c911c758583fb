import { expect, it } from "vitest";
import { CommandError } from "@hearsay/terminal";
import { agentSettings } from "./agent-settings.ts";
import { withAddresses } from "./host-names.ts";

const HOSTS: Readonly<Record<string, string[]>> = {
  "both.example": ["fd00::1", "10.0.0.1"],
  "six.example": ["fd00::2"],
};

function resolved(bind: string, advertise: string) {
  return withAddresses(agentSettings({ bind, advertise }, {}), async (name) => {
    return HOSTS[name] ?? Promise.reject(Object.assign(new Error("no"), { code: "ENOTFOUND" }));
  });
}

it("host names become addresses, IPv4 first", async () => {
  expect(await resolved("both.example:1", "six.example:2")).toMatchObject({
    bind: { host: "10.0.0.1", port: 1 },
    advertise: "[fd00::2]:2",
  });
});

it("addresses are not looked up, nor are wrong ones", async () => {
  const settings = await resolved("[::]:1", "10.0.0.300:2");
  expect(settings).toMatchObject({ bind: { host: "::" }, advertise: "10.0.0.300:2" });
});

it("a name that does not resolve is a failure that a later start may not have", async () => {
  const failure = resolved("0.0.0.0:1", "none.example:2");
  await expect(failure).rejects.toThrow(CommandError);
  await expect(failure).rejects.toThrow("--advertise: the name none.example did not resolve (ENOT");
});
