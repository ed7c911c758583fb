/** What streams see of the faults of real hosts. The expected inputs are those of Linux. */
import { describe, expect, test } from "vitest";
import { around, way } from "../network/place.ts";
import { TOY, ToyWorld } from "../test/toy-tenant.ts";

const PATIENT = { ...TOY, config: { streamTimeoutMs: 3_600_000, streamLifeMs: 3_600_000 } };

/** An idle stream from a to b, at 100 ms. Each way takes 10 ms. */
function idle() {
  const toys = new ToyWorld("a b c");
  toys.dial("a", "b");
  toys.write("a", "hi");
  toys.after(100);
  return toys;
}

const after = (toys: ToyWorld, ms: number) =>
  toys.after(ms).filter((line) => !/writable|starts/u.test(line));

describe("a killed process", () => {
  test("ends an idle stream with a FIN, answers more data with a reset, and refuses dials", () => {
    const toys = idle();
    toys.world.crash("b");
    expect(after(toys, 100)).toEqual(["110 a 1 ended"]);
    toys.write("a", "more");
    toys.dial("a", "b", 2);
    expect(after(toys, 100)).toEqual(["220 a 1 failed reset", "220 a 2 failed refused"]);
  });

  test("delivers what its kernel has taken before the FIN, and loses the rest", () => {
    const toys = idle();
    toys.write("b", "x".repeat(300 << 10), -1);
    toys.world.crash("b");
    expect(after(toys, 100)).toEqual([
      ...Array.from({ length: 4 }, () => "110 a 1 chunk 65536 x x"),
      "110 a 1 ended",
    ]);
  });

  test("resets streams that it has not read or accepted", () => {
    const toys = idle();
    toys.world.pause("b");
    toys.write("a", "unread");
    toys.dial("c", "b");
    toys.after(100);
    toys.world.crash("b");
    expect(after(toys, 100)).toEqual(["210 a 1 failed reset", "210 c 1 failed reset"]);
  });
});

describe("a firewall that rejects", () => {
  test.each(["reset", "icmp"] as const)(
    "with %s refuses dials, drops datagrams and leaves idle streams open",
    (answer) => {
      const toys = idle();
      toys.world.links.reject(answer, around("b"));
      toys.dial("a", "b", 2);
      toys.dial("b", "c", 3);
      toys.tell("a", "b", 1);
      toys.tell("a", "c", 2);
      expect(after(toys, 3000)).toEqual([
        "110 c note 2 from 10.0.0.1:7946",
        "120 a 2 failed refused",
        "120 b 3 failed refused",
      ]);
      toys.world.links.unblock();
      toys.write("a", "still open");
      expect(after(toys, 100)).toEqual(["3110 b -1 chunk still open"]);
    },
  );

  test("with reset fails the side that sends, and the other side when it sends too", () => {
    const toys = idle();
    toys.world.links.reject("reset");
    toys.write("a", "busy");
    expect(after(toys, 100)).toEqual(["120 a 1 failed reset"]);
    toys.world.calm();
    expect(after(toys, 100)).toEqual([]);
    toys.write("b", "late", -1);
    expect(after(toys, 100)).toEqual(["320 b -1 failed reset"]);
  });

  test("with icmp holds the data of a busy stream", () => {
    const toys = idle();
    toys.world.links.reject("icmp");
    toys.write("a", "busy");
    expect(after(toys, 3000)).toEqual([]);
    toys.world.links.unblock();
    expect(after(toys, 100)).toEqual(["3110 b -1 chunk busy"]);
  });

  test("answers nothing across a partition, and then answers the retransmissions", () => {
    const toys = idle();
    toys.world.partition([["a"], ["b"]]);
    toys.world.links.reject("reset", way(["a"], ["b"]));
    toys.write("a", "busy");
    toys.dial("a", "b", 2);
    expect(after(toys, 100)).toEqual([]);
    toys.world.repair();
    expect(after(toys, 100)).toEqual(["220 a 1 failed reset", "220 a 2 failed refused"]);
  });

  test("needs a known answer", () => {
    expect(() => idle().world.links.reject("drop" as "icmp")).toThrow('"reset" or "icmp"');
  });
});

