/**
 * The dashboard works with the keyboard alone, and never drops the focus.
 */
import { until } from "@hearsay/terminal/test/processes";
import { describe, expect, it } from "vitest";
import { lacksChromium } from "./test/chromium.ts";
import { open, page, says, start, usePage } from "./test/dashboard-page.ts";

/** More than the number of tab stops on any page of these tests. */
const MAX_TABS = 40;

function focused(): Promise<string> {
  return page.evaluate(`(({ localName, ariaLabel, textContent }) =>
    localName === "body" ? "body" : ariaLabel ?? textContent)(document.activeElement)`);
}

function hasFocus(name: string): Promise<void> {
  return until(async () => expect(await focused()).toBe(name));
}

/** Presses Tab until a control has the focus, and then Enter. */
async function press(name: string): Promise<void> {
  await page.getByText(name, { exact: true }).or(page.getByLabel(name)).first().waitFor();
  for (let i = 0; i < MAX_TABS && (await focused()) !== name; i++) await page.keyboard.press("Tab");
  expect(await focused()).toBe(name);
  await page.keyboard.press("Enter");
}

describe.skipIf(lacksChromium)("the dashboard's focus", () => {
  usePage();

  it("stays on or near each control of the members", async () => {
    const a = await start("a");
    await start("b");
    await open(`http://${a.http}/`);
    await says(/^Both members are alive/);
    await press("Examine again");
    await page.locator(".advice[aria-busy=false]").waitFor();
    await hasFocus("Examine again");
    await press("Compare with other members");
    await hasFocus("Compare again");
    await press("b");
    await page.locator("#story:focus").waitFor();
    await press("See the cluster as this member does");
    await says(/^It sees/);
    await hasFocus("See the cluster as this member does");
    await press("back to a");
    await page.locator("h1:focus").waitFor();
    await page.reload();
    await press("Close the details of b");
    await page.locator(".story").waitFor({ state: "detached" });
    await hasFocus("b");
  });

  it("survives when the cluster moves or removes the focused control", async () => {
    const a = await start("a");
    const [b, c] = [await start("b"), await start("c")];
    await open(`http://${a.http}/#members/b`);
    await says(/^All 3 members are alive/);
    await page.getByRole("button", { name: "c", exact: true }).focus();
    c.command.child.kill("SIGKILL");
    await says(/^1 of 3 members is dead/);
    expect(await page.locator(".name").first().innerText()).toBe("c");
    expect(await focused()).toBe("c");
    await page.getByRole("button", { name: "See the cluster as this member does" }).focus();
    b.command.child.kill("SIGKILL");
    await says(/^2 of 3 members are dead/);
    await page.locator("#story:focus").waitFor();
    // A click on plain text takes the focus away on purpose.
    await page.locator(".detail").click();
    const detail = await page.locator(".detail").innerText();
    await until(async () => expect(await page.locator(".detail").innerText()).not.toBe(detail));
    expect(await focused()).toBe("body");
  });

  it("follows into a map and back, and a reload keeps the map", async () => {
    const a = await start("a");
    const put = (map: string, key: string): Promise<Response> => {
      const url = `http://${a.http}/v1/maps/${encodeURIComponent(map)}/keys/${key}`;
      return fetch(url, { method: "PUT", body: "1" });
    };
    const name = "z/100% #1";
    for (let i = 10; i < 25; i++) await put(`m${i}`, "k");
    for (let i = 10; i < 25; i++) await put(name, `k${i}`);
    await open(`http://${a.http}/`);
    await press("Data");
    await press("Next maps");
    await press(name);
    await hasFocus("Back to all maps");
    await press("Next keys");
    await page.getByRole("row", { name: "k24" }).waitFor();
    await hasFocus("Next keys");
    await press("Previous keys");
    await page.getByRole("row", { name: "k10" }).waitFor();
    await hasFocus("Previous keys");
    await page.reload();
    await page.getByRole("heading", { name: `${name} · 15 keys` }).waitFor();
    await press("Back to all maps");
    await hasFocus(name);
    await page.goto(`http://${a.http}/#data/100%`);
    await page.getByText("no map, set or counter with this name").waitFor();
  });
});
