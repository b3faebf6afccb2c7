// Draws the load of the last hour or day as SVG, from the counters that the node has sampled since its start.
// It uses refreshTimeout of parts.js, and the time formats of console.js.
"use strict";

const charts = document.getElementById("charts"), day = "day" in charts.dataset;
// In seconds: the time between updates, the time that a chart shows, and the longest step between samples that is no gap.
const { interval, span, longestStep } = day ? { interval: 300, span: 86_400, longestStep: 900 } : { interval: 2, span: 3600, longestStep: 30 };
let samples = [], bounds = [], lowDisk = 0;

const rate = (key) => (now, last) => (now[key] - last[key]) / (now.time - last.time);

// The time in ms within which a share of the requests was answered. Within a bucket, they count as evenly spread.
const percentile = (key, share) => (now, last) => {
  const counts = (now[key] ?? []).map((n, i) => n - (last[key]?.[i] ?? 0)), rank = share * counts.at(-1);
  if (!(rank > 0)) return null;
  const i = counts.findIndex((n) => n >= rank), from = bounds[i - 1] ?? 0, below = counts[i - 1] ?? 0;
  return 1000 * (i < bounds.length ? from + (bounds[i] - from) * (rank - below) / (counts[i] - below) : from);
};

// Each line of a chart is a function of two consecutive samples. It returns null if it has no value.
// A chart of failures magnifies values below 1, so that a single failure shows.
const kinds = {
  writes: { unit: "/s", lines: [rate("writes")] },
  reads: { unit: "/s", lines: [rate("reads")] },
  "write-latency": { unit: "ms", lines: [percentile("write_latencies", 0.5), percentile("write_latencies", 0.99)] },
  "read-latency": { unit: "ms", lines: [percentile("read_latencies", 0.5), percentile("read_latencies", 0.99)] },
  "failed-writes": { unit: "/s", lines: [rate("failed_writes"), rate("abandoned_writes")], magnifies: true },
  "failed-reads": { unit: "/s", lines: [rate("failed_reads"), rate("abandoned_reads")], magnifies: true },
  lag: { unit: "entries", lines: [(now) => now.lag] },
  queue: { unit: "", lines: [(now) => now.queue] },
  disk: { unit: "GB", lines: [(now) => now.disk / 1e9 || null], limit: () => lowDisk / 1e9 },
};

// seriesOf returns the values of a line for all samples but the first. A restart of the node leaves a gap.
// So do two samples of the same moment, because they give no rate.
function seriesOf(line) {
  return samples.slice(1).map((now, i) => {
    const last = samples[i], step = now.time - last.time;
    const gap = step <= 0 || step > longestStep || now.writes < last.writes || now.reads < last.reads;
    const value = gap ? null : line(now, last);
    return value < 0 ? null : value; // only a restart lowers a count
  });
}

// The edges of the plot in pixels. The labels of the axes are outside them.
const plot = { left: 44, top: 8, bottom: 92, rightMargin: 24, height: 112 };
// The possible steps between labels of the time axis in seconds, and the width that a label needs in pixels.
const timeSteps = [10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200], timeLabelWidth = 70;

// scaleOf returns the ranges of both axes, and the functions that turn a time and a value into pixels.
function scaleOf(width, values, magnifies) {
  const to = Math.max(Date.now() / 1000, samples.at(-1)?.time ?? 0), from = Math.min(samples[0]?.time ?? to, to - 60);
  const peak = Math.max(0, ...values), least = magnifies && peak > 0 ? 0.01 : 1;
  const highest = 1.05 * Math.max(least, peak), right = width - plot.rightMargin;
  const x = (time) => plot.left + (right - plot.left) * (time - from) / (to - from);
  const y = (value) => plot.bottom - (plot.bottom - plot.top) * value / highest;
  return { from, to, highest, right, x, y };
}

