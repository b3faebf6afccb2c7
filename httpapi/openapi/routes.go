package openapi

import (
	"io/fs"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// Routes returns the routes of the document and its viewer. The document is built on first use, because building it
// would take longer than the rest of a node's start.
func Routes(descriptions fs.FS) []edge.Route {
	document := edge.NewFixedAnswer(edge.TypeJSON, func() ([]byte, error) { return Build(descriptions) })
	return []edge.Route{
		edge.Get("/openapi.json", document.Show).Public(),
		edge.Get("/docs", showViewer).Public(),
		edge.Get("/docs/:file", showViewerFile).Public(),
	}
}
