import { describe, expect, it } from "vitest";
import { runText } from "./run.ts";
import type { Run } from "./run.ts";
import { editTime, optionOf, sizeOf, withCommand, withOption, withSize } from "./scenario-edit.ts";

const CLUSTER = "# Mine.\ncluster n1..n6 preset=local seed=7\nrun 20s";

function edited(scenario: string, at: number, command: string): string {
  const run = runText(scenario);
  return withCommand(scenario, run, editTime(run, at), command);
}

describe("a command at a time", () => {
  it("divides the run around it, and changes nothing before it", () => {
    const scenario = edited(CLUSTER, 4012, "kill n2");
    expect(scenario).toBe("# Mine.\ncluster n1..n6 preset=local seed=7\nrun 4s\nkill n2\nrun 16s");
    const [before, after] = [runText(CLUSTER), runText(scenario)];
    const until4s = (run: Run): unknown =>
      run.type === "cluster" && run.packets.filter(({ at }) => at < 4000);
    expect(until4s(after)).toEqual(until4s(before));
  });

  it("comes after the other commands of its time, and lets them be seen", () => {
    const killed = edited(CLUSTER, 20_000, "kill n2");
    expect(killed).toMatch(/run 20s\nkill n2\nrun 10s$/u);
    expect(edited(killed, 20_000, "pause n3")).toMatch(/kill n2\npause n3\nrun 10s$/u);
    expect(edited(killed, 25_550, "repair")).toMatch(/kill n2\nrun 5600ms\nrepair\nrun 10s$/u);
  });

  it("leaves out results, and keeps a wait for something", () => {
    const { file } = runText("crowd 50 rumor k=2 seed=7\npublish n1\nrun until over max 90 rounds");
    expect(edited(file, 3.4, "kill n9")).toMatch(
      /^crowd 50 rumor k=2 seed=7\npublish n1\nrun 3 rounds\nkill n9\nrun until over max 90 rounds/u,
    );
  });
});

describe("an option of the first command", () => {
  it("is replaced or added", () => {
    expect(withOption(CLUSTER, "seed", "8")).toContain("preset=local seed=8\n");
    expect(withOption(CLUSTER, "loss", "5%")).toContain("seed=7 loss=5%\n");
    expect(optionOf(CLUSTER, "preset")).toBe("local");
    expect(optionOf(CLUSTER, "loss")).toBeUndefined();
  });

  it("can be the number of nodes", () => {
    expect([sizeOf(CLUSTER), sizeOf("crowd 400 rumor"), sizeOf("cluster a b")]).toEqual([
      6,
      400,
      undefined,
    ]);
    expect(withSize(CLUSTER, 9)).toContain("n1..n9 ");
    expect(withSize("crowd 400 rumor", 9)).toBe("crowd 9 rumor");
  });
});
