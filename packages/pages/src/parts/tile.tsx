/**
 * A member as a tile, or as a small square if there are many.
 * @module
 */
import type { MemberState } from "./cluster-sentence.ts";

export interface TileProps {
  readonly name: string;
  readonly state: MemberState;
  /** Such as `dead for 4 min`. */
  readonly words: string;
  readonly isSmall: boolean;
  readonly isOpen: boolean;
  /** Whether the tab key stops here; arrow keys reach the others. */
  readonly isStop: boolean;
  onOpen(): void;
}

export function Tile({ name, state, words, isSmall, isOpen, isStop, onOpen }: TileProps) {
  return (
    <button
      type="button"
      class={`tile ${state}${isOpen ? " open" : ""}`}
      title={`${name}: ${words}`}
      aria-label={isSmall ? `${name} ${words}` : undefined}
      aria-pressed={isOpen}
      tabIndex={isStop ? 0 : -1}
      onClick={onOpen}
    >
      {!isSmall && <strong>{name}</strong>}
      {!isSmall && <small>{words}</small>}
    </button>
  );
}
