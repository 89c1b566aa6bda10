// Small charts of the last minutes. Their drawings stretch to any width; their labels are HTML.
import { h, muted, svg } from "./dom.js";
import { number } from "./format.js";

// Nothing is drawn between samples that are further apart, as while the tab was hidden.
const GAP_MS_MAX = 15_000;
const isJoined = (points, k) => k > 0 && points[k][0] - points[k - 1][0] <= GAP_MS_MAX;

// A period is { now, seconds }.
const xOf = (at, { now, seconds }) => 100 * (1 - (now - at) / (1000 * seconds));
const drawing = (kind, shapes) =>
  svg("svg", { class: kind, viewBox: "0 0 100 100", preserveAspectRatio: "none" }, shapes);
const axis = ({ seconds }) => h("div.axis", {}, muted(`${seconds} s ago`), muted("now"));

// Grows with the samples, so that a page that has just been opened has something to show.
export function periodOf(samples) {
  const now = samples.at(-1).at;
  return { now, seconds: [15, 30, 60].find((s) => now - samples[0].at <= 1000 * s) ?? 120 };
}

export const legend = (kind, text) => h("span.legend", {}, h(`i.${kind}`), text);

export function chart(title, legends, ...body) {
  const caption = h("figcaption.bar", {}, h("h2", {}, title), h("span.spacer"), legends);
  return h("figure.card.padded", {}, caption, body);
}

// The next of 10, 20, 50, 100, …
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 10)));
  return power * [1, 2, 5, 10].find((factor) => factor * power >= value);
}

// `series`: lists of [time, value].
export function lines(series, period) {
  const top = roundUp(Math.max(0, ...series.flat().map(([, value]) => value)));
  const path = (points, i) => {
    const step = ([at, value], k) =>
      `${isJoined(points, k) ? "L" : "M"}${xOf(at, period)},${100 - (100 * value) / top}`;
    return svg("path", { class: `series-${i % 5}`, d: points.map(step).join("") });
  };
  const grid = svg("path", { class: "grid", d: "M0,0H100M0,50H100M0,100H100" });
  const scale = [top, top / 2, 0].map((value) => muted(number(value)));
  const shapes = drawing("lines", [grid, series.map(path)]);
  return h("div.plot", {}, h("div.scale", {}, scale), shapes, h("div"), axis(period));
}

// `rows`: pairs of a label and a list of [time, kind].
export function bands(rows, period) {
  const band = (points) =>
    points.map(([at, kind], k) => {
      const x = xOf(isJoined(points, k) ? points[k - 1][0] : at - 1000, period);
      return svg("rect", { class: kind, x, width: xOf(at, period) - x, height: 100 });
    });
  const cells = rows.map(([label, points]) => [muted(label), drawing("band", band(points))]);
  return h("div.plot.bands", {}, cells, h("div"), axis(period));
}
