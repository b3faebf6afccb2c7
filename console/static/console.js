// Buttons, keys, focus, and the state of the connection. Every page also works without this script.
// It uses loadPart and the events of parts.js.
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
const live = "[data-every]";
document.addEventListener("part:request", (event) => {
  const part = event.target, selection = getSelection(), focus = document.activeElement;
  if (!part.matches(live)) return;
  const selected = !selection.isCollapsed && part.contains(selection.anchorNode);
  if (selected || (part !== focus && part.contains(focus) && !focus.id)) event.preventDefault();
});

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
document.addEventListener("part:response", ({ target, detail: status }) => {
  if (!target.matches(live)) return;
  const answered = status > 0 && status < 500;
  if (answered) seen = Date.now();
  failures = answered ? 0 : failures + 1;
  age();
});
document.addEventListener("part:shown", age);
setInterval(age, 1000);

// The feed of changes keeps its latest lines, and can be paused.
const feedLines = 500, pause = document.getElementById("pause");
document.addEventListener("part:shown", () => {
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
    if (!paused && next) loadPart(next);
  });
  document.addEventListener("part:request", (event) => {
    if (paused && event.target.closest("#feed")) event.preventDefault();
  });
}
