/**
 * Draws what platforms do to a service: starts, rollouts, scaling, crashes and restarts.
 * @module
 */
import type { Dice } from "./dice.ts";
import { firstMachines, isStatic, seedMachines } from "./plan.ts";
import type { Service } from "./plan.ts";

/** From before any member notices an exit, to after all have declared the instance dead. */
const DOWN_MS = [0, 0, 150, 2000, 2000, 8000, 20_000] as const;
/** PM2's time from SIGTERM to SIGKILL. */
const GRACE_MS = 1600;
/** A rollout of a larger service replaces only so many instances. */
const MAX_REPLACED = 6;

/** Returns the steps of a fault that strikes in the middle of an operation, or none. */
type Interlude = () => string[];

export class Deployment {
  readonly service: Service;
  /** The machines on which the plan has left a process running, oldest first. */
  running: string[];
  readonly #dice: Dice;
  #machines: number;
  #jobs = 0;

  constructor(service: Service, dice: Dice) {
    this.service = service;
    this.running = firstMachines(service);
    this.#dice = dice;
    this.#machines = service.size;
  }

  one(): string {
    return this.#dice.pick(this.running);
  }

  some(most: number = this.running.length): string[] {
    return this.#dice.some(this.running, most);
  }

  /** The first instances start together or one after the other. Some faults strike meanwhile. */
  launch(isCalm: boolean): string[] {
    const dice = this.#dice;
    const gapMs = dice.pick([0, 0, 500, 2000]);
    const starts = gapMs > 0 ? this.running.flatMap((it) => [`start ${it}`, `run ${gapMs}`]) : [];
    if (!isCalm && dice.oneIn(10)) return [...starts, `run ${dice.below(6000)}`];
    return [
      ...starts,
      `await ready ${this.running.join(" ")}`,
      `run ${dice.pick([8000, 15_000, 20_000])}`,
    ];
  }

