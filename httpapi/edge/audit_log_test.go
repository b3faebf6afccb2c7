package edge

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// The audit log has administrative writes and no others, refused ones too, and never a secret.
func TestAuditLog(t *testing.T) {
	var log bytes.Buffer
	var refusal error
	decide := func(changes.Tx, kv.Stamp, []byte) ([]byte, error) { return nil, refusal }
	ts := newRouteServer(t, apitest.Fakes{
		command.TypeAddScope: decide, command.TypeAddIdentity: decide, command.TypeDetachDIDs: decide,
	}, func(cfg *Config) { cfg.AuditLog = &log })
	propose := func(c command.Type, message proto.Message) func(*Request) {
		return func(req *Request) {
			if _, ok := req.Propose(c, message); ok {
				req.WriteEmpty()
			}
		}
	}
	ts.route(
		Post("/scope", propose(command.TypeAddScope, &command.AddScope{Name: "s", Account: "root"})),
		Post("/identity", propose(command.TypeAddIdentity, &command.AddIdentity{Account: "root", Type: "USERPASS", Identity: "u", PasswordHash: "geheim"})),
		Post("/files", propose(command.TypeDetachDIDs, &command.DetachDIDs{Scope: "s", Name: "d"})),
	)
	lines := func() (all []map[string]any) {
		for decoder := json.NewDecoder(&log); decoder.More(); {
			var line map[string]any
			require.NoError(t, decoder.Decode(&line))
			all = append(all, line)
		}
		return all
	}
	send := func(path string) { ts.Do("POST", path, "", apitest.As("root")) }

	send("/scope")
	line := lines()[0]
	require.Equal(t, []any{"AddScope", "ok", "root", "POST", "/scope"},
		[]any{line["action"], line["outcome"], line["account"], line["method"], line["path"]})
	require.NotZero(t, line["index"])
	require.NotEmpty(t, line["time"])
	require.NotEmpty(t, line["request"])
	require.Equal(t, map[string]any{"name": "s", "account": "root"}, line["change"])

	refusal = command.Errorf(command.CodeAccessDenied, "no")
	send("/scope")
	require.Equal(t, "AccessDenied", lines()[0]["outcome"])
	refusal = nil

	send("/identity")
	require.NotContains(t, log.String(), "geheim")
	require.NotContains(t, lines()[0], "change")

	send("/files")
	require.Empty(t, lines())
}

func TestRequestID(t *testing.T) {
	ts := newRouteServer(t, nil)
	ts.route(Get("/id", func(req *Request) { req.WriteText(http.StatusOK, req.ID()) }))
	own := ts.Do("GET", "/id", "").Body.String()
	require.Regexp(t, "^[0-9a-f]{8}-1$", own)
	for sent, want := range map[string]string{"abc": "abc", "a b": "", "\x7f": ""} {
		got := ts.Do("GET", "/id", "", func(r *http.Request) { r.Header.Set("X-Request-Id", sent) }).Body.String()
		if want == "" {
			require.Regexp(t, "^[0-9a-f]{8}-", got, sent)
			continue
		}
		require.Equal(t, want, got)
	}
}

func TestAuditLogEscapesWhatATerminalWouldObey(t *testing.T) {
	const text = "a\u202eb\u009bc\x7fd\x1be"

	var log bytes.Buffer
	record := slog.NewRecord(time.Now(), slog.LevelInfo, "action", 0)
	record.Add("path", text, "change", map[string]string{"name": text})
	require.NoError(t, newAuditLog(&log).Handle(t.Context(), record))
	require.Regexp(t, `^[ -~]+\n$`, log.String())

	var line struct {
		Path   string
		Change struct{ Name string }
	}
	require.NoError(t, json.Unmarshal(log.Bytes(), &line))
	require.Equal(t, []string{text, text}, []string{line.Path, line.Change.Name})
}
