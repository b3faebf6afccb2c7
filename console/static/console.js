// What htmx does not do. Every page works without it.
"use strict";

document.addEventListener("click", async (event) => {
  const button = event.target.closest("[data-copy]");
  if (!button) return;
  const text = button.textContent;
  try {
    await navigator.clipboard.writeText(button.dataset.copy);
    button.textContent = "Copied";
  } catch {
    button.textContent = "Not allowed"; // browsers ask for HTTPS
  }
  setTimeout(() => { button.textContent = text; }, 1500);
});

// A click on the name that a form proposes puts it into its field.
document.addEventListener("click", (event) => {
  const meant = event.target.closest("[data-meant]");
  if (!meant) return;
  event.preventDefault();
  const field = document.querySelector(meant.hash);
  field.value = meant.textContent;
  field.dispatchEvent(new Event("input", { bubbles: true }));
  field.focus();
});

// A slash leads to the search box. Escape leads back from there, out of a field, and then out of a form that asks for a
// confirmation.
const search = document.getElementById("search"), main = document.getElementById("main");
let before = main;
document.addEventListener("keydown", (event) => {
  const field = event.target.closest("input, select, textarea");
  if (event.ctrlKey || event.metaKey || event.altKey || event.isComposing) return;
  if (event.key === "/" && !field && search) {
    event.preventDefault();
    before = document.activeElement === document.body ? main : document.activeElement;
    search.focus();
    search.select();
  } else if (event.key === "Escape" && field) {
    (field === search && before.isConnected ? before : main).focus();
  } else if (event.key === "Escape" && !document.querySelector(":popover-open")) {
    document.getElementById("cancel")?.click();
  }
});

// Who comes back from an action goes on where it began. Who has searched goes on at the first hit.
const action = "/ui/actions/", inMain = (selector) => main.querySelector(selector);
document.addEventListener("click", ({ target }) => {
  const link = target.closest(`a[href^="${action}"]`);
  if (link) sessionStorage.setItem("action", link.getAttribute("href"));
});
if (inMain("[aria-invalid]")) {
  inMain("[aria-invalid]").focus();
} else if (document.referrer.includes(action) && !location.pathname.startsWith(action)) {
  const began = sessionStorage.getItem("action");
  (inMain(".notice.good a") ?? [...main.querySelectorAll("a")].find((link) => link.getAttribute("href") === began) ?? main).focus();
} else if (new URLSearchParams(location.search).has(location.pathname === "/ui/dids" ? "name" : "q")) {
  inMain("td a, .scopes a")?.focus();
}

// Parts of a page refresh themselves, unless the user has selected text in them or has the focus on something that
// would be lost. Whatever has an id keeps its focus.
const live = '[hx-trigger^="every"]';
document.addEventListener("htmx:beforeRequest", (event) => {
  const part = event.detail.elt, selection = getSelection(), focus = document.activeElement;
  if (!part.matches(live)) return;
  const selected = !selection.isCollapsed && part.contains(selection.anchorNode);
  if (selected || (part !== focus && part.contains(focus) && !focus.id)) event.preventDefault();
});

// A node that is gone may not even refuse: a part that waits for longer than this has failed.
const patience = 10_000;
document.addEventListener("htmx:configRequest", ({ detail }) => { if (detail.elt.matches(live)) detail.timeout = patience; });

// The other nodes, as the overview has shown them, for when this one does not answer.
const shownNodes = [...document.querySelectorAll("[data-node]")].map((place) => [place.dataset.node, place.textContent]);
if (shownNodes.length) sessionStorage.setItem("nodes", JSON.stringify(shownNodes));
const offerOthers = (place) => {
  const others = JSON.parse(sessionStorage.getItem("nodes") ?? "[]").filter(([, address]) => !address.startsWith(location.origin));
  place.replaceChildren(...others.flatMap(([name, address], i) => {
    const link = document.createElement("a");
    link.href = new URL(location.pathname + location.search, address);
    link.textContent = name;
    return [i ? " or " : "Go on at ", link];
  }));
};