  operate(isGraceful: boolean, interlude: Interlude): string[] {
    const rollOut = (): string[] => this.rollOut(isGraceful || !this.#dice.oneIn(4), interlude);
    const scaleOut = (): string[] => this.#add(1 + this.#dice.below(2));
    const operations = [
      rollOut,
      rollOut,
      rollOut,
      scaleOut,
      () => this.#scaleIn(),
      () => this.#recreate(),
    ];
    return this.#dice.pick(
      this.service.kind === "gossip" ? [...operations, () => this.#runJobs()] : operations,
    )();
  }

  /** Replaces the instances in batches. A machine that the configuration names restarts in place. */
  rollOut(isGraceful: boolean, interlude: Interlude): string[] {
    const dice = this.#dice;
    const styles = ["in place", "no surge", "surge", "surge", "drain"];
    const style = dice.pick(this.service.policy === "quorum" ? styles.slice(0, 2) : styles);
    const end = isGraceful
      ? this.service.kind === "node" && dice.oneIn(5)
        ? "leave"
        : "close"
      : dice.pick(["sigterm", "kill"]);
    const old = (dice.oneIn(3) ? this.running.toReversed() : [...this.running]).slice(
      0,
      MAX_REPLACED,
    );
    const batch =
      style === "surge" && dice.oneIn(4) ? old.length : Math.ceil(old.length / dice.pick([2, 4]));
    const gapMs = dice.pick([0, 0, 1000, 5000]);
    const steps: string[] = [];
    while (old.length > 0) {
      const replaced = old.splice(0, batch);
      if (style === "in place" || replaced.some((it) => this.#isNamed(it))) {
        steps.push(...this.#stop(replaced, end), ...interlude(), ...this.#start(replaced));
      } else if (style === "surge") {
        steps.push(
          ...this.#add(replaced.length),
          ...interlude(),
          ...this.#stop(replaced, end, true),
        );
      } else if (style === "no surge") {
        steps.push(
          ...this.#stop(replaced, end, true),
          ...interlude(),
          ...this.#add(replaced.length),
        );
      } else {
        const [signal = "", ...rest] = this.#stop(replaced, end, true);
        steps.push(signal, ...this.#add(replaced.length), ...rest, ...interlude());
      }
      if (gapMs > 0) steps.push(`run ${gapMs}`);
    }
    return steps;
  }

  /** Mostly one instance crashes, often the oldest, which leads the rings and breaks their ties. */
  crash(): string[] {
    const dice = this.#dice;
    const victims = dice.oneIn(4)
      ? this.some()
      : [dice.oneIn(2) ? (this.running[0] as string) : this.one()];
    const names = victims.join(" ");
    const steps = [
      `${dice.pick(["kill", "kill", "kill", "vanish", "vanish", "lose", "stop"])} ${names}`,
    ];
    this.running = this.running.filter((it) => !victims.includes(it));
    const fate = dice.pick(["restart", "restart", "replace", "replace", "loop", "stay down"]);
    if (fate === "stay down" && this.running.length > 0) {
      // An operator may remove the members, which must then return with empty disks.
      const isRemoved = this.service.kind === "node" && dice.oneIn(3);
      return isRemoved ? [...steps, "run 15000", `remove ${names}`, `wipe ${names}`] : steps;
    }
    steps.push(`await exit ${names}`, `run ${dice.pick(DOWN_MS)}`);
    if (fate === "replace" && !victims.some((it) => this.#isNamed(it))) {
      if (this.service.diskMs === 0 || dice.oneIn(2))
        return [...steps, ...this.#add(victims.length)];
      const heirs = this.#newMachines(victims.length);
      this.running.push(...heirs);
      return [...steps, ...victims.map((it, i) => `move ${it} ${heirs[i]}`)];
    }
    if (this.service.diskMs > 0 && dice.oneIn(4)) steps.push(`wipe ${names}`);
    for (let i = fate === "loop" ? 3 : 0; i > 0; i--)
      steps.push(`start ${names}`, `run ${dice.below(3000)}`, `kill ${names}`);
    return [...steps, ...this.#start(victims)];
  }

  #isNamed(machine: string): boolean {
    return isStatic(this.service) && seedMachines(this.service).includes(machine);
  }

  #newMachines(count: number): string[] {
    return Array.from({ length: count }, () => `m${++this.#machines}`);
  }

  #add(count: number): string[] {
    // A fixed quorum must be more than half of the instances that ever run.
    const room =
      this.service.policy === "quorum" ? this.service.size + 1 - this.running.length : count;
    return room > 0 ? this.#start(this.#newMachines(Math.min(count, room))) : [];
  }

  #start(machines: readonly string[]): string[] {
    this.running.push(...machines);
    return [`start ${machines.join(" ")}`, `await ready ${machines.join(" ")}`];
  }

  /** A container's address disappears soon after its process, unless the machine is used again. */
  #stop(machines: readonly string[], end: string, isForGood = false): string[] {
    const names = machines.join(" ");
    this.running = this.running.filter((it) => !machines.includes(it));
    const steps = {
      close: [`close ${names}`],
      leave: [`leave ${names}`],
      sigterm: [`close ${names}`, `await exit ${names} for ${GRACE_MS}`, `kill ${names}`],
    }[end];
    const deletion =
      isForGood && !isStatic(this.service) && this.#dice.oneIn(2) ? [`delete ${names}`] : [];
    return [...(steps ?? [`kill ${names}`]), `await exit ${names}`, ...deletion];
  }

  #scaleIn(): string[] {
    if (this.running.length < 2) return [];
    const youngest = this.running.slice(-1 - this.#dice.below(this.running.length - 1));
    return this.#stop(youngest, "close", true);
  }

  /** All instances close, and as many start when the last has exited. */
  #recreate(): string[] {
    const old = [...this.running];
    const isInPlace = isStatic(this.service) || this.service.diskMs > 0;
    const stops = this.#stop(old, "close", !isInPlace);
    return [
      ...stops,
      `run ${this.#dice.pick(DOWN_MS)}`,
      ...(isInPlace ? this.#start(old) : this.#add(old.length)),
    ];
  }

  /** Short jobs, which no list names, publish and write, and then close together. */
  #runJobs(): string[] {
    const dice = this.#dice;
    return Array.from({ length: dice.pick([1, 1, 6]) }, () => {
      const names = Array.from({ length: dice.pick([1, 1, 3]) }, () => `j${++this.#jobs}`).join(
        " ",
      );
      const wait = dice.oneIn(2) ? [`await ready ${names} for 5000`] : [];
      return [
        `start ${names}`,
        ...wait,
        `call ${names} publish`,
        `call ${names} map.set held`,
        "run 2",
        `close ${names}`,
        `await exit ${names}`,
      ];
    }).flat();
  }
}
