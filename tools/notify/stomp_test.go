package notify_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/tools/notify"
)

// broker is a STOMP broker with one topic. It speaks the protocol as ActiveMQ does: an error ends the connection.
type broker struct {
	inbox
	address string
	tls     *tls.Config

	mu       sync.Mutex
	listener net.Listener
	conns    map[net.Conn]bool
	// refuse says why a message is not taken, or "". garbled is sent in place of any answer.
	refuse  func(body string) string
	vague   bool // errors do not say which message they are about
	garbled string
}

func newBroker(t *testing.T) *broker {
	b := &broker{inbox: inbox{t: t}, address: "127.0.0.1:0", conns: map[net.Conn]bool{}}
	b.start()
	t.Cleanup(b.stop)
	return b
}

func (b *broker) start() {
	listener, err := net.Listen("tcp", b.address)
	require.NoError(b.t, err)
	b.address = listener.Addr().String()
	b.listener = listener
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			if b.tls != nil {
				conn = tls.Server(conn, b.tls)
			}
			b.mu.Lock()
			b.conns[conn] = true
			b.mu.Unlock()
			go b.serve(conn)
		}
	}()
}

// stop ends the broker and cuts off all clients.
func (b *broker) stop() {
	b.listener.Close()
	b.mu.Lock()
	defer b.mu.Unlock()
	for conn := range b.conns {
		conn.Close()
		delete(b.conns, conn)
	}
}

func (b *broker) serve(conn net.Conn) {
	defer conn.Close()
	r := bufio.NewReader(conn)
	for {
		command, headers, body, err := readFrame(r)
		if err != nil {
			return
		}
		b.mu.Lock()
		refuse, garbled := b.refuse, b.garbled
		b.mu.Unlock()
		switch {
		case garbled != "":
			io.WriteString(conn, garbled)
			return
		case command == "CONNECT" && headers["login"] == "joe" && headers["passcode"] != "se:cret":
			io.WriteString(conn, "ERROR\nmessage:wrong password\n\n\x00")
			return
		case command == "CONNECT":
			io.WriteString(conn, "CONNECTED\nversion:1.2\n\n\x00\n\n")
			continue
		case headers["destination"] != "/topic/a\\cb" || headers["content-type"] != "application/json" || !strings.Contains(body, headers["event_type"]):
			b.t.Errorf("wrong headers: %v of %s", headers, body)
		}
		if refuse != nil {
			if reason := refuse(body); reason != "" {
				about := "receipt-id:" + headers["receipt"] + "\n"
				if b.vague {
					about = ""
				}
				fmt.Fprintf(conn, "ERROR\n%smessage:no\ncontent-length:%d\n\n%s\x00", about, len(reason), reason)
				return
			}
		}
		b.put([]byte(body))
		fmt.Fprintf(conn, "RECEIPT\r\nreceipt-id:%s\r\n\r\n\x00", headers["receipt"])
	}
}

func readFrame(r *bufio.Reader) (command string, headers map[string]string, body string, err error) {
	headers = map[string]string{}
	for {
		line, err := r.ReadString('\n')
		if err != nil {
			return "", nil, "", err
		}
		line = strings.TrimSuffix(line, "\n")
		switch {
		case line == "" && command == "":
		case line == "":
			n, _ := strconv.Atoi(headers["content-length"])
			content := make([]byte, n+1)
			_, err := io.ReadFull(r, content)
			return command, headers, string(content[:n]), err
		case command == "":
			command = line
		default:
			key, value, _ := strings.Cut(line, ":")
			headers[key] = value
		}
	}
}

func (b *broker) set(change func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change()
}

func (b *broker) target(change ...func(*notify.Address)) notify.Target {
	b.t.Helper()
	a := address(b.t, "stomp://"+b.address)
	for _, change := range change {
		change(&a)
	}
	target, err := notify.NewBroker(a, "/topic/a:b", "")
	require.NoError(b.t, err)
	return target
}

