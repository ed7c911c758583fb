/** The suite finds each rule that a protocol breaks. */
import { describe, expect, test } from "vitest";
import {
  bytes,
  channelMessage,
  encodeUtf8,
  text,
  uint32,
} from "../../../hearsay/src/core/codec/index.ts";
import { channel, later, NEVER, NO_PEER } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Channel,
  Command,
  ExchangeId,
  Instant,
  Message,
  NodeEvent,
  NodeSignal,
  PeerId,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../hearsay/src/core/kernel/index.ts";
import { Speakers } from "../../../hearsay/src/gossip/overlay/index.ts";
import type { TenantContext } from "../../../hearsay/src/runtime/options/tenant-context.ts";
import { tenantConformance } from "./tenant.ts";

interface Note extends Message {
  readonly type: "note";
  readonly from: string;
  readonly count: number;
  readonly payload: Uint8Array | undefined;
}

type Effects = TenantEffects<Note>;
type Input = TenantInput<Note, Command>;

function noteOn(letter: Channel) {
  return channelMessage<Note>(letter, 1, "note", {
    from: text(64),
    count: uint32(),
    payload: bytes(4000),
  });
}

const PERIOD_MS = 200;

/**
 * A correct protocol: it sends peers the number of its rounds, and requests more from one of them.
 * Each breach changes one method.
 */
class Teller implements Tenant<Note, Command> {
  readonly name: string = "teller";
  readonly wire: TenantWire<Note>;
  deadline: Instant = NEVER;
  readonly context: TenantContext;
  readonly sampler: Speakers;
  count = 0;
  heard: string[] = [];

  constructor(context: TenantContext, letter = channel("t")) {
    this.context = context;
    this.wire = { channel: letter, messages: [noteOn(letter)] };
    this.sampler = new Speakers(letter, context.peers, context.sampler);
  }

  handle(input: TenantInput<Note, Command>, now: Instant, rng: Rng, effects: Effects): void {
    switch (input.type) {
      case "start":
        this.deadline = later(now, PERIOD_MS);
        return;
      case "timeout":
        if (now >= this.deadline) this.round(now, rng, effects);
        return;
      case "message":
        return this.hear(input.message, input.peer, effects);
      case "opened":
        effects.write(input.exchange, encodeUtf8(this.context.name));
        return effects.finish(input.exchange);
      case "chunk":
        return this.read(input.exchange, input.bytes);
      case "ended":
        return this.end(input.exchange, effects);
      case "signal":
        return this.hearSignal(input.signal);
      case "failed":
        return this.fail(input.exchange);
      default:
    }
  }

  save(): Saved {
    return { deadline: this.deadline, count: this.count, heard: [...this.heard] };
  }

  restore(saved: Saved): void {
    const { deadline, count, heard } = saved as Pick<Teller, "deadline" | "count" | "heard">;
    this.deadline = deadline;
    this.count = count;
    this.heard = [...heard];
  }

  round(now: Instant, rng: Rng, effects: Effects): void {
    this.deadline = later(now, PERIOD_MS);
    const [peer] = this.sampler.sample(1, NO_PEER, rng);
    if (peer === undefined) return;
    this.count++;
    effects.send(peer, this.note());
    if (this.count % 4 !== 0) return;
    effects.dial(this.exchange(), this.context.peers.addressOf(peer));
  }

  note(): Note {
    const payload = Uint8Array.of(this.count);
    return { type: "note", from: this.context.name, count: this.count, payload };
  }

  exchange(): ExchangeId {
    return this.count as ExchangeId;
  }

  hear({ from, count, payload }: Note, peer: PeerId, effects: Effects): void {
    this.heard = [...this.heard, from].slice(-10);
    if (peer !== NO_PEER) effects.notify({ type: "heard", from, count, payload } as never);
  }

  read(_exchange: ExchangeId, _bytes: Uint8Array): void {}

  end(exchange: ExchangeId, effects: Effects): void {
    if (exchange < 0) effects.finish(exchange);
  }

  fail(_exchange: ExchangeId): void {}

  hearSignal(_signal: NodeSignal): void {}
}

type Make = (context: TenantContext) => Tenant;

const sound = tenantConformance({ make: (context) => new Teller(context) });

describe("a sound protocol keeps the rule", () => {
  test.each(sound)("$name", ({ run }) => run());
});

/** For a protocol that draws from elsewhere than it may. */
let draws = 0;

