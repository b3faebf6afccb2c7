package notify_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/mail"
	"net/textproto"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/tools/notify"
)

// letter is a mail that has arrived.
type letter struct {
	to, subject, body string
}

// mailServer is an SMTP server. answers has its answers by the beginning of a command, where they are not the usual.
type mailServer struct {
	t       *testing.T
	address string
	tls     *tls.Config

	mu      sync.Mutex
	answers map[string]string
	letters []letter
}

func newMailServer(t *testing.T) *mailServer {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	s := &mailServer{t: t, address: listener.Addr().String(), answers: map[string]string{}}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go s.serve(conn)
		}
	}()
	return s
}

func (s *mailServer) answer(line, usual string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for prefix, answer := range s.answers {
		if strings.HasPrefix(line, prefix) {
			return answer
		}
	}
	return usual
}

// answerWith sets the answer to commands that begin so, "" for the usual one.
func (s *mailServer) answerWith(command, answer string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.answers[command] = answer; answer == "" {
		delete(s.answers, command)
	}
}

func (s *mailServer) serve(conn net.Conn) {
	defer func() { conn.Close() }()
	c := textproto.NewConn(conn)
	say := func(text string) { _ = c.PrintfLine("%s", text) }
	say(s.answer("", "220 ready"))
	for to := ""; ; {
		line, err := c.ReadLine()
		if err != nil {
			return
		}
		answer := s.answer(line, "250 2.0.0 fine")
		switch word, _, _ := strings.Cut(line, " "); {
		case word == "EHLO" && s.tls != nil:
			if _, encrypted := conn.(*tls.Conn); encrypted {
				answer = "250-me\r\n250-AUTH PLAIN\r\n250 ENHANCEDSTATUSCODES"
			} else {
				answer = "250-me\r\n250 STARTTLS"
			}
		case word == "EHLO":
			answer = "250-me\r\n250-AUTH PLAIN\r\n250 ENHANCEDSTATUSCODES"
		case word == "STARTTLS":
			say("220 go")
			conn = tls.Server(conn, s.tls)
			c = textproto.NewConn(conn)
			continue
		case word == "AUTH":
			answer = s.answer(line, "235 2.7.0 welcome")
		case word == "RCPT":
			to = strings.Trim(line[len("RCPT TO:"):], "<>")
		case word == "DATA" && answer[0] == '2':
			say("354 go")
			m, err := mail.ReadMessage(c.DotReader())
			if !assert.NoError(s.t, err) {
				return
			}
			s.take(to, m)
		case word == "QUIT":
			say("221 bye")
			return
		}
		say(answer)
	}
}

func (s *mailServer) take(to string, m *mail.Message) {
	subject, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	assert.NoError(s.t, err)
	assert.Equal(s.t, "quoted-printable", m.Header.Get("Content-Transfer-Encoding"))
	body, err := io.ReadAll(quotedprintable.NewReader(m.Body))
	assert.NoError(s.t, err)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.letters = append(s.letters, letter{to, subject, strings.ReplaceAll(string(body), "\r\n", "\n")})
}

func (s *mailServer) all() []letter {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]letter{}, s.letters...)
}

// wait returns the mails once there are n.
func (s *mailServer) wait(n int) []letter {
	s.t.Helper()
	require.Eventually(s.t, func() bool { return len(s.all()) >= n }, patience, 10*time.Millisecond)
	all := s.all()
	require.Len(s.t, all, n)
	return all
}

func (s *mailServer) target(scheme string, change ...func(*notify.Address)) notify.Target {
	s.t.Helper()
	a := address(s.t, scheme+"://"+s.address)
	for _, change := range change {
		change(&a)
	}
	target, err := notify.NewMailer(a, "dapple@example.org")
	require.NoError(s.t, err)
	return target
}

