/**
 * Requests log in, log out and read sessions through the store for express-session.
 * @see docs/guarantees.md#sessions
 * @module
 */
import { promisify } from "node:util";
import { createExpressSessionStore } from "@hearsay/adapters/express-session";
import { Census } from "../conditions/census.ts";
import { hasWrongClock } from "../conditions/clocks.ts";
import { ruleOf } from "../plan/plan.ts";
import { describeCall, hasSucceeded, ms } from "../run/history.ts";
import type { Call } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";

/** A store may make two calls of 10 s, one after the other. */
const TIMEOUT_MS = 20_000;
/** The time in which a working store answers. */
const ANSWER_MS = 1000;

interface Session {
  readonly login: Call;
  readonly logouts: Call[];
  readonly reads: Call<boolean>[];
}

export const sessions: MakeWorkload = (history, given) => {
  const census = new Census(history, given, true, "listed-majority");
  const rule = ruleOf(history.service);
  const all: Session[] = [];

  function mayForget(fromMs: number, toMs: number): boolean {
    if (rule === "database") return false;
    if ((rule === "all" || rule === "arbiter") && !given().isCalm(fromMs, toMs)) return true;
    return census.mayForget(fromMs, toMs);
  }

  /** The reads that have not found a session between its login and its logout. */
  function* lostLogins(): Iterable<[login: Call, read: Call]> {
    for (const { login, logouts, reads } of all.filter((it) => hasSucceeded(it.login))) {
      for (const read of reads.filter(
        (it) => it.result === false && it.calledMs > login.settledMs,
      )) {
        if (logouts.every(({ calledMs }) => calledMs > read.settledMs)) yield [login, read];
      }
    }
  }

  return {
    usesRings: true,
    open(app) {
      const store = createExpressSessionStore(app.node, app.policy);
      census.enter(app.instance);
      const begin = <Result>(what: string, perform: () => Promise<Result>) => {
        const begun = app.begin(what, perform, { timeoutMs: TIMEOUT_MS, mayLack: census.mayHalt });
        void begun.settled.then((it) => {
          // A call that has waited for the end of a halt proves nothing about its start.
          const fromMs = Math.max(it.calledMs, it.settledMs - ANSWER_MS);
          return hasSucceeded(it) && census.service.push({ fromMs, toMs: fromMs });
        });
        return begun;
      };
      const read = (session: Session | undefined): unknown => {
        const id = `s${all.indexOf(session as Session)}`;
        const get = async () => Boolean(await promisify(store.get.bind(store))(id));
        const { call, settled } = begin(`sessions.get(${id})`, get);
        session?.reads.push(call);
        return settled;
      };
      const known = (): Session | undefined =>
        app.pick(all.filter((it) => it.login.settledMs < Infinity));
      return {
        ready: app.call("sessions.ready()", () => store.ready(), { mayLack: census.mayHalt }),
        requests: {
          login() {
            const id = `s${all.length}`;
            const save = () => promisify(store.set.bind(store))(id, { cookie: {} } as never);
            all.push({ login: begin(`sessions.set(${id})`, save).call, logouts: [], reads: [] });
          },
          logout() {
            const session = known();
            const id = `s${all.indexOf(session as Session)}`;
            const destroy = () => promisify(store.destroy.bind(store))(id);
            session?.logouts.push(begin(`sessions.destroy(${id})`, destroy).call);
          },
          session: () => read(known()),
        },
        // The survivors share the sessions to read, and each reads at least one.
        finish() {
          const { survivors } = history;
          const isOwn = (_: Session, i: number) => survivors[i % survivors.length] === app.instance;
          return Promise.all([undefined, ...all.filter(isOwn)].map(read));
        },
      };
    },
    hasRecovered: census.isDue,
    needsOperator: census.needsOperator,
    checkers: {
      *"logins hold"() {
        yield all.flatMap(({ reads }) => reads).length;
        for (const [{ calledMs: sinceMs }, read] of lostLogins()) {
          const { by, settledMs: atMs } = read;
          if (mayForget(sinceMs, atMs)) continue;
          yield {
            text: `${describeCall(read)} lacks the login of ${ms(sinceMs)}`,
            atMs,
            sinceMs,
            by,
          };
        }
      },

      *"lost logins are reported"() {
        for (const [{ calledMs: sinceMs }, read] of lostLogins()) {
          const { by, settledMs: atMs } = read;
          const hasWitness = census.voters.some(
            (it) => it.readyMs <= sinceMs && it.endMs === Infinity,
          );
          if (rule === "all" || !hasWitness) continue;
          yield 1;
          const codes = ["ERR_MEMORY_LOST", "ERR_SEPARATED"];
          if (history.instances.some((it) => codes.some((code) => it.hasReported(code, sinceMs))))
            continue;
          yield {
            text: `${describeCall(read)} lacks a login, and no instance reported a loss`,
            atMs,
            sinceMs,
            by,
          };
        }
      },

      *"logouts hold"() {
        for (const { logouts, reads } of all) {
          for (const read of reads.filter(hasSucceeded)) {
            const logout = logouts.find((it) => hasSucceeded(it) && it.settledMs < read.calledMs);
            if (logout === undefined) continue;
            const [sinceMs, atMs] = [logout.calledMs, read.settledMs];
            yield 1;
            if (!read.result || mayForget(sinceMs, atMs) || hasWrongClock(history, atMs)) continue;
            yield {
              text: `${describeCall(read)} ignores the logout of ${ms(sinceMs)}`,
              atMs,
              sinceMs,
              by: read.by,
            };
          }
        }
      },
    },
  };
};
