package notify_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/tools/notify"
)

// mailRuns returns a function that runs the notifier once. The feed has a satisfied rule of each recipient.
func mailRuns(t *testing.T, server *mailServer, log *testlog.Buffer, comment string, recipients ...string) func() error {
	c := feed(t, func(w http.ResponseWriter, r *http.Request) {
		switch id := path.Base(r.URL.Path); {
		case strings.HasPrefix(r.URL.Path, "/rules/"):
			fmt.Fprintf(w, `{"id":%q,"scope":"s","name":"f","did_type":"FILE","account":%[1]q,"state":"OK","notification":"YES","comments":"%s"}`, id, comment)
		case strings.HasPrefix(r.URL.Path, "/accounts/"):
			fmt.Fprintf(w, `{"account":%q,"email":%[1]q}`, id)
		default:
			if r.URL.Query().Get("since") == "0" {
				for i, id := range recipients {
					fmt.Fprintf(w, `{"revision":%d,"index":1,"kind":"rule.added","key":%q,"new":"OK"}`, i+1, id)
				}
			}
			fmt.Fprintf(w, `{"revision":100,"index":2,"kind":"heartbeat","time":%q}`, time.Now().Add(-48*time.Hour).Format(time.RFC3339Nano))
		}
	})
	state, since := filepath.Join(t.TempDir(), "state"), new(uint64)
	return func() error {
		n, err := notify.New(notify.Config{
			Client: c, Targets: []notify.Target{server.target("smtp")}, State: state, Since: since, Once: true, Logger: slog.New(slog.NewTextHandler(log, nil)),
		})
		require.NoError(t, err)
		since = nil
		return n.Run(t.Context())
	}
}

// The server accepts mail for its own domain, and refuses one other recipient.
func TestMailIsDroppedOnlyIfItsRecipientIsAtFault(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		to, reply string
		kept      bool
	}{
		{"x@far.example", "550 relay not permitted", true},
		{"x@far.example", "550 no", true},
		{"x@far.example", "554 5.7.1 <x@far.example>: access denied", true},
		{"x@far.example", "454 4.7.1 Relay access denied", true},
		{"x@far.example", "553 5.1.8 domain does not exist", true},
		{"x@far.example", "550 5.1.0 address rejected", true},
		{"x@near.example", "550 Sender verify failed: unrouteable address", true},
		{"x@near.example", "550 5.1.1 <dapple@example.org>: Sender address rejected", true},
		{"x@near.example", "550 no", false},
		{"x@far.example", "550 Unrouteable address", false},
		{"sender@far.example", "550 5.1.1 <sender@far.example>: User unknown in relay recipient table", false},
		{"x@far.example", "552 5.2.2 mailbox full", false},
	} {
		t.Run(c.reply, func(t *testing.T) {
			t.Parallel()
			server, log := newMailServer(t), &testlog.Buffer{}
			server.answerWith("RCPT TO:<"+c.to, c.reply)
			run := mailRuns(t, server, log, "", c.to, "a@near.example", "b@near.example")
			for range 2 {
				require.Equal(t, c.kept, run() != nil, log.String())
				require.Len(t, server.all(), 2, "other mail is not held up")
			}
			require.Equal(t, !c.kept, strings.Contains(log.String(), "which is dropped"))
			server.answerWith("RCPT TO:<"+c.to, "")
			require.NoError(t, run())
			require.Equal(t, c.kept, len(server.all()) == 3)
		})
	}
}

func TestServerThatRefusesEveryRecipientLosesNoMail(t *testing.T) {
	t.Parallel()
	server := newMailServer(t)
	server.answerWith("RCPT", "550 not here")
	run := mailRuns(t, server, &testlog.Buffer{}, "", "a@example.org", "b@example.org")
	require.ErrorContains(t, run(), "2 messages wait")
	server.answerWith("RCPT", "")
	require.NoError(t, run())
	require.Len(t, server.all(), 2)
}

func TestCommentStaysOnItsLine(t *testing.T) {
	t.Parallel()
	server := newMailServer(t)
	require.NoError(t, mailRuns(t, server, &testlog.Buffer{}, `a\nDID: s:small\u001b[2J\u2028b`, "a@example.org")())
	require.Contains(t, server.all()[0].body, "Comment:      a DID: s:small [2J b\n")
}
