import { expect, test } from "vitest";
import type { Instant } from "../kernel/index.ts";
import { ownerIn, Succession } from "./succession.ts";
import { NO_VIEW } from "./owner-view.ts";
import type { OwnerView } from "./owner-view.ts";
import { Rendezvous } from "./rendezvous.ts";

const at = (ms: number): Instant => ms as Instant;
const viewOf = (...names: string[]): OwnerView => {
  return { owners: new Rendezvous(names.map((name) => ({ name, weight: 1 }))), refusal: undefined };
};
const [alone, both] = [viewOf("bob"), viewOf("ann", "bob")];
const ofAnn = ["x", "y", "z", "1", "2", "3"].find(
  (key) => both.owners.owner(key) === "ann",
) as string;

/** The owner of a key of ann's, or why there is none. */
function ownerAt(
  self: string,
  succession: Succession,
  view: OwnerView,
  ms: number,
  cameAt = 0,
): string {
  const owner = ownerIn(succession.take(view, at(ms), at(cameAt)), self, ofAnn);
  return typeof owner === "string" ? owner : owner.why;
}

test("a key that this node gives up is the other's at once, and one that it gets is its own later", () => {
  const succession = new Succession(1000);
  expect(ownerAt("bob", succession, alone, 5000)).toBe("bob");
  expect(ownerAt("bob", succession, both, 6000)).toBe("ann");
  expect(ownerAt("bob", succession, alone, 7000)).toBe("handover");
  expect(succession.deadline).toBe(8000);
  expect(ownerAt("bob", succession, alone, 7999)).toBe("handover");
  expect(ownerAt("bob", succession, alone, 8000)).toBe("bob");
});

test("a node that comes, or comes back, owns nothing for a while", () => {
  const succession = new Succession(1000);
  expect(ownerAt("ann", succession, both, 100, 50)).toBe("handover");
  expect(ownerAt("ann", succession, both, 1050, 50)).toBe("ann");
  expect(ownerAt("ann", succession, both, 9000, 8999)).toBe("handover");
  expect(ownerAt("ann", succession, both, 9999, 8999)).toBe("ann");
});

test("many changes in a short time are forgotten in favour of the others", () => {
  const succession = new Succession(1000);
  for (let i = 0; i < 100; i++)
    succession.take(i % 2 === 0 ? both : viewOf("ann"), at(5000 + i), at(0));
  const holding = succession.take(both, at(5100), at(0));
  expect(holding.earlier.length).toBeLessThanOrEqual(17);
  expect(holding.earlier).toContain(NO_VIEW);
  expect(ownerAt("ann", succession, both, 6080)).toBe("handover");
  expect(ownerAt("ann", succession, both, 6101)).toBe("ann");
});

test("without a gap, keys change hands at once", () => {
  const succession = new Succession(0);
  expect(ownerAt("ann", succession, NO_VIEW, 10)).toBe("notReady");
  expect(ownerAt("ann", succession, both, 10, 10)).toBe("ann");
});
