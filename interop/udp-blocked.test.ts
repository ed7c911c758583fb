/**
 * A firewall between two hearsay nodes drops UDP packets and lets streams through, a common mistake
 * in cloud networks. Real sockets and real rules, with the messages that an operator reads.
 *
 * Only the nightly run has this test, because a process that gets no CPU time is as silent as a blocked
 * path. The gate checks the same behavior in virtual time, in `udp-watch.test.ts` and `tcp-only.slow.test.ts`.
 */
import { expect, test } from "vitest";
import { isNightly } from "../scripts/gate.mjs";
import { HearsayCommand } from "./test/hearsay-command.ts";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { TellingProcess } from "./test/telling-process.ts";
import { until } from "./test/until.ts";

/** Longer than a round of probes and the longest suspicion of the preset `local`, 1 + 3 s. */
const BLOCKED_MS = 10_000;

/** The round that had begun before, and one more. */
const ROUNDS_MS = 2000;

test.runIf(isNightly && !lacksNamespaces)(
  "where packets are dropped and streams are not, streams keep members alive, and it is told, until packets pass",
  async () => {
    const network = new Namespaces(2);
    const running: { kill(signal: "SIGKILL"): void }[] = [];
    const hearsay = (...more: string[]): HearsayCommand => {
      const command = new HearsayCommand(network.within(1), ...more);
      running.push(command);
      return command;
    };
    try {
      const bind = `${network.address(0)}:7946`;
      const node = new TellingProcess("node", { bind }, network.within(0));
      running.push(node);
      await until("the node has started", 10_000, () => node.address !== undefined);
      const own = ["--name", "agent", "--bind", `${network.address(1)}:7946`, "--preset", "local"];
      const agent = hearsay(
        "agent",
        ...own,
        "--secret=false",
        "--join",
        bind,
        "--log-level",
        "silent",
      );
      await until("the agent has started", 10_000, () => agent.stdout.includes("7946"));
      // It must join first: a monitor begins with the present members.
      await until("the node sees the agent", 10_000, async () => {
        return (await node.look()).about === "agent node";
      });
      const monitor = hearsay("monitor");
      await until("the agent sees both", 10_000, () => monitor.stdout.includes("2 known, 2 alive"));
      /** The number of failed probes that an answer over TCP has saved. */
      const rescues = async (): Promise<number> => {
        const { about, drops } = await node.look();
        expect(about).toBe("agent node");
        return drops?.["udpBlocked"] ?? 0;
      };
      expect(await rescues()).toBe(0);

      network.rules("ip protocol udp counter drop");
      const end = performance.now() + BLOCKED_MS;
      await until("both know that packets are dropped", 2 * BLOCKED_MS, () => {
        const knows = node.told.some(({ type }) => type === "udpBlocked");
        return knows && monitor.stdout.includes("udpBlocked") && performance.now() >= end;
      });
      expect(network.counted()).toBeGreaterThan(0);
      // One probe is saved by TCP. From then on all packets use TCP, so no further one fails.
      expect(await rescues()).toBe(1);
      const reportedOf = (event: string): (string | undefined)[] => {
        return node.told.filter(({ type }) => type === event).map(({ about }) => about);
      };
      expect(reportedOf("udpBlocked")).toEqual(["agent"]);
      const sentence = "udpBlocked  node  it answers over TCP, but not over UDP";
      expect(monitor.stdout.split(sentence)).toHaveLength(2);
      const tags = hearsay("tags", "--set", "role=web");
      await until("the agent has a tag", 10_000, () => tags.status === 0);
      await until("the node hears of it", 5000, () => reportedOf("update").includes("agent"));
      expect(reportedOf("udpRestored")).toEqual([]);

      network.rules();
      await until("the node knows that it is over", 5 * ROUNDS_MS, () => {
        return reportedOf("udpRestored").includes("agent");
      });
      const over = "udpRestored  node  it answers over UDP again";
      await until("the agent knows it", 5 * ROUNDS_MS, () => monitor.stdout.includes(over));
      expect(await rescues()).toBe(1);

      expect(node.accusations()).toEqual([]);
      expect(monitor.stdout).not.toMatch(/ (?:suspect|fail) /);
    } finally {
      for (const process of running) process.kill("SIGKILL");
      network.remove();
    }
  },
);