/** For each rule a protocol that breaks it. */
const BROKEN: Readonly<Record<string, Make>> = {
  "its channel letter is free, and all its messages use that letter": (context) => {
    return new Teller(context, channel("m"));
  },
  "a message is read as it was sent": (context) => {
    return new (class extends Teller {
      override note(): Note {
        return { ...super.note(), urgent: true } as Note;
      }
    })(context);
  },
  "a message for a datagram fits into one": (context) => {
    return new (class extends Teller {
      override note(): Note {
        return { ...super.note(), payload: new Uint8Array(1300) };
      }
    })(context);
  },
  "only members that run the protocol are contacted": (context) => {
    const teller = new Teller(context);
    return Object.assign(teller, { sampler: context.sampler });
  },
  "a peer that no longer exists is not used": (context) => {
    return new (class extends Teller {
      known: PeerId[] = [];

      override hear(note: Note, peer: PeerId, effects: Effects): void {
        super.hear(note, peer, effects);
        if (peer !== NO_PEER && !this.known.includes(peer)) this.known.push(peer);
      }

      override round(now: Instant, rng: Rng, effects: Effects): void {
        super.round(now, rng, effects);
        for (const peer of this.known) effects.send(peer, this.note());
      }
    })(context);
  },
  "the same inputs cause the same effects": (context) => {
    return new (class extends Teller {
      override note(): Note {
        return { ...super.note(), count: ++draws };
      }
    })(context);
  },
  "a timeout before the deadline changes nothing": (context) => {
    return new (class extends Teller {
      override handle(input: Input, now: Instant, rng: Rng, effects: Effects): void {
        if (input.type === "timeout") this.round(now, rng, effects);
        else super.handle(input, now, rng, effects);
      }
    })(context);
  },
  "a timeout advances the deadline": (context) => {
    return new (class extends Teller {
      override round(now: Instant): void {
        this.deadline = now;
      }
    })(context);
  },
  "every chain of replies ends": (context) => {
    return new (class extends Teller {
      override hear(note: Note, peer: PeerId, effects: Effects): void {
        super.hear(note, peer, effects);
        if (peer !== NO_PEER) effects.send(peer, this.note());
      }
    })(context);
  },
  "a late timeout blames no peer": (context) => {
    return new (class extends Teller {
      override round(now: Instant, rng: Rng, effects: Effects): void {
        if (now - this.deadline > 5 * PERIOD_MS) effects.notify({ type: "lost" });
        super.round(now, rng, effects);
      }
    })(context);
  },
  "messages are not changed, and received bytes are not kept": (context) => {
    return new (class extends Teller {
      kept: Uint8Array = new Uint8Array(0);

      override read(exchange: ExchangeId, chunk: Uint8Array): void {
        super.read(exchange, chunk);
        this.kept = chunk;
      }

      override note(): Note {
        return { ...super.note(), payload: this.kept.slice() };
      }
    })(context);
  },
  "each stream has its own number, and ends": (context) => {
    return new (class extends Teller {
      override exchange(): ExchangeId {
        return 7 as ExchangeId;
      }
    })(context);
  },
  "a stream may fail at any point": (context) => {
    return new (class extends Teller {
      override read(exchange: ExchangeId): void {
        this.halfRead.add(exchange);
      }

      override fail(exchange: ExchangeId): void {
        if (this.halfRead.has(exchange)) throw new Error("there must be more");
      }

      readonly halfRead = new Set<ExchangeId>();
    })(context);
  },
  "messages from unknown peers do no harm": (context) => {
    return new (class extends Teller {
      override hear(note: Note, peer: PeerId, effects: Effects): void {
        super.hear(note, peer, effects);
        if (note.count % 8 === 0) effects.send(peer, { ...this.note(), count: 1 });
      }
    })(context);
  },
  "damaged messages are refused, or do no harm": (context) => {
    return new (class extends Teller {
      override hear(note: Note, peer: PeerId, effects: Effects): void {
        super.hear(note, peer, effects);
        if (!"abcde".includes(note.from)) throw new Error(`who is ${note.from}?`);
      }
    })(context);
  },
  "a restored tenant behaves like the tenant that was saved": (context) => {
    return new (class extends Teller {
      override restore(saved: Saved): void {
        super.restore({ ...(saved as object), count: 0 });
      }
    })(context);
  },
  "its state is bounded": (context) => {
    return new (class extends Teller {
      override hear({ from }: Note): void {
        this.heard.push(from.padEnd(64));
      }
    })(context);
  },
};

/** What the error says of each. */
const FOUND: Readonly<Record<string, string>> = {
  "its channel letter is free, and all its messages use that letter":
    'which is that of hearsay\'s "messaging"',
  "a message is read as it was sent": '"urgent":true} and is read as',
  "a message for a datagram fits into one": "note has 1310 bytes",
  "only members that run the protocol are contacted": "contacts f, which does not run the protocol",
  "a peer that no longer exists is not used": "which no longer exists",
  "the same inputs cause the same effects": "and in the second run",
  "a timeout before the deadline changes nothing": "draws random numbers",
  "a timeout advances the deadline": "after 1000 timeouts at 200 ms the deadline is 200",
  "every chain of replies ends": "a chain of 50 messages, each a reply to the previous message",
  "a late timeout blames no peer":
    'a late timeout caused {"type":"notify","event":{"type":"lost"}}',
  "messages are not changed, and received bytes are not kept": "and in the second run",
  "each stream has its own number, and ends": "dials twice with the number 7",
  "a stream may fail at any point": "there must be more",
  "messages from unknown peers do no harm": "send to NO_PEER",
  "damaged messages are refused, or do no harm": "who is ",
  "a restored tenant behaves like the tenant that was saved": "and in the second run",
  "its state is bounded": "bytes of state after a flood of messages, expected at most 262144",
};

