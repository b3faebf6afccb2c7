package httpapi

import (
	_ "embed"
	"net/http"

	swagger "github.com/swaggest/swgui/v5/static"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

var (
	//go:embed openapi_page.html
	viewerPage []byte
	//go:embed openapi_page.js
	viewerScript []byte
	//go:embed openapi_page.css
	viewerStyle []byte
)

// viewerPolicy lets the page load from this node and send to this node, and nothing else.
const viewerPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// showViewer answers GET /docs with Swagger UI, which shows /openapi.json.
func showViewer(req *edge.Request) { req.WritePageWith(viewerPolicy, http.StatusOK, viewerPage) }

// showViewerFile answers GET /docs/<file> with a script or a style sheet of the viewer.
func showViewerFile(req *edge.Request) {
	const script, style = "text/javascript; charset=utf-8", "text/css; charset=utf-8"
	packed := func(contentType string) {
		b, err := swagger.FS.ReadFile(req.Param("file") + ".gz")
		if err == nil {
			err = req.WriteGzipped(contentType, b)
		}
		if err != nil {
			req.Fail(err)
		}
	}
	switch req.Param("file") {
	case "page.js":
		req.Write(http.StatusOK, script, viewerScript)
	case "page.css":
		req.Write(http.StatusOK, style, viewerStyle)
	case "swagger-ui-bundle.js":
		packed(script)
	case "swagger-ui.css":
		packed(style)
	default:
		req.Fail(command.Errorf(command.CodeKeyNotFound, "the page /docs has no file '%.64s'", req.Param("file")))
	}
}
