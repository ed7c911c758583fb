import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { CHANNEL_REGISTRY, PROGRAM_CHANNELS, protocolOf } from "./channel-registry.ts";

const page = readFileSync(
  new URL("../../../../../docs/protocols/your-own.md", import.meta.url),
  "utf8",
);

test("no two protocols have one letter, and none has a letter of programs", () => {
  const letters = Object.values(CHANNEL_REGISTRY).map(({ letter }) => letter);
  const all = [...letters, ...PROGRAM_CHANNELS];
  expect(new Set(all).size).toBe(all.length);
  expect(all.filter((letter) => !/^[a-z]$/.test(letter))).toEqual([]);
  expect(PROGRAM_CHANNELS.map(protocolOf)).toEqual(PROGRAM_CHANNELS.map(() => undefined));
});

test("the docs name the letters of programs", () => {
  const free = PROGRAM_CHANNELS.map((letter) => `\`${letter}\``).join(", ");
  expect(page).toContain(`${free} are free for protocols of your own`);
});

test("no protocol of the library has a letter that is not in the registry", () => {
  const folder = new URL("../../", import.meta.url);
  const sources = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .map((file) => file.replaceAll("\\", "/"))
    .filter((file) => {
      return file.endsWith(".ts") && !/\.test\.ts$|(^|\/)test\/|^core\/kernel\//.test(file);
    });
  expect(sources.length).toBeGreaterThan(300);
  const elsewhere = sources.filter((file) => {
    return /\bchannel\("|as Channel\b/.test(readFileSync(new URL(file, folder), "utf8"));
  });
  expect(elsewhere).toEqual([]);
});
