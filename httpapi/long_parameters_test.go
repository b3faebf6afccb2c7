package httpapi

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// Each parameter of each read gets the longest texts. The response may repeat a text, but must not multiply it.
func TestLongParametersGiveSmallResponses(t *testing.T) {
	ts := newRoleServer(t)
	document, variable := loadDocument(t), regexp.MustCompile(`[:*](\w+)`)
	reads := map[string]bool{}
	for _, r := range ts.api.routes() {
		reads[r.Method+" "+r.Path] = r.Reads() || r.Method == "GET"
	}
	sent := 0
	for _, row := range roleRows {
		route := row.method + " " + row.path
		if !reads[route] {
			continue
		}
		reads[route] = false
		path, query, _ := strings.Cut(row.target, "?")
		usual := ts.Do(row.method, row.target, row.body).Body.Len()
		item := document.Paths.Value(variable.ReplaceAllString(row.path, "{$1}"))
		for _, text := range apitest.LongTexts() {
			var targets []string
			for _, p := range append(item.GetOperation(row.method).Parameters, item.Parameters...) {
				if p.Value.In == "query" && p.Value.Schema.Value.Enum == nil && !p.Value.Schema.Value.Type.Is("integer") && !p.Value.Schema.Value.Type.Is("boolean") {
					targets = append(targets, path+"?"+p.Value.Name+"="+text+"&"+query)
				}
			}
			segments := strings.Split(row.path, "/")
			for i, segment := range segments {
				if parts := strings.Split(path, "/"); variable.MatchString(segment) && len(parts) == len(segments) {
					parts[i] = text
					targets = append(targets, strings.Join(parts, "/")+"?"+query)
				}
			}
			for _, target := range targets {
				got := ts.Do(row.method, target, row.body)
				assert.Less(t, got.Body.Len(), usual+256<<10, "%s %.100s", row.method, target)
				sent++
			}
		}
	}
	require.Greater(t, sent, 5000)
}

func TestPrefixIsNoLongerThanAName(t *testing.T) {
	ts := newRoleServer(t)
	ts.Do("GET", "/files/own?prefix="+strings.Repeat("/", 1024), "").Want(t, 200, "")
	got := ts.Do("GET", "/files/own?prefix="+strings.Repeat("/", 1025), "")
	require.Equal(t, 400, got.Code)
	require.Contains(t, got.Body.String(), "a name has at most 1024")
}
