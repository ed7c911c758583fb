/**
 * The stylesheet of an HTML report, and the script that draws its plots with uPlot.
 * @module
 */

export const PAGE_STYLE = `
:root { --back: #fff; --text: #1c2330; --dim: #667085; --line: #e4e7ec; --card: #f9fafb;
  --s0: #8a94a6; --s1: #b7791f; --s2: #7c4dbe; --s3: #c2417b; --s4: #1570cd; --s5: #15803d;
  --s6: #b42318; --s7: #0e7490; --s8: #6d6a1f; --s9: #4338ca; }
@media (prefers-color-scheme: dark) {
  :root { --back: #10151d; --text: #e6e9ef; --dim: #98a2b3; --line: #2a3342; --card: #171e29;
    --s0: #98a2b3; --s1: #e0a83d; --s2: #b794f6; --s3: #f17eb0; --s4: #63b3ff; --s5: #4ade80;
    --s6: #f97066; --s7: #22d3ee; --s8: #d4d06a; --s9: #a5b4fc; } }
* { box-sizing: border-box; }
body { margin: 0 auto; max-width: 1240px; padding: 32px 24px 64px; background: var(--back); color: var(--text);
  font: 15px/1.5 system-ui, sans-serif; }
h1 { font-size: 28px; margin: 0 0 8px; }
h2 { font-size: 18px; margin: 40px 0 12px; }
header p { max-width: 80ch; margin: 0 0 8px; }
.made { color: var(--dim); font-size: 13px; }
code { font-size: 13px; overflow-wrap: anywhere; }
.legend { position: sticky; top: 0; z-index: 2; display: flex; flex-wrap: wrap; gap: 4px 20px; list-style: none;
  margin: 12px 0 0; padding: 10px 0; background: var(--back); border-bottom: 1px solid var(--line); }
.legend li::before { content: ""; display: inline-block; width: 18px; height: 3px; margin: 0 7px 4px 0; background: var(--c); }
.s0 { --c: var(--s0); } .s1 { --c: var(--s1); } .s2 { --c: var(--s2); } .s3 { --c: var(--s3); } .s4 { --c: var(--s4); } .s5 { --c: var(--s5); } .s6 { --c: var(--s6); } .s7 { --c: var(--s7); } .s8 { --c: var(--s8); } .s9 { --c: var(--s9); }
header .lesson { font-size: 18px; margin: 0 0 16px; }
.plots { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(340px, 100%), 1fr)); gap: 16px; }
figure { margin: 0; padding: 14px 12px 4px; background: var(--card); border: 1px solid var(--line); border-radius: 8px; min-width: 0; max-width: 620px; overflow: hidden; }
figure h3 { font-size: 14px; margin: 0; }
figure p { font-size: 13px; color: var(--dim); margin: 0 0 6px; }
figure ul { display: flex; flex-wrap: wrap; gap: 0 16px; list-style: none; margin: 0 0 6px; padding: 0; font-size: 13px; }
figure li::before { content: ""; display: inline-block; width: 14px; height: 3px; margin: 0 6px 3px 0; background: var(--c); }
figure .dashed::before { content: ""; display: inline-block; width: 18px; margin: 0 6px 3px 0; border-top: 2px dashed var(--dim); }
figure .mark::before { content: ""; display: inline-block; width: 9px; height: 9px; margin: 0 6px 0 0; border: 2px solid var(--dim); border-radius: 50%; }
.picture { margin-top: 16px; }
.picture svg { display: block; width: 100%; }
.picture path { fill: none; stroke: var(--dim); opacity: 0.6; }
.picture circle { fill: var(--s4); }
.u-legend { display: none; }
.tip { min-height: 18px; padding: 0 8px 4px; color: var(--dim); font-size: 12px; }
details { margin: 0 0 20px; }
summary { cursor: pointer; font-weight: 600; }
details p { margin: 4px 0 8px; color: var(--dim); font-size: 13px; }
.wide { overflow-x: auto; }
table { border-collapse: collapse; font-size: 13px; font-variant-numeric: tabular-nums; }
th, td { padding: 3px 12px 3px 0; text-align: right; white-space: nowrap; border-bottom: 1px solid var(--line); }
th:first-child { text-align: left; font-weight: 500; }
.contents { margin: 20px 0 0; padding-left: 22px; }
.contents small { color: var(--dim); margin-left: 6px; }
a { color: var(--s4); }
.paper > h2 { font-size: 22px; margin-top: 56px; }
.one .paper > h2 { display: none; }
.paper > h3 { font-size: 18px; margin: 28px 0 4px; }
.paper .lesson { max-width: 80ch; margin: 0 0 14px; }
.paper details { margin-top: 20px; }
.paper .picture { margin: 0; }
.cases th[scope="row"] { padding-left: 24px; font-weight: 400; white-space: normal; }
.cases .claim th { padding-top: 16px; white-space: normal; text-align: left; }
.cases .claim b { margin-right: 8px; }
.cases .claim small { display: block; color: var(--dim); }
.cases .why td { text-align: left; white-space: normal; color: var(--dim); padding-left: 24px; max-width: 90ch; }
.cases td:last-child { text-align: left; }
.failed, .failed td { color: var(--s6); }
.range { vertical-align: -1px; }
.range path { fill: none; stroke: var(--line); stroke-width: 2; }
.range circle { fill: var(--s5); }
td.text { text-align: left; white-space: normal; }
thead th { color: var(--dim); font-weight: 500; }
`;