describe("the suite finds a protocol that breaks the rule", () => {
  test("there is one for each", () => {
    expect(Object.keys(BROKEN)).toEqual(sound.map(({ name }) => name));
    expect(Object.keys(FOUND)).toEqual(Object.keys(BROKEN));
  });

  test("which leaves a stream open", () => {
    for (const left of ["opened", "ended"]) {
      const make: Make = (context) => {
        return new (class extends Teller {
          override handle(input: Input, now: Instant, rng: Rng, effects: Effects): void {
            if (input.type !== left) super.handle(input, now, rng, effects);
          }
        })(context);
      };
      const found = tenantConformance({ make }).find(({ name }) => name.startsWith("each stream"));
      expect(() => found?.run(), left).toThrow(
        "was neither finished nor aborted, and has timed out",
      );
    }
  });

  test.each(["unit", "fork"] as const)("which calls `rng.%s` before its deadline", (method) => {
    const make: Make = (context) => {
      return new (class extends Teller {
        override handle(input: Input, now: Instant, rng: Rng, effects: Effects): void {
          if (input.type === "timeout") rng[method]();
          super.handle(input, now, rng, effects);
        }
      })(context);
    };
    const found = tenantConformance({ make }).find(({ name }) => name.includes("before the dead"));
    expect(() => found?.run()).toThrow("a timeout before the deadline draws random numbers");
  });

  test.each(Object.entries(BROKEN))("%s", (rule, make) => {
    const blames = ({ type }: NodeEvent): boolean => type === "lost";
    const found = tenantConformance({ make, blames }).find(({ name }) => name === rule);
    expect(() => found?.run()).toThrow(FOUND[rule]);
    expect(() => found?.run()).toThrow("\nUsual mistake: ");
  });
});

describe("a case that a mistake does not concern passes, or names that mistake", () => {
  const failure = (changes: Partial<Teller> & ThisType<Teller>, rule: string): string => {
    const make: Make = (context) => Object.assign(new Teller(context), changes);
    const found = tenantConformance({ make }).filter(({ name }) => name.includes(rule));
    expect(found).toHaveLength(1);
    try {
      found[0]?.run();
      return "";
    } catch (error) {
      return (error as Error).message;
    }
  };

  test("a reply to an unknown sender", () => {
    const hear: Teller["hear"] = (note, peer, effects) => {
      if (note.count > 0) effects.send(note.count === 1 ? NO_PEER : peer, { ...note, count: 0 });
    };
    expect(failure({ hear }, "letter")).toBe("");
    expect(failure({ hear }, "unknown peers")).toMatch(/send to NO_PEER\n.*sendTo/u);
  });

  test("a shared variable is not blamed on `save`", () => {
    const note = (): Note => ({ type: "note", from: "a", count: ++draws, payload: undefined });
    expect(failure({ note }, "restored")).toMatch(/a variable that all nodes share\.$/u);
  });

  test("a fraction in an integer field is not blamed on a changed message", () => {
    const note = (): Note => ({ type: "note", from: "a", count: 1.5, payload: undefined });
    expect(failure({ note }, "are not changed")).toMatch(/Usual mistake: .* a fraction/u);
  });

  test("a missing `save`", () => {
    expect(failure({ save: undefined as never }, "restored")).toMatch(/`isSavable: false`$/u);
  });

  const mistakes: [string, Partial<Teller> & ThisType<Teller>, RegExp][] = [
    ["an exception", { hear: () => JSON.parse("{") }, /^handle threw on the input "message"/u],
    ["an async handle", { handle: async () => {} }, /`handle` is async/u],
    ["a stuck deadline", { round() {} }, /`deadline` stays in the past/u],
    [
      "a wall-clock deadline",
      {
        round() {
          this.deadline = 1.7e12 as Instant;
        },
      },
      /Date\.now/u,
    ],
    ["an unlisted message", { note: () => ({ type: "x" }) as never }, /not in wire\.messages/u],
    [
      "a long value",
      { note: () => ({ type: "note", from: "a".repeat(65), count: 1, payload: undefined }) },
      /from: 65 bytes, the limit is 64/u,
    ],
    ["a missing value", { note: () => ({ type: "note" }) as never }, /a value is missing/u],
    [
      "an empty sample",
      { hear: (note, _, effects) => effects.send(undefined as never, note) },
      /can be empty/u,
    ],
    [
      "forwarding without an end",
      {
        hear(note, peer, effects) {
          for (let i = 0; i < 3; i++) effects.send(peer, note);
        },
      },
      /only if it is new/u,
    ],
  ];
  test.each(mistakes)("%s", (_, changes, expected) => {
    const message = failure(changes, "letter");
    expect(message).toMatch(expected);
    expect(message).not.toContain("letter");
  });
});
