/** With default options and generated names, one to three instances fail over without an operator. */
import { describe, expect, test } from "vitest";
import { around } from "../../../../../simulator/src/index.ts";
import { addressOf, Service } from "./test/service.ts";
import type { Finding } from "./test/service.ts";

const FINDINGS: Finding[] = ["seeds", "list", "DNS"];

type Fault = (service: Service) => Promise<unknown>;

const restart = async (service: Service, hosts: number[], afterS: number): Promise<void> => {
  await service.cluster.sleep(afterS * 1000);
  await Promise.all(hosts.map((host) => service.start(host)));
};

/** Each fault hits the oldest instance, which runs the job. */
const FAULTS: [fault: string, size: number, maxGapS: number, act: Fault][] = [
  ["a crash", 2, 6.5, (service) => service.kill(0)],
  ["a vanished container", 2, 6.5, (service) => service.vanish(0)],
  ["a crash and a restart", 2, 6.5, (it) => it.kill(0).then(() => restart(it, [0], 2))],
  [
    "two crashes in a row",
    3,
    12,
    (it) =>
      it
        .kill(0)
        .then(() => it.cluster.sleep("2s"))
        .then(() => it.kill(1)),
  ],
  [
    "a crash and a restart of two",
    3,
    9,
    (it) => Promise.all([it.kill(0), it.kill(1)]).then(() => restart(it, [0, 1], 2)),
  ],
  ["a reboot of 10 s", 2, 18, (it) => it.loseHost(0).then(() => restart(it, [0], 10))],
  [
    "a reboot of two",
    3,
    19,
    (it) => Promise.all([it.loseHost(0), it.loseHost(1)]).then(() => restart(it, [0, 1], 10)),
  ],
  [
    "a crash in a deployment",
    1,
    6.5,
    async (service) => {
      await (await service.start(9)).ready();
      await service.cluster.sleep("1s");
      await service.vanish(0);
    },
  ],
];

describe.each(FINDINGS)("with %s", (finding) => {
  test.for(FAULTS)(
    "after %s, the work of %i instances continues in time",
    async ([, size, maxGapS, act]) => {
      await Service.run({ finding, size }, async (service) => {
        const [{ idleS }] = await Promise.all([service.watch(40), act(service)]);
        expect(idleS).toBeLessThanOrEqual(maxGapS);
        expect(service.runners.size).toBe(1);
      });
    },
  );

  test("the only instance keeps its job through a block, and a newcomer waits for it", async () => {
    await Service.run({ finding, size: 1 }, async (service) => {
      service.block(0, 20_000);
      const starting = service.start(9);
      await service.watch(35);
      await starting;
      expect([service.aborts, [...service.runners]]).toEqual([0, [service.names[0]]]);
      service.block(0, 8000);
      await service.watch(12);
      expect(service.aborts, "one of two instances needs its lease").toBe(1);
    });
  });
});

test.for([2, 4, 5.5])(
  "a restart under the same name after %d s does not delay the job",
  async (afterS) => {
    await Service.run({ finding: "seeds", size: 2, keepsNames: true }, async (service) => {
      await service.kill(0);
      const [{ idleS }] = await Promise.all([service.watch(20), restart(service, [0], afterS)]);
      expect(idleS).toBeLessThanOrEqual(7);
    });
  },
);

test("a reported exit moves the job at once, without a list", async () => {
  await Service.run({ finding: "seeds", size: 2 }, async (service) => {
    await service.exit(0);
    expect((await service.watch(10)).idleS).toBeLessThanOrEqual(0.5);
  });
});

test("a crash is noticed two seconds after an outage of datagrams", async () => {
  await Service.run({ finding: "seeds", size: 2 }, async (service) => {
    const { cluster } = service;
    cluster.links.block("udp", around(service.names[1]!));
    await service.watch(3);
    cluster.links.unblock();
    await service.watch(2);
    await service.kill(0);
    expect((await service.watch(20)).idleS).toBeLessThanOrEqual(6.5);
  });
});

test.for([10_000, 10_300, 11_300])(
  "a survivor that is busy from %i ms before a crash continues afterwards",
  async (ms) => {
    await Service.run({ finding: "seeds", size: 2 }, async (service) => {
      service.cluster.stall(service.names[1]!, "1s", "2s");
      await service.cluster.sleep(ms);
      await service.vanish(0);
      await service.watch(40);
      service.cluster.calm();
      await service.watch(20);
      expect([...service.runners]).toEqual([service.names[1]]);
    });
  },
);