describe("a proxy that restarts", () => {
  test("ends both sides with a FIN, and resets a side that writes", () => {
    const toys = idle();
    toys.write("b", "last", -1);
    toys.world.restartProxy("b", 1000);
    expect(after(toys, 100)).toEqual(["100 b -1 ended", "110 a 1 chunk last", "110 a 1 ended"]);
    toys.write("a", "lost");
    toys.write("b", "lost", -1);
    expect(after(toys, 100).toSorted()).toEqual(["220 a 1 failed reset", "220 b -1 failed reset"]);
  });

  test("refuses dials both ways until it is back, and passes datagrams", () => {
    const toys = new ToyWorld("a b");
    toys.dial("b", "a", 1);
    toys.world.restartProxy("b", 1000);
    toys.dial("b", "a", 2);
    toys.dial("a", "b", 3);
    toys.tell("a", "b", 7);
    expect(after(toys, 1000).toSorted()).toEqual([
      "10 b note 7 from 10.0.0.1:7946",
      "20 a 3 failed refused",
      "20 b 1 failed refused",
      "20 b 2 failed refused",
    ]);
    toys.dial("a", "b", 4);
    expect(after(toys, 20)).toEqual(["1020 a 4 opened"]);
  });

  test("is back after calm", () => {
    const toys = new ToyWorld("a b");
    toys.world.restartProxy("b", 1000);
    toys.world.calm();
    toys.dial("a", "b");
    expect(after(toys, 20)).toEqual(["20 a 1 opened"]);
  });
});

describe("a container that vanishes", () => {
  /** b has vanished. At 1200 ms, a dial and the data of a have waited for a second. */
  function vanished() {
    const toys = idle();
    toys.world.vanish("b");
    toys.dial("a", "b", 2);
    expect(after(toys, 100)).toEqual(["110 a 1 ended", "120 a 2 failed refused"]);
    toys.write("a", "more");
    toys.dial("a", "b", 3);
    expect(after(toys, 1000)).toEqual([]);
    return toys;
  }
  const ANSWERS = ["1220 a 1 failed reset", "1220 a 3 opened"];

  test("sends a FIN, refuses for a moment, and is silent until it restarts", () => {
    const toys = vanished();
    toys.world.restart("b");
    expect(after(toys, 20)).toEqual(ANSWERS);
  });

  test("is silent until another container gets its address", () => {
    const toys = vanished();
    toys.world.add("d", { ...TOY, address: toys.world.addressOf("b") });
    expect(after(toys, 20)).toEqual(ANSWERS);
  });

  test("stays silent after calm, and after a restart at another address", () => {
    const toys = vanished();
    toys.world.calm();
    toys.world.restart("b", toys.world.outsideOf("b"));
    expect(after(toys, 1000)).toEqual([]);
  });

  test("loses a FIN that a partition held", () => {
    const toys = idle();
    toys.world.partition([["a"], ["b"]]);
    toys.world.vanish("b");
    toys.after(100);
    toys.world.repair();
    expect(after(toys, 1000)).toEqual([]);
  });
});

describe("the accept queue of a paused process", () => {
  test("takes 512 dials, and a later dial connects with its next SYN after the pause", () => {
    const names = Array.from({ length: 13 }, (_, i) => `n${i}`);
    const toys = new ToyWorld(["b", ...names].join(" "));
    toys.world.pause("b", 2000);
    for (const name of names) for (let i = 1; i <= 40; i++) toys.dial(name, "b", i);
    const opened = (ms: number) => toys.after(ms).filter((line) => line.endsWith("opened"));
    expect(opened(3000)).toHaveLength(512);
    expect(opened(100)).toHaveLength(8);
  });

  test("can be full from the start, while open streams stay open", () => {
    const toys = idle();
    toys.world.pause("b", 500, { fullAcceptQueue: true });
    toys.write("a", "busy");
    toys.dial("c", "b");
    expect(after(toys, 1030)).toEqual(["600 b -1 chunk busy", "1130 c 1 opened"]);
    toys.world.pause("b");
    toys.dial("c", "b", 2);
    expect(after(toys, 20)).toEqual(["1150 c 2 opened"]);
  });

  test("lets a dial time out after six retransmissions", () => {
    const toys = new ToyWorld("b");
    toys.world.add("a", PATIENT);
    toys.world.pause("b", undefined, { fullAcceptQueue: true });
    toys.dial("a", "b");
    expect(after(toys, 200_000)).toEqual(["127070 a 1 failed timedOut"]);
  });
});
