/**
 * The playground: a guided tour through scenarios of the simulator, and scenarios that the user
 * writes.
 * @module
 */
import { useEffect, useRef, useState } from "preact/hooks";
import { Choices } from "./choices.tsx";
import { namesOf } from "./commands.ts";
import { CrowdStage } from "./crowd-stage.tsx";
import { FrameCaption } from "./frame-caption.tsx";
import { FreePlay } from "./free-play.tsx";
import { LoadChapter } from "./load-chapter.tsx";
import { momentOf, viewsOf } from "./moment.ts";
import { hashOf, placeOf } from "./place.ts";
import type { Run } from "./run.ts";
import { Stage } from "./stage.tsx";
import { FIRST_SCENARIO } from "./starts.ts";
import { abandonRuns, runText } from "./scenario-worker.ts";
import { TimeBar } from "./time-bar.tsx";
import { CHAPTERS, CONTENTS, FREE, LOAD } from "./tour.ts";
import { useTravel } from "./use-travel.ts";
import type { Travel } from "./use-travel.ts";
import { MAX_ROWS, Views } from "./views.tsx";

/**
 * The duration of the animation to the next frame, however much time passes in the scenario. It is
 * slow enough to follow a packet.
 */
const STEP_MS = 1800;
/**
 * The speed while a scenario plays: half of real time for a cluster, 2.5 rounds per second for a
 * crowd.
 */
const SPEED = { cluster: 0.5, crowd: 0.0025 };

const start = placeOf(location.hash) ?? { chapter: "crash", frame: 0, choice: 0 };
const startsInTour = "chapter" in start;

function prefersReducedMotion(): boolean {
  return matchMedia("(prefers-reduced-motion: reduce)").matches;
}