// How old the page is, and a banner when its node does not answer.
let seen = Date.now(), failures = 0;
const utc = (options) => new Intl.DateTimeFormat("en-GB", { timeZone: "UTC", hour: "2-digit", minute: "2-digit", ...options });
const seconds = utc({ second: "2-digit" }), minutes = utc({});
const age = () => {
  const fresh = document.getElementById("fresh"), banner = document.getElementById("offline"), gone = failures > 1;
  if (!document.querySelector(live)) return;
  const passed = Math.round((Date.now() - seen) / 1000);
  if (fresh) {
    fresh.textContent = gone ? `No connection for ${passed} s` : `Updated ${passed} s ago`;
    fresh.classList.toggle("stale", gone);
  }
  if (banner.hidden === gone) {
    banner.querySelector("span").textContent = seconds.format(seen);
    offerOthers(banner.querySelector("[data-others]"));
    banner.hidden = !gone;
    main.classList.toggle("old", gone);
  }
};
const answered = (well) => {
  if (well) seen = Date.now();
  failures = well ? 0 : failures + 1;
  age();
};
document.addEventListener("htmx:beforeOnLoad", ({ detail }) => { if (detail.elt.matches(live)) answered(detail.xhr.status < 500); });
for (const failure of ["htmx:sendError", "htmx:timeout"]) {
  document.addEventListener(failure, ({ detail }) => { if (detail.elt.matches(live)) answered(false); });
}
document.addEventListener("htmx:afterSwap", age);
setInterval(age, 1000);

// The feed of changes keeps its latest lines, and can be paused.
const feedLines = 500, pause = document.getElementById("pause");
document.addEventListener("htmx:afterSwap", () => {
  const rows = document.querySelectorAll("#feed > tr");
  for (let i = feedLines; i < rows.length; i++) rows[i].remove();
});
if (pause) {
  let paused = false;
  pause.hidden = false;
  pause.addEventListener("click", () => {
    paused = !paused;
    pause.textContent = paused ? "Go on" : "Pause";
    const next = document.querySelector("#feed > .next");
    if (!paused && next) htmx.ajax("GET", next.getAttribute("hx-get"), { source: next, target: next, swap: "outerHTML" });
  });
  document.addEventListener("htmx:beforeRequest", (event) => {
    if (paused && event.detail.elt.closest("#feed")) event.preventDefault();
  });
}

