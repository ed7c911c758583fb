/**
 * Advances the time of a scenario with each animation frame, while it plays.
 * @module
 */
import { useLayoutEffect, useRef } from "preact/hooks";

export interface Travel {
  readonly to: number;
  /** The scenario time that passes per millisecond of real time. */
  readonly speed: number;
}

export function useTravel(
  travel: Travel | undefined,
  at: number,
  onTime: (at: number) => void,
  onEnd: () => void,
): void {
  const time = useRef(at);
  time.current = at;
  // Use a layout effect, because a normal effect runs after the next frame, which would advance the
  // time once more after the user has set it.
  useLayoutEffect(() => {
    if (travel === undefined) return undefined;
    let before = performance.now();
    let request = requestAnimationFrame(function step(now) {
      // The first frame may have begun before this effect, and the time must not go back.
      const moved = Math.min(time.current + Math.max(0, now - before) * travel.speed, travel.to);
      before = now;
      onTime(moved);
      if (moved >= travel.to) onEnd();
      else request = requestAnimationFrame(step);
    });
    return () => cancelAnimationFrame(request);
  }, [travel]);
}
