/**
 * A plot as data: lines over labelled positions.
 * @module
 */
export interface Plot {
  readonly title: string;
  /** Plots of one group are side by side, below its name. */
  readonly group: string;
  readonly xLabel: string;
  readonly yLabel: string;
  /** Positions, and their labels. */
  readonly x: readonly number[];
  readonly xNames: readonly string[];
  readonly series: readonly Series[];
  /** `wide`: values span several powers of ten, and can be zero. */
  readonly scale: "linear" | "wide" | "log";
  /** Whether its lines have names of their own, not those of the page's legend. */
  readonly hasLegend?: boolean;
  /** Whether it is drawn as columns. */
  readonly bars?: boolean;
}

export interface Series {
  readonly name: string;
  readonly y: readonly (number | null)[];
  /** Standard errors, for bars above and below. */
  readonly errors?: readonly (number | null)[];
  /** Where it is not of a run: what it is, such as `theory`. */
  readonly dashed?: string;
  /** Number of its colour. By default, each series has its own. */
  readonly colour?: number;
}

/** Series that have a colour of their own. More cannot be distinguished. */
export const COLOURS = 10;

/** A finished drawing. */
export interface Picture {
  readonly title: string;
  readonly text: string;
  readonly svg: string;
}
