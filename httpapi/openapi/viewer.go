package openapi

import (
	_ "embed"
	"net/http"

	swagger "github.com/swaggest/swgui/v5/static"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

var (
	//go:embed page.html
	viewerPage []byte
	//go:embed page.js
	viewerScript []byte
	//go:embed page.css
	viewerStyle []byte
)

// viewerPolicy is the content security policy of /docs. The page may contact only this node.
const viewerPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// showViewer serves GET /docs with Swagger UI, which shows /openapi.json.
func showViewer(req *edge.Request) { req.WritePageWith(viewerPolicy, http.StatusOK, viewerPage) }

const typeScript, typeStyle = "text/javascript; charset=utf-8", "text/css; charset=utf-8"

// The files of Swagger UI.
var swaggerScript, swaggerStyle = swaggerFile(typeScript, "swagger-ui-bundle.js"), swaggerFile(typeStyle, "swagger-ui.css")

func swaggerFile(contentType, name string) *edge.FixedAnswer {
	return edge.NewGzippedAnswer(contentType, func() ([]byte, error) { return swagger.FS.ReadFile(name + ".gz") })
}

// showViewerFile serves GET /docs/<file> with a script or a style sheet of the viewer.
func showViewerFile(req *edge.Request) {
	switch req.Param("file") {
	case "page.js":
		req.Write(http.StatusOK, typeScript, viewerScript)
	case "page.css":
		req.Write(http.StatusOK, typeStyle, viewerStyle)
	case "swagger-ui-bundle.js":
		swaggerScript.Show(req)
	case "swagger-ui.css":
		swaggerStyle.Show(req)
	default:
		req.Fail(command.Errorf(command.CodeKeyNotFound, "the page /docs has no file '%.64s'", req.Param("file")))
	}
}
