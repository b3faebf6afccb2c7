package httpapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	htmltemplate "html/template"
	"net/http"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// landingLink is an endpoint that the landing page lists.
type landingLink struct{ Name, Path, Text string }

// landingLinks lists the endpoints in the order of the page.
var landingLinks = [...]landingLink{
	{"docs", "/docs", "the API: every path, its parameters and responses"},
	{"openapi", "/openapi.json", "the same for programs"},
	{"login", "/auth/userpass", "a token for a user name and a password, in X-Rucio-Auth-Token"},
	{"status", "/cluster/status", "leader, members and their lag; for root and admins"},
	{"ready", "/readyz", "whether this node can serve, and why not"},
	{"health", "/healthz", "whether the process answers"},
	{"metrics", "/metrics", "for Prometheus"},
	{"version", "/ping", "the version, as Rucio's clients ask for it"},
}

const landingText = "A replicated catalogue of file replicas that speaks Rucio's REST API."

// landingPage holds the response to /, as JSON and as HTML.
type landingPage struct{ json, html []byte }

func (p *landingPage) routes() []edge.Route { return []edge.Route{edge.Get("/", p.servePage).Public()} }

// newLandingPage renders the page once. An error indicates a bug.
func newLandingPage(node, version string, console bool) (*landingPage, error) {
	shown := landingLinks[:]
	if console {
		shown = append([]landingLink{{"console", "/ui/", "the web console"}}, shown...)
	}
	places := make(map[string]string, len(shown))
	for _, l := range shown {
		places[l.Name] = l.Path
	}
	text, err := json.Marshal(map[string]any{"name": "Dapple", "description": landingText, "version": version, "node": node, "links": places})
	if err != nil {
		return nil, fmt.Errorf("landing page: %w", err)
	}
	var page bytes.Buffer
	err = landingTemplate.Execute(&page, map[string]any{"Text": landingText, "Version": version, "Node": node, "Places": shown})
	return &landingPage{append(text, '\n'), page.Bytes()}, err
}

// servePage responds with the node's name, version and main endpoints: HTML for browsers, and JSON for
// other clients.
func (p *landingPage) servePage(req *edge.Request) {
	kind, ok := req.Negotiate(edge.TypeJSON, "text/html")
	if !ok {
		return
	}
	if kind == edge.TypeJSON {
		req.Write(http.StatusOK, edge.TypeJSON, p.json)
		return
	}
	req.WritePage(p.html)
}

var landingTemplate = htmltemplate.Must(htmltemplate.New("landing").Parse(`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>Dapple</title><meta name="viewport" content="width=device-width">
<style>
body{font:16px/1.5 system-ui,sans-serif;max-width:40rem;margin:2rem auto;padding:0 1rem;color:#222}
code{font-family:ui-monospace,monospace;font-size:.9em}td{padding:.2rem 1rem .2rem 0;vertical-align:top}
@media(prefers-color-scheme:dark){body{background:#181818;color:#ddd}a{color:#8bf}}
</style></head><body>
<h1>Dapple</h1><p>{{.Text}}</p><p>Node {{.Node}}, version {{.Version}}.</p>
<table>{{range .Places}}<tr><td><a href="{{.Path}}"><code>{{.Path}}</code></a></td><td>{{.Text}}</td></tr>
{{end}}</table>
</body></html>
`))