test.for([0, 2, -2])(
  "with a skew of %i s, the ticks that fall due after a crash run late",
  async (skewS) => {
    await Service.run({ finding: "seeds", size: 2 }, async (service) => {
      const { cluster, names, ticks } = service;
      cluster.stepClock(names[1]!, skewS * 1000);
      await service.watch(5);
      const from = Math.ceil(cluster.wallMs() / 1000);
      await service.vanish(0);
      await service.watch(30);
      const lost = Array.from({ length: 20 }, (_, i) => from + i).filter((one) => !ticks.has(one));
      expect(lost.length).toBeLessThanOrEqual(Math.max(0, skewS));
    });
  },
);

test.for(FINDINGS)(
  "with %s, an instance that opens its rings after the crash runs the work",
  async (finding) => {
    await Service.run({ finding, size: 1 }, async (service) => {
      const node = await service.start(9, { isIdle: true });
      await service.watch(10);
      await service.vanish(0);
      service.work(node);
      expect((await service.watch(20)).idleS).toBeLessThanOrEqual(9);
    });
  },
);

test.for(FINDINGS)(
  "with %s, a first tick runs after the older instance has vanished",
  async (finding) => {
    await Service.run({ finding, size: 2 }, async (service) => {
      const [, younger] = service.cluster.nodes.map((node) => node.ring("daily"));
      await service.watch(5);
      await service.vanish(0);
      await service.cluster.sleep(100);
      expect(await younger!.once("report", { ttlMs: 9000 })).toBe(true);
    });
  },
);

describe("no second runner starts", () => {
  test.for<[string, Fault]>([
    ["the older is lost, and stays listed", (service) => service.loseHost(0)],
    ["the older is frozen", async (service) => service.block(0, 90_000)],
  ])("and the job halts while %s", async ([, act]) => {
    await Service.run({ finding: "list", size: 2 }, async (service) => {
      await act(service);
      expect((await service.watch(60)).idleS).toBe(60);
      expect(service.messagesOf("ERR_HALTED")[0]).toContain(`(at ${addressOf(0)})`);
    });
  });

  test("with an explicit majority, after a crash and a restart under a new name", async () => {
    await Service.run({ finding: "seeds", size: 2, policy: "majority" }, async (service) => {
      await service.kill(0);
      await restart(service, [0], 15);
      expect((await service.watch(30)).idleS).toBe(30);
      expect(service.messagesOf("ERR_HALTED")[0]).toContain("with the same name");
    });
  });

  test.for([
    [2, 0],
    [30, 0],
    [30, 3],
    [2, 10],
    [30, 10],
  ])(
    "if a proxy is down for %i s while the older is blocked for %i s",
    async ([downS, blockedS]) => {
      await Service.run({ finding: "seeds", size: 2 }, async (service) => {
        if (blockedS! > 0) service.block(0, blockedS! * 1000);
        service.cluster.restartProxy(service.names[0]!, downS! * 1000);
        await service.watch(50);
        expect(service.runners.size).toBe(1);
      });
    },
  );

  test.for([20, 300, 3000])(
    "if a partition begins %i ms after a proxy has closed all connections",
    async (ms) => {
      await Service.run({ finding: "seeds", size: 2 }, async (service) => {
        service.cluster.restartProxy(service.names[0]!, 1);
        await service.cluster.sleep(ms);
        service.cluster.links.isolate([service.names[0]!]);
        expect((await service.watch(30)).idleS).toBe(0);
      });
    },
  );

  test("on an instance that was frozen while a third joined and the oldest crashed", async () => {
    await Service.run({ finding: "seeds", size: 2 }, async (service) => {
      service.block(1, 30_000);
      await service.watch(8);
      const { name } = await service.start(9);
      service.cluster.partition([name], [service.names[1]!]);
      await service.watch(8);
      await service.kill(0);
      await service.watch(50);
      expect([...service.runners]).toEqual([name]);
    });
  });

  test.for([
    [2, [1], []],
    [3, [2], [1]],
    [3, [0], [2]],
    [3, [1, 2], []],
  ] as const)("among %i, if %j restart in a partition beside %j", async ([size, victims, side]) => {
    await Service.run({ finding: "list", size }, async (service) => {
      const { cluster, names } = service;
      const near = [...victims, ...side].map((host) => names[host]!);
      const far = names.filter((name) => !near.includes(name));
      cluster.partition(far, near);
      for (const host of victims) await service.kill(host);
      await service.watch(2);
      const starts = victims.map((host) => service.start(host));
      cluster.partition(far, [...near, ...victims.map((host) => names[host]!)]);
      await Promise.all([service.watch(40), ...starts]);
      expect(service.messagesOf("ERR_MEMORY_LOST")).toEqual([]);
    });
  });
});

