package client

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"regexp"
)

var errForeignPage = errors.New("the response is an HTML page, which no node has sent: check the URL, and any proxy in front of the nodes")

// markup matches a body that has a tag, in UTF-8 or UTF-16, and does not begin as JSON does.
var markup = regexp.MustCompile(`(?s)^\s*(?:[^[{"\s].*?)?<\x00?[!?A-Za-z]`)

// refuseForeignPage fails if a write's successful response is a page of another server, such as a proxy's maintenance
// page. It judges the body, because Rucio labels plain text and JSON as HTML, and a proxy may remove a node's headers.
func refuseForeignPage(response *http.Response) error {
	if response.Header.Get("X-Dapple-Node") != "" {
		return nil
	}
	body, err := io.ReadAll(response.Body) // a write's response is already in memory
	if err != nil {
		return err
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	if markup.Match(body) {
		return errForeignPage
	}
	return nil
}
