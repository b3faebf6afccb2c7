"use strict";

// search finds operations by method, path, summary and id. Swagger UI by itself finds only tags.
function search(tags, phrase) {
  const words = phrase.toLowerCase().split(/\s+/);
  const matches = (o) => {
    const text = [o.get("method"), o.get("path"), o.getIn(["operation", "summary"]), o.getIn(["operation", "operationId"])].join(" ").toLowerCase();
    return words.every((word) => text.includes(word));
  };
  return tags.map((tag) => tag.update("operations", (all) => all.filter(matches))).filter((tag) => tag.get("operations").size > 0);
}

// Reads come before writes on the same path.
const methods = ["get", "post", "put", "delete", "options"];

// position orders the operations of a tag by path. The login with a password comes first, and CORS preflights come last.
function position(o) {
  const group = o.get("method") === "options" ? 2 : o.get("path") === "/auth/userpass" ? 0 : 1;
  return group + o.get("path") + " " + methods.indexOf(o.get("method"));
}

// removeBackticks changes the summaries of a description to plain text, because Swagger UI renders no Markdown there.
function removeBackticks(description) {
  for (const operation of Object.values(description.paths).flatMap(Object.values)) {
    if (operation.summary) {
      operation.summary = operation.summary.replaceAll("`", "");
    }
  }
  return description;
}

// A node chooses the ids of rules. So the id in the examples stands for the last rule that was added on this page.
const exampleRule = "7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c";
let lastRule = exampleRule;

// showAsText lets Swagger UI print an error. Errors have the type application/octet-stream, as in Rucio, which it offers only as a download.
async function showAsText(response) {
  if (response.data instanceof Blob) {
    response.text = response.data = await response.data.text();
  }
  response.headers["content-type"] = "application/json";
}

const viewer = SwaggerUIBundle({
  url: "/openapi.json",
  dom_id: "#api",
  plugins: [() => ({
    fn: { opsFilter: search },
    statePlugins: { spec: { wrapActions: { updateJsonSpec: (update) => (description) => update(removeBackticks(description)) } } },
    wrapComponents: {
      FilterContainer: (Filter, system) => (props) => system.React.createElement("div", {
        ref: (box) => box?.querySelector("input")?.setAttribute("placeholder", "Search by path, method or summary"),
      }, system.React.createElement(Filter, props)),
    },
  })],
  filter: true,
  deepLinking: true,
  defaultModelsExpandDepth: 0,
  validatorUrl: null,
  operationsSorter: (a, b) => (position(a) < position(b) ? -1 : 1),
  requestInterceptor: (request) => Object.assign(request, { url: request.url.replace(exampleRule, lastRule) }),
  // After a login on this page, the following requests carry its token. It is kept only in memory.
  responseInterceptor: async (response) => {
    const token = response.headers["x-rucio-auth-token"];
    if (token) {
      viewer.preauthorizeApiKey("token", token);
    }
    if (response.headers.exceptionclass) {
      await showAsText(response);
    } else if (response.status === 201 && new URL(response.url).pathname.startsWith("/rules")) {
      lastRule = response.text.match(/[0-9a-f]{32}/)?.[0] ?? lastRule;
    }
    return response;
  },
});
