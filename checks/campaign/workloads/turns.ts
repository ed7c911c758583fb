/**
 * The runs of a job and the holders of a lock, with the checkers that both share.
 * @module
 */
import type { SingleRun } from "hearsay";
import type { Census } from "../conditions/census.ts";
import { hasWrongClock, skewMs } from "../conditions/clocks.ts";
import type { Conditions } from "../conditions/conditions.ts";
import { ruleOf } from "../plan/plan.ts";
import type { App } from "../run/app.ts";
import { ms, overlaps } from "../run/history.ts";
import type { History, Instance, Period } from "../run/history.ts";
import type { Checker } from "../run/workload.ts";

/** Work that has lost its lease has this long to end, at the greatest drift. */
const WIND_DOWN_MS = 80;
/** A process that resumes gets a moment to handle its timers. */
const WAKING_MS = 50;

export class Turn implements Period {
  readonly what: string;
  readonly by: Instance;
  readonly token: number;
  readonly fromMs: number;
  abortedMs = Infinity;
  returnedMs = Infinity;

  constructor(what: string, by: Instance, token: number, fromMs: number) {
    this.what = what;
    this.by = by;
    this.token = token;
    this.fromMs = fromMs;
  }

  get toMs(): number {
    return Math.min(this.returnedMs, this.by.exitMs);
  }
}

export class Turns {
  readonly all: Turn[] = [];
  readonly #history: History;
  readonly #given: () => Conditions;
  readonly #census: Census;

  constructor(history: History, given: () => Conditions, census: Census) {
    this.#history = history;
    this.#given = given;
    this.#census = census;
  }

  /** Works until the signal aborts, or for the given time. */
  async work(app: App, what: string, { signal, token }: SingleRun, forMs?: number): Promise<void> {
    const { now } = this.#history;
    const turn = new Turn(what, app.instance, token, now());
    this.all.push(turn);
    this.#census.service.push(turn);
    app.note(`has ${what} with the token ${token}`);
    await new Promise<unknown>((resolve) => {
      if (signal.aborted) resolve(0);
      signal.addEventListener("abort", resolve);
      if (forMs !== undefined) app.platform.setTimeout(() => resolve(0), forMs);
    });
    if (signal.aborted) {
      turn.abortedMs = now();
      // A pause has used up that time.
      const wasStalled = this.#given().isStalled(app.instance, now() - WAKING_MS, now());
      if (!wasStalled) await app.sleep(token % WIND_DOWN_MS);
    }
    turn.returnedMs = now();
    app.note(`${signal.aborted ? "has lost" : "releases"} ${what}`);
  }

  readonly oneAtATime: Checker = () => this.#overlaps();
  readonly tokensGrow: Checker = () => this.#fallingTokens();

  /** Whether the policy lets two instances act at some time. */
  mayBothAct(one: Instance, other: Instance, atMs: number): boolean {
    const given = this.#given();
    if (ruleOf(this.#history.service) === "all") return !given.isCalm(atMs);
    return this.#census.secondRings().some((ring) => {
      if (!overlaps(ring, atMs)) return false;
      const isNew = ({ startMs }: Instance): boolean => startMs >= ring.founder.startMs;
      // While two rings merge, their instances change sides one by one.
      return isNew(one) || isNew(other) || !this.#history.faults.some((it) => overlaps(it, atMs));
    });
  }

  *#overlaps(): ReturnType<Checker> {
    const given = this.#given();
    for (const [i, turn] of this.all.entries()) {
      yield 1;
      for (const other of this.all.slice(0, i)) {
        if (other.what !== turn.what) continue;
        const toMs = Math.min(turn.toMs, other.toMs, this.#history.endMs);
        for (let atMs = turn.fromMs; atMs < toMs; atMs += 100) {
          // A stalled process cannot know that its lease has ended.
          if ([turn, other].some(({ by }) => given.isStalled(by, atMs - WAKING_MS, atMs))) continue;
          if (this.mayBothAct(turn.by, other.by, atMs)) continue;
          const text = `${other.by} and ${turn.by} both have ${turn.what} at ${ms(atMs)}`;
          yield { text, atMs, sinceMs: other.fromMs, by: turn.by };
          break;
        }
      }
    }
  }

  *#fallingTokens(): ReturnType<Checker> {
    for (const [i, turn] of this.all.entries()) {
      const before = this.all.slice(0, i).findLast(({ what }) => what === turn.what);
      if (before === undefined) continue;
      yield 1;
      if (turn.token > before.token || this.#mayFall(before, turn)) continue;
      const text = `${turn.by} got the token ${turn.token} of ${turn.what} at ${ms(turn.fromMs)}, after ${before.token}`;
      yield { text, atMs: turn.fromMs, sinceMs: before.fromMs, by: turn.by };
    }
  }

  /** After a loss, tokens continue from the wall clock, and a survivor allows for a small skew. */
  #mayFall(before: Turn, { by, fromMs: atMs }: Turn): boolean {
    const [history, given] = [this.#history, this.#given()];
    const rule = ruleOf(history.service);
    if (rule === "database" || rule === "arbiter") return false;
    if (rule === "all" && !given.isCalm(before.fromMs, atMs)) return true;
    if (this.#census.secondRings().some((it) => overlaps(it, before.fromMs, atMs))) return true;
    // A stalled process may begin to use an old grant.
    if (given.isStalled(by, before.fromMs, atMs)) return true;
    return this.#census.losses().some((loss) => {
      if (!overlaps(loss, before.fromMs, atMs)) return false;
      const hasSurvivor = this.#census.voters.some(
        (it) =>
          it.readyMs + 5000 <= loss.fromMs &&
          atMs < it.endMs &&
          given.isConnected(before.fromMs, loss.fromMs),
      );
      return hasSurvivor ? hasWrongClock(history, atMs) : skewMs(history, atMs) > 0;
    });
  }
}
