package listing

import (
	"encoding/xml"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// readText returns the text of a document, and the error that ends it.
func readText(document string) (string, error) {
	var text strings.Builder
	for r := NewXMLReader(strings.NewReader(document)); ; {
		token, err := r.Token()
		if err != nil {
			return text.String(), err
		}
		if data, isText := token.(xml.CharData); isText {
			text.Write(data)
		}
	}
}

func TestLongDocumentsAreRead(t *testing.T) {
	element := "<b>" + strings.Repeat("x", maxHeld/2) + "</b>"
	for document, want := range map[string]int{
		"<a>" + strings.Repeat(element, 4) + "</a>":                    2 * maxHeld,
		`<?xml version="1.0" encoding="latin1"?><a>` + "\xe9" + "</a>": len("é"),
		`<?xml version="1.0" encoding="us-ascii"?><a>e</a>`:            1,
	} {
		text, err := readText(document)
		require.ErrorIs(t, err, io.EOF)
		require.Len(t, text, want)
	}
}

func TestCostlyAndBrokenDocumentsAreRefused(t *testing.T) {
	for document, cause := range map[string]string{
		strings.Repeat("<a>", maxHeld):                                    "nested tags",
		strings.Repeat("<a"+strings.Repeat(` xmlns:b="c"`, 9000)+">", 20): "nested tags",
		"<a/>" + strings.Repeat(" ", 2*maxHeld) + "<b/>":                  "has a text",
		"<a><b>": "unexpected EOF", "<a>&</a>": "entity", "</a>": "unexpected end", `<?xml version="1.0" encoding="koi8-r"?>`: "UTF-8",
	} {
		_, err := readText(document)
		require.ErrorContains(t, err, cause)
	}
}
