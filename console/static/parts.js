// Loads parts of a page from the node. An element describes its request with these attributes:
//
//   data-load     the address. A form adds its fields as parameters, and a field adds its value
//   data-on       when to load: "load" (at once), "click", "input" (after a pause), or the first "toggle"
//   data-every    the number of seconds between automatic loads
//   data-replace  selects elements of the response, each of which replaces the page's element with its id
//   data-into     selects the page's element that gets the response as its content
//
// Without data-replace and data-into, the response replaces the element itself. The element has the
// attribute data-loading while it waits. Other scripts can listen for these events:
//
//   part:request   on the element, before a request; preventDefault skips the request
//   part:response  on the element; detail is the status, or 0 if the node has not responded
//   part:shown     on the document, after the page has changed
"use strict";

// A node that is gone may not even refuse a connection, so automatic requests time out after this many ms.
const refreshTimeout = 10_000;
// A field loads its part after the user has not typed for this many ms.
const typingPause = 250;

const pendingRequests = new WeakMap(), watchedParts = new WeakSet();

function partAddress(part) {
  const address = new URL(part.dataset.load, location);
  const fields = part.matches("form") ? new FormData(part) : part.matches("input") ? [[part.name, part.value]] : [];
  for (const [name, value] of fields) address.searchParams.append(name, value);
  return address;
}

// fetchPart returns the response, with the status 0 if the request has failed or was aborted.
async function fetchPart(part, request) {
  const timer = part.dataset.every && setTimeout(() => request.abort(), refreshTimeout);
  try {
    const response = await fetch(partAddress(part), { headers: { "X-Dapple-Page": location.href }, signal: request.signal });
    return { status: response.status, redirect: response.headers.get("X-Dapple-Redirect"), html: await response.text() };
  } catch {
    return { status: 0 };
  } finally {
    clearTimeout(timer);
  }
}

// showPart puts a response into the page. If the focused element is replaced, its successor gets the focus.
function showPart(part, html) {
  const { replace, into } = part.dataset, focused = document.activeElement;
  const template = document.createElement("template");
  template.innerHTML = html;
  if (replace) {
    for (const element of template.content.querySelectorAll(replace)) document.getElementById(element.id)?.replaceWith(element);
  } else if (into) {
    document.querySelector(into).replaceChildren(template.content);
  } else {
    part.replaceWith(template.content);
  }
  if (!focused.isConnected) document.getElementById(focused.id)?.focus({ preventScroll: true });
  watchParts();
  document.dispatchEvent(new Event("part:shown"));
}

// loadPart requests a part and shows it. A newer request for the same part cancels the older one.
async function loadPart(part) {
  if (part.matches("form:invalid")) return;
  if (!part.dispatchEvent(new Event("part:request", { bubbles: true, cancelable: true }))) return;
  const request = new AbortController();
  pendingRequests.get(part)?.abort();
  pendingRequests.set(part, request);
  part.toggleAttribute("data-loading", true);
  const { status, redirect, html } = await fetchPart(part, request);
  if (pendingRequests.get(part) !== request) return;
  pendingRequests.delete(part);
  part.toggleAttribute("data-loading", false);
  part.dispatchEvent(new CustomEvent("part:response", { bubbles: true, detail: status }));
  if (redirect) {
    location.assign(redirect);
  } else if (status === 200) {
    showPart(part, html);
  }
}

// refreshPart loads a part at intervals, until the part has left the page.
function refreshPart(part) {
  const timer = setInterval(() => {
    if (!part.isConnected) {
      clearInterval(timer);
    } else if (!pendingRequests.has(part)) {
      loadPart(part);
    }
  }, 1000 * part.dataset.every);
}

function watchPart(part) {
  let typingTimer;
  if (part.dataset.every) refreshPart(part);
  switch (part.dataset.on) {
    case "load":
      loadPart(part);
      break;
    case "toggle":
      part.addEventListener("toggle", () => loadPart(part), { once: true });
      break;
    case "click":
      part.addEventListener("click", (event) => {
        event.preventDefault();
        loadPart(part);
      });
      break;
    case "input":
      part.addEventListener("input", () => {
        clearTimeout(typingTimer);
        typingTimer = setTimeout(loadPart, typingPause, part);
      });
      break;
  }
}

// watchParts starts to watch the parts that are new in the page.
function watchParts() {
  for (const part of document.querySelectorAll("[data-load]")) {
    if (watchedParts.has(part)) continue;
    watchedParts.add(part);
    watchPart(part);
  }
}

document.addEventListener("DOMContentLoaded", watchParts);