// Accounts are told about their rules by mail, and approvers are asked.
func TestMailsOfRules(t *testing.T) {
	t.Parallel()
	s, server, ctx := newSite(t), newMailServer(t), t.Context()
	s.addRSEs("ONE", "TWO")
	require.NoError(t, s.AddAccount(ctx, "joe", "USER", "joe@example.org"))
	require.NoError(t, s.AddAccount(ctx, "ann", "USER", "ann@example.org"))
	require.NoError(t, s.AddAccount(ctx, "mute", "USER", ""))
	require.NoError(t, s.SetAccountLimit(ctx, "joe", "ONE", -1))
	require.NoError(t, s.SetRSEAttribute(ctx, "ONE", "rule_approvers", "ann, mute"))
	require.NoError(t, s.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: "f", Bytes: 9}, {Scope: "s", Name: "g", Bytes: 9}}))
	s.addDatasets("set")
	require.NoError(t, s.Attach(ctx, did("set"), []client.DIDName{did("f"), did("g")}))
	s.start(server.target("smtp"))

	done := s.addRule("set", client.NewRule{RSEExpression: "ONE", Account: "joe", Notify: "Y"})
	s.addRule("f", client.NewRule{RSEExpression: "ONE", Account: "joe"})
	got := server.wait(1)[0]
	require.Equal(t, [2]string{"joe@example.org", "[RUCIO] Replication rule " + done + " is done"}, [2]string{got.to, got.subject})
	require.Contains(t, got.body, "DID:          s:set (dataset)")

	asked := s.addRule("g", client.NewRule{RSEExpression: "ONE", Account: "joe", Notify: "C", AskApproval: true, Comment: "Grüße"})
	mails := server.wait(3)[1:]
	require.Equal(t, [2]string{"ann@example.org", "joe@example.org"}, [2]string{mails[0].to, mails[1].to})
	require.Equal(t, "[RUCIO] Replication rule "+asked+" waits for approval", mails[0].subject)
	require.Contains(t, mails[0].body, "dapple rule approve "+asked)
	require.Contains(t, mails[0].body, "Grüße")
	require.NoError(t, s.JudgeRule(ctx, asked, true, ""))
	mails = server.wait(5)[3:]
	require.Equal(t, [2]string{"joe@example.org", "ann@example.org"}, [2]string{mails[0].to, mails[1].to})
	require.Equal(t, "[RUCIO] Replication rule "+asked+" was approved", mails[0].subject)

	denied := s.addRule("set", client.NewRule{RSEExpression: `ONE\TWO`, Account: "joe", AskApproval: true})
	require.Equal(t, "ann@example.org", server.wait(6)[5].to)
	require.NoError(t, s.JudgeRule(ctx, denied, false, "no room"))
	mails = server.wait(8)[6:]
	require.Equal(t, "[RUCIO] Replication rule "+denied+" was denied", mails[0].subject)
	require.Contains(t, mails[0].body, "root has denied this replication rule")

	s.loseAtOnce()
	require.NoError(t, s.UpdateStates(ctx, "ONE", []client.NewState{{Scope: "s", Name: "f", State: "D"}, {Scope: "s", Name: "g", State: "D"}}))
	require.Eventually(t, func() bool {
		lost := ""
		for _, m := range server.all()[8:] {
			lost += m.to + " " + m.subject + "\n" + m.body
		}
		return strings.Contains(lost, "joe@example.org [RUCIO]") && strings.Contains(lost, "s:f\n") && strings.Contains(lost, "s:g\n")
	}, patience, 10*time.Millisecond)
}

// The only copy of a file is damaged: those who have a rule on it may have another one.
func TestMailOfDamage(t *testing.T) {
	t.Parallel()
	s, server, ctx := newSite(t), newMailServer(t), t.Context()
	s.addRSEs("ONE")
	require.NoError(t, s.AddAccount(ctx, "joe", "USER", "joe@example.org"))
	require.NoError(t, s.SetAccountLimit(ctx, "joe", "ONE", -1))
	require.NoError(t, s.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: "f", Bytes: 9}}))
	s.addRule("f", client.NewRule{RSEExpression: "ONE", Account: "joe", Notify: "C"})
	s.start(server.target("smtp"))
	state, err := s.DeclareDamaged(ctx, client.DamagedReplica{RSE: "ONE", Scope: "s", Name: "f", Reason: "8 bytes"})
	require.NoError(t, err)
	require.Equal(t, "SUSPICIOUS", state)
	got := server.wait(1)[0]
	require.Equal(t, [2]string{"joe@example.org", "[RUCIO] 1 files are damaged"}, [2]string{got.to, got.subject})
	require.Contains(t, got.body, "s:f at ONE")
}

// An address that does not exist drops its own mail; a server in trouble gets all mails later.
func TestMailsThatAreRefused(t *testing.T) {
	t.Parallel()
	server := newMailServer(t)
	message := func(to string) notify.Message {
		return notify.Message{Type: "email", Payload: notify.Mail{To: []string{to}, Subject: "subject", Body: "text\n"}}
	}
	all := []notify.Message{message("a@example.org"), message("gone@example.org"), message("b@example.org")}
	for _, c := range []struct {
		command, answer string
		taken           int
		refused, final  bool
	}{
		{"RCPT TO:<gone", "550 5.1.1 no such user", 1, true, true},
		{"RCPT TO:<gone", "550 no such user", 1, true, false},
		{"RCPT TO:<gone", "550 5.7.1 no relaying", 1, true, false},
		{"RCPT TO:<gone", "450 4.1.2 domain not found", 1, true, false},
		{"RCPT TO:<gone", "421 4.3.2 shutting down", 1, false, false},
		{"MAIL", "550 5.7.1 not you", 0, false, false},
		{"DATA", "554 5.6.0 spam", 0, true, false},
		{"nothing", "", 3, false, false},
	} {
		server.answerWith(c.command, c.answer)
		taken, err := server.target("smtp").Send(t.Context(), all)
		require.Equal(t, c.taken, taken, "%s: %v", c.answer, err)
		var refusal *notify.Refusal
		require.Equal(t, c.refused, errors.As(err, &refusal), "%s: %v", c.answer, err)
		if c.refused {
			require.Equal(t, c.final, refusal.Final, c.answer)
		}
		server.answerWith(c.command, "")
	}
	_, err := server.target("smtp").Send(t.Context(), []notify.Message{message("no address")})
	var refusal *notify.Refusal
	require.ErrorAs(t, err, &refusal)
}