export function Playground() {
  const [chapterId, setChapter] = useState(startsInTour ? start.chapter : FREE);
  const [wantedChoice, setChoice] = useState(startsInTour ? start.choice : 0);
  const [frame, setFrame] = useState(startsInTour ? start.frame : 0);
  const [ownScenario, setOwnScenario] = useState(startsInTour ? FIRST_SCENARIO : start.scenario);
  const [at, setAt] = useState(startsInTour ? 0 : start.at);
  const [done, setDone] = useState<{ readonly scenario: string; readonly run: Run }>();
  const [failed, setFailed] = useState<{ readonly scenario: string; readonly message: string }>();
  /** Counts the requests to start a scenario, because the same scenario can be started again. */
  const [starts, setStarts] = useState(0);
  const [travel, setTravel] = useState<Travel>();
  // Whether playback starts when the run is ready. A scenario that the user started plays, but a
  // scenario from a link stays at the link's time.
  const plays = useRef(false);
  /** The node to which the buttons of free play apply. */
  const [wantedNode, setChosen] = useState("n1");
  const chapter = CHAPTERS.find(({ id }) => id === chapterId);
  const isFree = chapter === undefined && chapterId !== LOAD;
  const choice = chapter?.choices[wantedChoice] === undefined ? 0 : wantedChoice;
  const scenario = chapter?.choices[choice]?.scenario ?? (isFree ? ownScenario : "");
  const run = done?.scenario === scenario ? done.run : undefined;
  const failure = failed?.scenario === scenario ? failed.message : undefined;
  const names = run ? namesOf(run) : [];
  const chosen = names.includes(wantedNode) ? wantedNode : (names[0] ?? "");
  const marked = isFree ? chosen : undefined;
  const frames = (run && chapter?.frames(run)) ?? [];
  const shown = Math.min(frame, frames.length - 1);

  const play = (of: Run): void => setTravel({ to: of.endsAt, speed: SPEED[of.type] });

  useEffect(() => {
    if (chapterId === LOAD) return undefined;
    let isCurrent = true;
    runText(scenario).then(
      (ended) => {
        if (!isCurrent) return;
        setDone({ scenario, run: ended });
        const endedFrames = chapter?.frames(ended) ?? [];
        const frameAt = endedFrames[Math.min(frame, endedFrames.length - 1)]?.at;
        setAt((before) => Math.min(frameAt ?? before, ended.endsAt));
        if (plays.current) play(ended);
        plays.current = false;
      },
      ({ message }: Error) => isCurrent && setFailed({ scenario, message }),
    );
    return () => {
      isCurrent = false;
    };
  }, [scenario, starts]);

  useTravel(travel, at, setAt, () => setTravel(undefined));

  const hash = hashOf(isFree ? { scenario, at } : { chapter: chapterId, frame, choice });
  // Browsers limit how often the address can change, so the address ignores a playing time.
  useEffect(() => history.replaceState(null, "", hash), [scenario, travel ?? hash]);
  useEffect(() => {
    document.title = [frames[shown]?.title, "Playground", "hearsay"].filter(Boolean).join(" · ");
  });

  const contents = useRef<HTMLElement>(null);
  useEffect(() => {
    // In a narrow window, the list of chapters is longer than a line, and scrolls.
    const [list, shownNow] = [contents.current, contents.current?.querySelector("[aria-current]")];
    if (!list || !(shownNow instanceof HTMLElement)) return;
    list.scrollLeft = shownNow.offsetLeft - (list.clientWidth - shownNow.offsetWidth) / 2;
  }, [chapterId]);

  const startAgain = (): void => {
    abandonRuns();
    setTravel(undefined);
    setStarts((count) => count + 1);
  };
  const open = (id: string): void => {
    startAgain();
    plays.current = id === FREE && !prefersReducedMotion();
    setChapter(id);
    setChoice(0);
    setFrame(0);
    setAt(0);
  };
  const go = (to: number): void => {
    const target = frames[to]?.at;
    if (target === undefined) return;
    setFrame(to);
    if (target <= at || prefersReducedMotion()) {
      setTravel(undefined);
      setAt(target);
    } else setTravel({ to: target, speed: (target - at) / STEP_MS });
  };
  const next = CONTENTS[CONTENTS.findIndex(([id]) => id === chapterId) + 1]?.[0] ?? FREE;
  const views = run?.type === "cluster" && (
    <Views
      key={chapterId}
      run={run}
      at={at}
      scenario={scenario}
      about={marked}
      isPlaying={travel !== undefined}
      onAsk={() => setTravel(undefined)}
    />
  );
  const time = run && (
    <TimeBar
      key="time"
      run={run}
      at={at}
      hash={hash}
      isPlaying={travel !== undefined}
      onTime={(to) => {
        setTravel(undefined);
        setAt(to);
      }}
      onPlay={() => {
        if (travel !== undefined) return setTravel(undefined);
        if (at >= run.endsAt) setAt(0);
        play(run);
      }}
    />
  );
  return (
    <main>
      <nav aria-label="Chapters" ref={contents}>
        {CONTENTS.map(([id, name]) => (
          <button
            type="button"
            key={id}
            aria-current={id === chapterId || (id === FREE && isFree) ? "page" : undefined}
            onClick={() => open(id)}
          >
            {name}
          </button>
        ))}
      </nav>
      {chapterId === LOAD && <LoadChapter onNextChapter={() => open(next)} />}
      {chapterId !== LOAD && run === undefined && (
        <div key="running" class="stage running" role="status">
          <span class="soft">
            {failure === undefined
              ? "Running the scenario …"
              : "There is no picture, because the scenario could not run."}
          </span>
        </div>
      )}
      {run && (
        <div
          key="picture"
          class={isFree ? "picture choosing" : "picture"}
          onClick={({ target }) => {
            // Keyboard users select the same nodes from a list.
            const node = (target as Element).closest<SVGElement>("[data-node]")?.dataset["node"];
            if (isFree && node !== undefined) setChosen(node);
          }}
        >
          {run.type === "cluster" ? (
            <Stage
              {...{ at, chosen: marked }}
              names={run.names}
              moment={momentOf(run, at)}
              views={
                marked !== undefined && run.names.length > MAX_ROWS
                  ? viewsOf(run, marked, at)
                  : undefined
              }
            />
          ) : (
            <CrowdStage {...{ run, at, chosen: marked }} />
          )}
        </div>
      )}
      {/* A narrow window shows the time bar above the free-play buttons, which act at that time. */}
      {isFree && time}
      {chapterId !== LOAD && (
        <div key="words" class="words">
          {chapter && (
            <FrameCaption
              frames={frames}
              frame={shown}
              onFrame={go}
              onNextChapter={() => open(next)}
            />
          )}
          {chapter && (
            <Choices
              key={starts}
              chapter={chapter}
              choice={choice}
              onChoice={(to) => {
                setTravel(undefined);
                setChoice(to);
              }}
            />
          )}
          {isFree && (
            <FreePlay
              {...{ run, failure, at, chosen, starts }}
              scenario={ownScenario}
              onChoose={setChosen}
              onStop={() => setTravel(undefined)}
              onRun={(text, from, result) => {
                setOwnScenario(text);
                setAt(from);
                plays.current = result === undefined;
                if (result === undefined) startAgain();
                else {
                  // A moment without a run would remove the buttons, and the focus with them.
                  setDone({ scenario: text, run: result });
                  play(result);
                }
              }}
            >
              {views}
            </FreePlay>
          )}
          {!isFree && failure !== undefined && (
            <p class="failure" role="alert">
              {failure}
            </p>
          )}
          {!isFree && views}
        </div>
      )}
      {!isFree && time}
    </main>
  );
}
