import { describe, expect, it } from "vitest";
import { runText } from "./run.ts";
import type { Run } from "./run.ts";
import { editTime, optionOf, withCommand, withOption } from "./scenario-edit.ts";

const CLUSTER = "# Mine.\ncluster n1..n6 preset=local seed=7\nrun 20s";

function edited(scenario: string, at: number, command: string): string {
  const run = runText(scenario);
  return withCommand(scenario, run, editTime(run, at), command).scenario;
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

  it("replaces the same command, or another value of its setting, at the same time", () => {
    const killed = edited(CLUSTER, 4000, "kill n2");
    expect(edited(killed, 4000, "kill n2")).toBe(killed);
    const lossy = edited(edited(killed, 4000, "loss 1%"), 4000, "loss 2%");
    expect(lossy).toMatch(/run 4s\nkill n2\nloss 2%\nrun 16s$/u);
    expect(edited(lossy, 5000, "loss 3%")).toMatch(/loss 2%\nrun 1s\nloss 3%/u);
  });

  it("follows the commands that the picture shows, in the round that it shows", () => {
    const killed = "cluster a b c seed=7\nrun 4020ms\nkill b\nrun 20s";
    expect(edited(killed, 4021, "restart b")).toMatch(/4020ms\nkill b\nrestart b\nrun 20s$/u);
    expect(edited("crowd 9 average\nrun 20 rounds", 3.9, "kill n2")).toMatch(/3 rounds\nkill/u);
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
});