// An address that the server can't take now holds up no other. It gets its mails later, also from the next run, or
// never if that takes more than a day.
func TestMailThatIsPutOff(t *testing.T) {
	t.Parallel()
	server, state := newMailServer(t), filepath.Join(t.TempDir(), "state")
	server.answerWith("RCPT TO:<joe@typo", "450 4.1.2 domain not found")
	created, log, rules := time.Now().UTC(), testlog.Buffer{}, []string{"joe"}
	c := feed(t, func(w http.ResponseWriter, r *http.Request) {
		id := path.Base(r.URL.Path)
		account := strings.TrimRight(id, "0123456789")
		switch {
		case strings.HasPrefix(r.URL.Path, "/rules/"):
			fmt.Fprintf(w, `{"id":%q,"scope":"s","name":"f","did_type":"FILE","account":%q,"state":"OK","notification":"YES"}`, id, account)
		case strings.HasPrefix(r.URL.Path, "/accounts/"):
			fmt.Fprintf(w, `{"account":%q,"email":%q}`, id, map[string]string{"joe": "joe@typo", "ann": "ann@example.org"}[id])
		default:
			if r.URL.Query().Get("since") == "0" {
				for i, id := range rules {
					fmt.Fprintf(w, `{"revision":%d,"index":1,"kind":"rule.added","key":%q,"new":"OK"}`, i+1, id)
				}
			}
			fmt.Fprintf(w, `{"revision":100,"index":2,"kind":"heartbeat","time":%q}`, created.Format(time.RFC3339Nano))
		}
	})
	run := func(since *uint64) (to []string) {
		n, err := notify.New(notify.Config{
			Client: c, Targets: []notify.Target{server.target("smtp")}, State: state, Since: since, Once: true, Logger: slog.New(slog.NewTextHandler(&log, nil)),
		})
		require.NoError(t, err)
		require.NoError(t, n.Run(t.Context()))
		for _, m := range server.all() {
			to = append(to, m.to)
		}
		return to
	}
	require.Empty(t, run(new(uint64)), "and this is no failure of the server")
	rules = []string{"ann"}
	for i := range 50 {
		rules = append(rules, fmt.Sprint("joe", i))
	}
	rules = append(rules, "ann0", "joe50")
	require.Equal(t, []string{"ann@example.org", "ann@example.org"}, run(new(uint64)))
	require.Len(t, run(nil), 2, "nothing comes twice")
	server.answerWith("RCPT TO:<joe@typo", "")
	require.Len(t, run(nil), 2+52)
	require.Contains(t, server.all()[2].subject, "rule joe is done")
	require.Len(t, run(nil), 2+52)

	server.answerWith("RCPT TO:<joe@typo", "450 4.1.2 domain not found")
	created = created.Add(-25 * time.Hour)
	dropped := func() int { return strings.Count(log.String(), "which is dropped") }
	require.Zero(t, dropped())
	run(new(uint64))
	run(nil)
	require.Equal(t, 51, dropped())
}

func TestMailLogin(t *testing.T) {
	t.Parallel()
	server := newMailServer(t)
	files := testcert.Loopback(t)
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	require.NoError(t, err)
	one := []notify.Message{{Type: "email", Payload: notify.Mail{To: []string{"a@example.org"}}}}
	login := func(a *notify.Address) {
		a.User, a.Password, a.TLS = "joe", "secret", &tls.Config{RootCAs: files.Pool(t), MinVersion: tls.VersionTLS12}
	}
	_, err = server.target("smtp", login).Send(t.Context(), one)
	require.NoError(t, err)
	server.answerWith("AUTH", "535 5.7.8 wrong password")
	_, err = server.target("smtp", login).Send(t.Context(), one)
	require.ErrorContains(t, err, "wrong password")
	_, err = server.target("smtp+starttls", login).Send(t.Context(), one)
	require.ErrorContains(t, err, "STARTTLS", "it must not go on without")
	server.answerWith("AUTH", "")
	server.tls = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	_, err = server.target("smtp+starttls", login).Send(t.Context(), one)
	require.NoError(t, err)
	require.Len(t, server.all(), 2)
	_, err = server.target("smtps", login).Send(t.Context(), one)
	require.Error(t, err, "the server does not begin with TLS")
}
