import { expect, it } from "vitest";
import { Greetings, greetingText } from "./greetings.ts";

it("counts the nodes that ran at the publication, and those that heard it later", () => {
  const greetings = new Greetings();
  const greeting = greetings.begin("n1", ["n1", "n2"]);
  greetings.receive("n1", greeting.text);
  expect(greetingText(greeting)).toContain("1 of 2 heard it");
  for (const name of ["n2", "resumed"]) greetings.receive(name, greeting.text);
  expect(greetingText(greeting)).toContain("3 of 3 heard it");
});
