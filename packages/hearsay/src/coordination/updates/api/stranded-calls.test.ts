import { expect, test } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { StrandedCalls } from "./stranded-calls.ts";

test("a call fails when two checks in a row find another leader, and is not sent again", async () => {
  const clock = new SteppedClock();
  const leaders = ["a", "b", "a", "", "", "b", "b"];
  const leaderOf = (): string => leaders[clock.now() / 500] || expect.unreachable("no leader");
  const routes: (() => string)[] = [];
  const call = new StrandedCalls({ clock } as never).watch(leaderOf, (route) => {
    route();
    return new Promise(() => routes.push(route));
  });
  const end = await Promise.race([clock.timed(call), clock.advance(5000)]);
  expect(end).toMatchObject([3000, { code: "ERR_UNANSWERED", mayHaveRun: true }]);
  expect(routes[0]).toThrow("lost its leadership");
});
