package form

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// trashActions are the actions on the trash.
var trashActions = map[string]Action{
	"restore-trash": {
		Title: "Restore from the trash", Button: "Restore",
		Explain: "A mover of the RSE moves each file back to its original path. The catalogue gets the replica back, with the file's metadata and attachments. " +
			"Rules do not come back: add one if the file must stay.",
		Said: "The restore waits for a mover of the RSE. A file leaves this list when it is back.",
		Fields: []Field{
			{Name: "entries", Label: "Entries", Help: "Their ids, separated by spaces.", Required: true, Example: "1"},
		},
		Command: func(v url.Values) []string {
			return append([]string{"trash", "restore"}, strings.Fields(v.Get("entries"))...)
		},
		Request: restoreRequest,
	},
}

func restoreRequest(v url.Values) (Request, error) {
	var ids []uint64
	for text := range strings.FieldsSeq(v.Get("entries")) {
		id, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return Request{}, Wrong("entries", "“%s” is not the id of an entry.", text)
		}
		ids = append(ids, id)
	}
	return Request{http.MethodPost, "/trash/restore", map[string]any{"ids": ids}}, nil
}