function svg(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

function multiplesBetween(step, from, to) {
  const multiples = [];
  for (let i = Math.ceil(from / step); i * step <= to; i++) multiples.push(i * step);
  return multiples;
}

function drawValueAxis({ highest, right, y }) {
  const leastStep = highest / 3, magnitude = 10 ** Math.floor(Math.log10(leastStep));
  const step = magnitude * [1, 2, 2.5, 5, 10].find((factor) => factor * magnitude >= leastStep);
  const format = new Intl.NumberFormat("en", { notation: highest < 10_000 ? "standard" : "compact" });
  return multiplesBetween(step, 0, highest).flatMap((value) => [
    svg("path", { class: "grid", d: `M${plot.left} ${y(value)}H${right}` }),
    svg("text", { x: plot.left - 6, y: y(value) + 4, "text-anchor": "end" }, format.format(value)),
  ]);
}

function drawTimeAxis({ from, to, x }) {
  const step = timeSteps.find((candidate) => x(from + candidate) - x(from) >= timeLabelWidth) ?? timeSteps.at(-1);
  const format = step < 60 ? seconds : minutes;
  return multiplesBetween(step, from, to).flatMap((time) => [
    svg("path", { class: "grid", d: `M${x(time)} ${plot.top}V${plot.bottom}` }),
    svg("text", { x: x(time), y: plot.bottom + 16, "text-anchor": "middle" }, format.format(1000 * time)),
  ]);
}

// segmentsOf splits a series at its gaps into lists of points in pixels.
function segmentsOf(series, times, { x, y }) {
  const segments = [];
  series.forEach((value, i) => {
    if (value == null) return;
    if (series[i - 1] == null) segments.push([]);
    segments.at(-1).push([x(times[i]), y(value)]);
  });
  return segments;
}

// A curve repeats the first point of each segment, so that a single value between two gaps shows as a dot.
const curvePath = (segments) => segments.map((points) => `M${points[0]}L${points.join(" ")}`).join("");
const areaPath = (segments) => segments.map((points) => `M${points[0][0]} ${plot.bottom}L${points.join(" ")}V${plot.bottom}Z`).join("");

// Chart is the picture and the caption of one figure.
class Chart {
  pointerX = null; // in pixels, or null if the pointer is outside the chart

  constructor(element) {
    this.element = element;
    this.kind = kinds[element.dataset.chart];
    this.caption = element.parentElement.querySelector("strong");
    this.picture = svg("g", {});
    this.cursor = svg("g", {});
    element.append(svg("svg", { width: "100%", height: plot.height, "aria-hidden": true }, this.picture, this.cursor));
    for (const type of ["pointerdown", "pointermove", "pointerleave"]) {
      element.addEventListener(type, ({ clientX }) => {
        this.pointerX = type === "pointerleave" ? null : clientX - element.getBoundingClientRect().left;
        this.showValues();
      });
    }
  }

  draw() {
    const limit = this.kind.limit?.() ?? 0;
    this.times = samples.slice(1).map((sample) => sample.time);
    this.series = this.kind.lines.map(seriesOf);
    this.scale = scaleOf(this.element.clientWidth, [limit, ...this.series.flat()], this.kind.magnifies);
    const lines = this.series.map((series) => segmentsOf(series, this.times, this.scale));
    this.picture.replaceChildren(
      ...drawValueAxis(this.scale),
      ...drawTimeAxis(this.scale),
      svg("path", { class: "tint", d: areaPath(lines[0]) }),
      ...lines.map((segments, i) => svg("path", { class: `curve series${i}`, d: curvePath(segments) })).reverse(), // the first on top
    );
    if (limit) this.picture.append(svg("path", { class: "limit", d: `M${plot.left} ${this.scale.y(limit)}H${this.scale.right}` }));
    this.showValues();
  }

  // showValues marks the values nearest to the pointer, and writes them into the caption with their time.
  // Without a pointer, the caption has the latest values.
  showValues() {
    this.cursor.replaceChildren();
    if (this.pointerX == null || this.times.length === 0) {
      this.caption.textContent = this.describeValues(this.times.length - 1);
      return;
    }
    const distances = this.times.map((time) => Math.abs(this.scale.x(time) - this.pointerX));
    const nearest = distances.indexOf(Math.min(...distances)), time = this.times[nearest], x = this.scale.x(time);
    this.caption.textContent = `${this.describeValues(nearest)} at ${(day ? minutes : seconds).format(1000 * time)}`;
    this.cursor.append(svg("path", { class: "cursor", d: `M${x} ${plot.top}V${plot.bottom}` }));
    this.series.forEach((series, i) => {
      if (series[nearest] != null) this.cursor.append(svg("circle", { class: `series${i}`, cx: x, cy: this.scale.y(series[nearest]), r: 3 }));
    });
  }

  describeValues(index) {
    const digits = (value) => (value < 1 ? { maximumSignificantDigits: 1 } : { maximumFractionDigits: value < 10 ? 1 : 0 });
    const format = (value) => (value == null ? "–" : value.toLocaleString("en", digits(value)));
    const text = `${this.series.map((series) => format(series[index])).join(" and ")} ${this.kind.unit}`.trim();
    return text === "1 entries" ? "1 entry" : text;
  }
}

const allCharts = [...charts.querySelectorAll("[data-chart]")].map((element) => new Chart(element));
const drawCharts = () => allCharts.forEach((chart) => chart.draw());

// updateCharts requests the present sample. A tab that was hidden has missed samples, so it requests all of them again.
let updated = 0;
async function updateCharts() {
  const missed = Date.now() - updated > 1000 * longestStep / 2;
  const address = charts.dataset.samples + (day ? "?span=day" : missed ? "" : "?now=1");
  const response = await fetch(address, { signal: AbortSignal.timeout(refreshTimeout) }).catch(() => undefined);
  if (!response?.ok || response.redirected) return; // the node is gone, or the login has ended
  const got = await response.json(), first = got.samples[0].time, last = got.samples.at(-1).time;
  [bounds, lowDisk, updated] = [got.bounds ?? [], got.low_disk, Date.now()];
  samples = [...samples.filter(({ time }) => time < first), ...got.samples].filter(({ time }) => time > last - span);
  charts.dataset.count = samples.length;
  drawCharts();
}

const updateIfVisible = () => { if (!document.hidden) updateCharts(); };
drawCharts();
updateCharts();
setInterval(updateIfVisible, 1000 * interval);
document.addEventListener("visibilitychange", updateIfVisible);
addEventListener("resize", drawCharts);
