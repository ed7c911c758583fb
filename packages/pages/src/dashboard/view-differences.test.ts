import { expect, it } from "vitest";
import { differences } from "./view-differences.ts";

it("says who sees what, members of one mind together", () => {
  const views = [
    { name: "b", alive: ["a", "b", "c"] },
    { name: "c", alive: ["a", "c"] },
    { name: "d", alive: ["d", "e"] },
    { name: "e", alive: ["d", "e"] },
    { name: "f", alive: ["a", "b", "c", "x"] },
  ];
  expect(differences(["a", "b", "c"], views)).toEqual([
    "c does not see b alive.",
    "d and e do not see a, b and c alive, but see d and e alive, unlike this node.",
    "f sees x alive, unlike this node.",
  ]);
});
