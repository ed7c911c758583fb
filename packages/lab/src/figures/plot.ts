/**
 * The data of a plot: series of values at labelled positions on the x axis.
 * @module
 */
export interface Plot {
  readonly title: string;
  /** The name of the plot's group. The plots of a group are shown side by side under this name. */
  readonly group: string;
  readonly xLabel: string;
  readonly yLabel: string;
  /** The positions on the x axis. `xNames` holds their labels. */
  readonly x: readonly number[];
  readonly xNames: readonly string[];
  readonly series: readonly Series[];
  /**
   * The scale of the y axis. `wide` is for values that span several powers of ten and can be zero.
   */
  readonly scale: "linear" | "wide" | "log";
  /** Whether the plot has its own legend, instead of using the legend of the page. */
  readonly hasLegend?: boolean;
  /** Whether the positions are categories, whose labels must all be shown. */
  readonly hasCategories?: boolean;
  /** Whether the plot is drawn as a bar chart. */
  readonly bars?: boolean;
}

export interface Series {
  readonly name: string;
  readonly y: readonly (number | null)[];
  /** The standard errors, which are drawn as error bars. */
  readonly errors?: readonly (number | null)[];
  /**
   * The label of a series that was not measured, such as `theory`. Such a series is drawn dashed.
   */
  readonly dashed?: string;
  /** The index of the series' colour. By default, each series has a different colour. */
  readonly colour?: number;
}

/** The number of series that get a distinct colour. More colours could not be told apart. */
export const COLOURS = 10;

/** A drawing that is already rendered as SVG. */
export interface Picture {
  readonly title: string;
  readonly text: string;
  readonly svg: string;
}