// A broker that dies and comes back gets everything that happened meanwhile, in order.
func TestBrokerComesBack(t *testing.T) {
	t.Parallel()
	s, b := newSite(t), newBroker(t)
	n, _ := s.start(b.target())
	s.addDatasets("a")
	b.wait("create_dts")
	b.stop()
	s.addDatasets("b", "c")
	require.Eventually(t, func() bool { return n.Progress()[0].Failures > 0 }, patience, 10*time.Millisecond)
	require.NotZero(t, n.Progress()[0].Waiting)
	s.addDatasets("d")
	b.start()
	require.Eventually(t, func() bool { return len(b.names()) >= 4 }, patience, 10*time.Millisecond)
	require.Equal(t, []string{"a", "b", "c", "d"}, b.names())
	require.Eventually(t, func() bool { return n.Progress()[0].Waiting == 0 }, patience, 10*time.Millisecond)
	require.Contains(t, s.log.String(), "the target takes no messages; trying again")
}

// A message that the broker refuses is dropped once others are taken, and the log has it.
func TestBrokerRefusesAMessage(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.addDatasets("a", "bad", "b")
	for _, vague := range []bool{false, true} {
		b := newBroker(t)
		b.vague = vague
		b.refuse = func(body string) string {
			if strings.Contains(body, "bad") {
				return "too long\n\tat Broker.java:1"
			}
			return ""
		}
		require.NoError(t, s.catchUp(b.target(), everything))
		require.Equal(t, []string{"a", "b"}, b.names())
	}
	require.Equal(t, 2, strings.Count(s.log.String(), `msg="the target has refused a message, which is dropped"`))
	require.Regexp(t, `error="refused: no too long" message=.*name\\":\\"bad`, s.log.String())
}

// One that refuses everything gets it all later.
func TestBrokerRefusesEverything(t *testing.T) {
	t.Parallel()
	s, b := newSite(t), newBroker(t)
	b.refuse = func(string) string { return "not allowed" }
	s.addDatasets("a", "b")
	require.ErrorContains(t, s.catchUp(b.target(), everything), "2 messages wait for the next run: refused: no not allowed")
	b.refuse = nil
	require.NoError(t, s.catchUp(b.target()))
	require.Equal(t, []string{"a", "b"}, b.names())
}

func TestBrokerLogin(t *testing.T) {
	t.Parallel()
	b := newBroker(t)
	files := testcert.Loopback(t)
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	require.NoError(t, err)
	one := []notify.Message{{Type: "open", Payload: map[string]any{}}}
	login := func(password string) func(*notify.Address) {
		return func(a *notify.Address) { a.User, a.Password = "joe", password }
	}
	encrypted := func(a *notify.Address) {
		a.URL.Scheme, a.TLS = "stomps", &tls.Config{RootCAs: files.Pool(t), MinVersion: tls.VersionTLS12}
	}
	n, err := b.target(login("se:cret")).Send(t.Context(), one)
	require.NoError(t, err)
	require.Equal(t, 1, n)
	_, err = b.target(login("wrong")).Send(t.Context(), one)
	require.ErrorContains(t, err, "the broker refused the login: wrong password")

	b.stop()
	b.tls = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	b.start()
	_, err = b.target(encrypted, login("se:cret")).Send(t.Context(), one)
	require.NoError(t, err)
	_, err = b.target(encrypted, func(a *notify.Address) { a.TLS = nil }).Send(t.Context(), one)
	require.ErrorContains(t, err, "certificate")
	require.Len(t, b.all(), 2)
}

// A server that is not a broker, or that stays silent, does not count as having accepted messages.
func TestBrokerThatIsNone(t *testing.T) {
	t.Parallel()
	b := newBroker(t)
	one := []notify.Message{{Type: "open", Payload: map[string]any{}}}
	for garbled, want := range map[string]string{
		"HTTP/1.1 400 Bad Request\r\n\r\n":            "this is not a STOMP broker: it answered \"HTTP/1.1 400 Bad Request\"",
		"\n":                                          "the broker ended the connection",
		"CONNECTED\ncontent-length:5\n\nab":           "the broker ended the connection",
		"CONNECTED\ncontent-length:1\n\nab":           "too long or damaged",
		"CONNECTED\ncontent-length:-1\n\n\x00":        "too long or damaged",
		"CONNECTED\nx:" + strings.Repeat("x", 70_000): "too long or damaged",
	} {
		b.set(func() { b.garbled = garbled })
		n, err := b.target().Send(t.Context(), one)
		require.ErrorContains(t, err, want)
		require.Zero(t, n)
	}
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer silent.Close()
	b.address = silent.Addr().String()
	_, err = b.target(func(a *notify.Address) { a.Timeout = 50 * time.Millisecond }).Send(t.Context(), one)
	require.ErrorContains(t, err, "timeout")
	b.address = b.listener.Addr().String()
}
