/**
 * The text of one frame of the tour, and the buttons for the next and the previous frame.
 * @module
 */
import type { Frame } from "./chapter.ts";

export interface FrameCaptionProps {
  readonly frames: readonly Frame[];
  readonly frame: number;
  onFrame(frame: number): void;
  onNextChapter(): void;
}

export function FrameCaption({ frames, frame, onFrame, onNextChapter }: FrameCaptionProps) {
  const shown = frames[frame];
  // The buttons stay in place while the scenario runs, so that they keep the focus.
  const isLast = shown !== undefined && frame === frames.length - 1;
  return (
    <>
      <div class="steps" aria-hidden="true">
        {frames.map((_, i) => (
          <i key={i} class={i <= frame ? "on" : ""} />
        ))}
      </div>
      <div class="frames">
        {frames.map(({ title, text }, i) =>
          i === frame ? null : (
            <div key={i} aria-hidden="true">
              <b>{title}</b>
              <p>{text}</p>
            </div>
          ),
        )}
        <div key="shown" class="shown" aria-live="polite">
          {shown && <h1>{shown.title}</h1>}
          <p>{shown?.text}</p>
        </div>
      </div>
      <div class="keys">
        <button type="button" aria-disabled={frame <= 0} onClick={() => onFrame(frame - 1)}>
          Back
        </button>
        <button
          type="button"
          class="go"
          aria-disabled={shown === undefined}
          data-takes-focus
          onClick={() => (isLast ? onNextChapter() : onFrame(frame + 1))}
        >
          {isLast ? "Next chapter" : "Next"}
        </button>
      </div>
    </>
  );
}