/**
 * The plain JavaScript that is embedded in the page. It can use uPlot and the page's data, but
 * cannot import modules.
 */
export const PAGE_SCRIPT = `
const { plots } = JSON.parse(document.getElementById("report").textContent);
const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
const short = (value) => value == null ? "–" : value === 0 ? "0" : Math.abs(value) < 0.001 ? value.toExponential(0) : Math.abs(value) >= 100 ? String(Math.round(value)) : String(Number(value.toPrecision(3)));
const element = (name, text, className = "") => Object.assign(document.createElement(name), { textContent: text, className });

function caption(plot) {
  const parts = [element("h3", plot.title)];
  if (plot.yLabel !== "" && plot.yLabel !== plot.title) parts.push(element("p", plot.yLabel));
  if (plot.hasLegend) {
    const list = element("ul", "");
    for (const [index, { name, colour: own, dashed }] of plot.series.entries()) if (!dashed) list.append(element("li", name, "s" + (own ?? index)));
    parts.push(list);
  }
  const dashed = plot.series.find((one) => one.dashed)?.dashed;
  if (dashed) parts.push(element("p", dashed, plot.bars ? "mark" : "dashed"));
  return parts;
}

/** Values of an axis, their positions, and their labels. */
function valueScale(plot) {
  const values = plot.series.flatMap(({ y }) => y.filter((value) => value !== null));
  // With the error bars.
  const tops = plot.series.flatMap(({ y, errors = [] }) => y.map((value, index) => (value ?? 0) + (errors[index] ?? 0)));
  const most = Math.max(...tops, 0);
  if (plot.scale === "linear") return { scale: { range: () => [0, most === 0 ? 1 : most * 1.08] }, axis: {} };
  const decades = [];
  if (plot.scale === "log") {
    const positive = values.filter((value) => value > 0);
    const [low, high] = [Math.floor(Math.log10(Math.min(...positive, 1))), Math.ceil(Math.log10(Math.max(...tops, 1e-300)))];
    for (let power = low; power <= high; power++) decades.push(Number("1e" + power));
    const every = Math.ceil(decades.length / 6);
    return { scale: { distr: 3, range: () => [decades[0], decades.at(-1)] }, axis: { splits: () => decades.filter((_, index) => (decades.length - 1 - index) % every === 0), filter: (_, splits) => splits } };
  }
  // Zero has a place of its own at the bottom.
  decades.push(0);
  for (let ten = 0.1; ten <= Math.max(most, 1); ten *= 10) decades.push(Number(ten.toPrecision(1)));
  const every = Math.ceil(decades.length / 6);
  return { scale: { distr: 4, asinh: 0.1, range: () => [0, most === 0 ? 1 : most * 1.3] }, axis: { splits: () => decades.filter((_, index) => index % every === 0) } };
}

/** Bars from one standard error below the mean to one above. */
function drawErrors(chart, plot, inkOf) {
  const { ctx } = chart;
  const { left, top: above, width, height } = chart.bbox;
  ctx.save();
  ctx.beginPath();
  ctx.rect(left, above, width, height);
  ctx.clip();
  ctx.lineWidth = devicePixelRatio;
  for (const [index, one] of plot.series.entries()) {
    ctx.strokeStyle = inkOf(one, index);
    ctx.beginPath();
    for (const [i, error] of (one.errors ?? []).entries()) {
      const value = one.y[i];
      if (!error || value === null || (plot.scale === "log" && value <= error)) continue;
      const x = chart.valToPos(plot.x[i], "x", true);
      const [top, bottom] = [value + error, value - error].map((at) => chart.valToPos(at, "y", true));
      const half = 3 * devicePixelRatio;
      for (const y of [top, bottom]) { ctx.moveTo(x - half, y); ctx.lineTo(x + half, y); }
      ctx.moveTo(x, top);
      ctx.lineTo(x, bottom);
    }
    ctx.stroke();
  }
  ctx.restore();
}

function draw() {
  for (const figure of document.querySelectorAll("figure[data-plot]")) {
    const plot = plots[figure.dataset.plot];
    figure.replaceChildren(...caption(plot));
    const axis = { stroke: colour("--dim"), grid: { stroke: colour("--line"), width: 1 }, ticks: { stroke: colour("--line"), width: 1 }, font: "12px system-ui", labelFont: "12px system-ui" };
    const tip = element("div", "", "tip");
    const { scale, axis: valueAxis } = valueScale(plot);
    const width = figure.clientWidth - 24;
    // As many labels as fit.
    const longest = Math.max(...plot.xNames.map((name) => name.length));
    const crowding = Math.ceil((plot.x.length * (longest * 7 + 12)) / (width - 60));
    const isUpright = plot.hasCategories && crowding > 1;
    const nth = isUpright ? 1 : crowding;
    const namesHeight = isUpright ? longest * 6.5 + 20 : 30;
    const isDense = plot.x.length > 40;
    const margin = plot.bars ? 0.5 : 0.25;
    const isAlone = plot.series.filter(({ dashed }) => !dashed).length === 1;
    const inkOf = ({ colour: own }, index) => colour("--s" + (isAlone ? 4 : own ?? index));
    new uPlot({
      width,
      height: 210 + namesHeight,
      cursor: { y: false, points: { size: 8 } },
      scales: { x: { time: false, range: () => [-margin, plot.x.length - 1 + margin] }, y: scale },
      axes: [
        { ...axis, label: plot.xLabel, labelSize: 20, size: namesHeight, rotate: isUpright ? 90 : 0, splits: () => plot.x.filter((_, index) => index % nth === 0), values: () => plot.xNames.filter((_, index) => index % nth === 0) },
        { ...axis, size: 56, values: (_, ticks) => ticks.map(short), ...valueAxis },
      ],
      series: [{}, ...plot.series.map((one, index) => ({
        label: one.name, stroke: inkOf(one, index), width: 2, spanGaps: false,
        ...(one.dashed && { dash: [6, 4], width: 1.5 }),
        ...(plot.bars && (one.dashed ? { paths: () => null } : { paths: uPlot.paths.bars({ size: [0.85] }), fill: inkOf(one, index) + "66" })),
        points: plot.bars && one.dashed ? { show: true, size: 9, fill: colour("--card") } : { show: !plot.bars && !one.dashed && !isDense, size: 6, fill: inkOf(one, index) },
      }))],
      hooks: {
        draw: [(chart) => drawErrors(chart, plot, inkOf)],
        setCursor: [({ cursor: { idx } }) => {
          tip.textContent = idx == null ? "" : plot.xNames[idx] + ": " + plot.series.map(({ name, y: values }) => name + " " + short(values[idx])).join(" · ");
        }],
      },
    }, [plot.x, ...plot.series.map(({ y: values }) => plot.scale === "log" ? values.map((value) => value > 0 ? value : null) : values)], figure);
    figure.append(tip);
  }
}

draw();
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw);
// Draws again when the width changes. The plots themselves change the height.
let width = document.body.clientWidth;
new ResizeObserver(() => {
  if (document.body.clientWidth === width) return;
  width = document.body.clientWidth;
  draw();
}).observe(document.body);
`;