// Charts of the last hour or day, drawn from sums that the node keeps since its start.
const charts = document.getElementById("charts");
if (charts) {
  const day = "day" in charts.dataset, every = day ? 300_000 : 2000, shown = day ? 86_400 : 3600, longestStep = day ? 900 : 30;
  let samples = [], bounds = [], lowDisk = 0;

  const rate = (key) => (now, last) => (now[key] - last[key]) / (now.time - last.time);
  // The time in ms within which a part of the requests was answered. Within a bucket, they count as evenly spread.
  const percentile = (part) => (now, last) => {
    const counts = (now.latencies ?? []).map((n, i) => n - (last.latencies?.[i] ?? 0)), rank = part * counts.at(-1);
    if (!(rank > 0)) return null;
    const i = counts.findIndex((n) => n >= rank), from = bounds[i - 1] ?? 0, below = counts[i - 1] ?? 0;
    return 1000 * (i < bounds.length ? from + (bounds[i] - from) * (rank - below) / (counts[i] - below) : from);
  };
  const kinds = {
    writes: { unit: "/s", lines: [rate("writes")] },
    reads: { unit: "/s", lines: [rate("reads")] },
    latency: { unit: "ms", lines: [percentile(0.5), percentile(0.99)] },
    lag: { unit: "entries", lines: [(now) => now.lag] },
    queue: { unit: "", lines: [(now) => now.queue] },
    disk: { unit: "GB", lines: [(now) => now.disk / 1e9 || null], limit: () => lowDisk / 1e9 || null },
  };
  const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
  const placeOf = (name) => charts.querySelector(`[data-chart="${name}"]`), plots = {};

  // The samples become points between each two of them; a restart of the node leaves a gap.
  const points = (name) => {
    const { lines, limit } = kinds[name], later = samples.slice(1);
    const gap = (now, last) => now.time - last.time > longestStep || now.writes < last.writes || now.reads < last.reads;
    const values = lines.map((line) => later.map((now, i) => (gap(now, samples[i]) ? null : line(now, samples[i]))));
    return [later.map((now) => now.time), ...values, ...(limit ? [later.map(limit)] : [])];
  };
  // The caption has the latest values, or those under the pointer with their time.
  const show = (name, { data, cursor }) => {
    const at = cursor.idx ?? data[0].length - 1, { lines, unit } = kinds[name];
    const text = (value) => (value == null ? "–" : value.toLocaleString("en", { maximumFractionDigits: value < 10 ? 1 : 0 }));
    const time = cursor.idx == null || !data[0][at] ? "" : ` at ${(day ? minutes : seconds).format(data[0][at] * 1000)}`;
    placeOf(name).parentElement.querySelector("strong").textContent = `${lines.map((_, i) => text(data[i + 1][at])).join(" and ")} ${unit}`.trim().replace(/^1 entries$/, "1 entry") + time;
  };
  const draw = (name) => {
    const place = placeOf(name), { lines, limit } = kinds[name];
    const axis = { stroke: colour("--soft"), grid: { stroke: colour("--line"), width: 1 }, ticks: { show: false }, font: "11px system-ui" };
    const series = [{ stroke: colour("--accent"), width: 1.5, fill: colour("--blue-tint") }, { stroke: colour("--bar"), width: 1.5 }].slice(0, lines.length);
    if (limit) series.push({ stroke: colour("--red"), width: 1, dash: [4, 3] });
    plots[name]?.destroy();
    plots[name] = new uPlot({
      width: place.clientWidth, height: 112, legend: { show: false },
      tzDate: (time) => uPlot.tzDate(new Date(time * 1000), "Etc/UTC"),
      cursor: { y: false, drag: { x: false }, points: { size: 6 } },
      hooks: { setCursor: [(u) => show(name, u)], setData: [(u) => show(name, u)] },
      scales: {
        x: { range: () => [Math.min(samples[0]?.time ?? Infinity, Date.now() / 1000 - 60), Date.now() / 1000] },
        y: { range: (_, low, high) => [0, 1.05 * Math.max(high ?? 1, 1)] },
      },
      series: [{}, ...series.map((one) => ({ ...one, points: { show: false } }))],
      axes: [{ ...axis, size: 20, values: (_, marks) => marks.map((t) => (marks[1] - marks[0] < 60 ? seconds : minutes).format(t * 1000)), space: 70 }, { ...axis, size: 44 }],
    }, points(name), place);
  };
  const redraw = () => Object.keys(kinds).forEach(draw);

  // A tab that was hidden has missed samples, so it asks for all of them again.
  let looked = 0;
  const look = async () => {
    const all = day || Date.now() - looked > 1000 * longestStep / 2;
    const address = charts.dataset.samples + (day ? "?span=day" : all ? "" : "?now=1");
    const answer = await fetch(address, { signal: AbortSignal.timeout(patience) }).catch(() => undefined); // a node that is gone leaves a gap
    if (!answer?.ok || answer.redirected) return; // a login that is over leads elsewhere
    const got = await answer.json();
    [bounds, lowDisk, looked] = [got.bounds ?? [], got.low_disk, Date.now()];
    samples = [...samples.filter((s) => s.time < got.samples[0].time), ...got.samples].filter((s) => s.time > got.samples.at(-1).time - shown);
    charts.dataset.count = samples.length;
    for (const [name, plot] of Object.entries(plots)) plot.setData(points(name));
  };
  redraw();
  addEventListener("resize", redraw);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redraw);
  look();
  setInterval(() => { if (!document.hidden) look(); }, every);
  document.addEventListener("visibilitychange", () => { if (!document.hidden) look(); });
}
