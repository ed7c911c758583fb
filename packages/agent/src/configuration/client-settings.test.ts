import { expect, it } from "vitest";
import { clientSettings } from "./client-settings.ts";

it("a flag for the token overrides the variable for its other form", () => {
  const fromFile = clientSettings({ httpTokenFile: "admin.token" }, { HEARSAY_HTTP_TOKEN: "app" });
  expect([fromFile.httpToken, fromFile.httpTokenFile]).toEqual([undefined, "admin.token"]);
  const given = clientSettings({ httpToken: "admin" }, { HEARSAY_HTTP_TOKEN_FILE: "app.token" });
  expect([given.httpToken, given.httpTokenFile]).toEqual(["admin", undefined]);
});