describe("with a provider that drops unreachable instances", () => {
  test.for([
    [2, "fail", 0],
    [3, "fail", 0],
    [2, "lag", 0],
    [3, "lag", 0],
    [2, "fail", 40],
    [3, "fail", 40],
  ] as const)(
    "the dropped majority of %i stops first, if its lookups %s and it is frozen for %i s",
    async ([size, lookups, frozenS]) => {
      await Service.run({ finding: "DNS", size }, async (service) => {
        const lost = service.names.slice(0, -1);
        service.cluster.partition(lost, service.names.slice(-1));
        for (const [host, name] of lost.entries()) {
          service.drop(host, 0);
          service.lookups.set(name, lookups);
          if (frozenS > 0) service.block(host, frozenS * 1000);
        }
        await service.watch(65);
        expect([...service.runners]).toEqual(service.names.slice(-1));
        service.lookups.clear();
        for (const host of lost.keys()) service.drop(host, Infinity);
        await service.watch(20);
        service.cluster.repair();
        await service.watch(20);
        expect([...service.runners], "also once it is listed again").toEqual(
          service.names.slice(-1),
        );
      });
    },
  );

  test("a lone instance stops when the list names only a replacement that it cannot reach", async () => {
    await Service.run({ finding: "DNS", size: 1 }, async (service) => {
      const { cluster, names, runners } = service;
      cluster.links.isolate([names[0]!]);
      service.drop(0, 0);
      expect((await service.watch(30)).idleS).toBe(0);
      const replacement = await service.start(9, { isIdle: true });
      await service.watch(15);
      service.work(replacement);
      await service.watch(10);
      service.drop(0, Infinity);
      await service.watch(30);
      expect([...runners]).toEqual([replacement.name]);
      cluster.repair();
      await service.watch(30);
      expect(runners.size).toBe(1);
    });
  });

  test("a dropped instance repeats no tick of a side that has restarted since", async () => {
    await Service.run({ finding: "DNS", size: 2, keepsNames: true }, async (service) => {
      service.cluster.links.isolate([service.names[0]!]);
      service.drop(0, 0);
      await service.watch(60);
      await service.kill(1);
      service.drop(0, Infinity);
      await Promise.all([service.start(1), service.watch(2)]);
      service.cluster.repair();
      await service.watch(30);
      expect(service.runners.size).toBe(1);
      expect(service.messagesOf("ERR_MEMORY_LOST").at(-1)).toContain(service.names[1]);
    });
  });

  test.for([50, 61, 72, 76])(
    "a member that answers one join after %i s of refusals still counts as listed",
    async (seconds) => {
      await Service.run({ finding: "DNS", size: 2 }, async (service) => {
        const { cluster, names } = service;
        cluster.links.reject("reset", around(names[1]!));
        await service.watch(seconds);
        cluster.links.unblock();
        await service.watch(1);
        cluster.partition([names[0]!], [names[1]!]);
        await service.watch(45);
        expect([...service.runners]).toEqual([names[0]]);
      });
    },
  );

  test("the sides can change places without meeting", async () => {
    await Service.run({ finding: "DNS", size: 2 }, async (service) => {
      const [older, younger] = service.names as [string, string];
      service.cluster.partition([older], [younger]);
      for (const [host, name] of service.names.entries()) {
        service.lookups.clear();
        service.lookups.set(name, "fail");
        service.drop(host, 0);
        service.drop(1 - host, Infinity);
        await service.watch(45);
        expect([...service.runners]).toEqual([service.names[1 - host]]);
      }
    });
  });

  test("failed lookups halt nothing, not even after a crash, until a member is silent", async () => {
    await Service.run({ finding: "DNS", size: 4 }, async (service) => {
      for (const name of service.names) service.lookups.set(name, "fail");
      await service.watch(30);
      await service.kill(3);
      expect([(await service.watch(30)).idleS, service.aborts]).toEqual([0, 0]);
      await service.loseHost(2);
      await service.watch(20);
      expect(service.runners.size).toBe(0);
      expect(service.messagesOf("ERR_HALTED").join()).toContain("discovery may have dropped");
      service.lookups.clear();
      expect((await service.watch(40)).idleS, "until the member is unlisted").toBeLessThan(28);
    });
  });

  test("one lookup that hangs while a member is silent aborts no job", async () => {
    await Service.run({ finding: "DNS", size: 3 }, async (service) => {
      service.block(2, 60_000);
      for (const name of service.names) service.lookups.set(name, "hang once");
      expect([(await service.watch(40)).idleS, service.aborts]).toEqual([0, 0]);
    });
  });
});

test("a job that keeps losing its lease is reported", async () => {
  await Service.run({ finding: "seeds", size: 2 }, async (service) => {
    const losses: string[] = [];
    while (service.messagesOf("ERR_LEASE_LOST").length === 0 && losses.length < 6) {
      const [runner = ""] = service.runners;
      losses.push(runner);
      service.block(service.names.indexOf(runner), 8000);
      await service.watch(15);
    }
    expect(losses.filter((name) => name === losses.at(-1))).toHaveLength(3);
    expect(service.messagesOf("ERR_LEASE_LOST")[0]).toContain("job job keeps restarting");
  });
});
