package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"
)

// Broker sends messages to a destination of a STOMP broker, such as ActiveMQ or RabbitMQ.
type Broker struct {
	address           Address
	destination, host string

	conn *stompConn // nil if there is none
}

// NewBroker returns the target at a stomp or stomps URL. destination is the broker's name for a topic or queue,
// such as /topic/rucio. The default virtualHost is "/".
func NewBroker(a Address, destination, virtualHost string) (*Broker, error) {
	if err := a.checkURL("stomp", "stomps"); err != nil {
		return nil, err
	}
	if destination == "" {
		return nil, fmt.Errorf("%w: the broker at %s needs a destination, such as /topic/rucio", ErrConfig, a.URL.Host)
	}
	a.Timeout = cmp.Or(a.Timeout, sendTimeout)
	return &Broker{address: a, destination: destination, host: cmp.Or(virtualHost, "/")}, nil
}

// Name returns "stomp".
func (b *Broker) Name() string { return "stomp" }

// Close ends the connection.
func (b *Broker) Close() {
	if b.conn != nil {
		_ = b.conn.Close()
		b.conn = nil
	}
}

// Send returns when the broker has confirmed each message.
func (b *Broker) Send(ctx context.Context, messages []Message) (taken int, err error) {
	ctx, cancel := context.WithTimeout(ctx, b.address.Timeout)
	defer cancel()
	reused := b.conn != nil
	taken, err = b.sendBatch(ctx, messages)
	var refusal *Refusal
	if reused && taken == 0 && err != nil && !errors.As(err, &refusal) && ctx.Err() == nil {
		// The broker has probably closed the reused connection while it was idle. Retry once on a new connection.
		return b.sendBatch(ctx, messages)
	}
	return taken, err
}

func (b *Broker) sendBatch(ctx context.Context, messages []Message) (taken int, err error) {
	defer func() {
		if err != nil {
			b.Close()
		}
	}()
	if b.conn == nil {
		if b.conn, err = b.openConnection(ctx); err != nil {
			return 0, err
		}
	}
	defer b.conn.bindContext(ctx)()
	written := make(chan error, 1)
	go func(c *stompConn) { written <- b.writeMessages(c, messages) }(b.conn)
	taken, err = b.awaitReceipts(messages)
	if err != nil {
		// Close the connection, or the goroutine that writes the messages might block on a broker that has stopped
		// reading.
		b.Close()
	}
	if failed := <-written; err != nil && failed != nil {
		return taken, fmt.Errorf("%w (%w)", err, failed)
	}
	return taken, err
}

// writeMessages sends all messages without waiting for confirmations.
func (b *Broker) writeMessages(c *stompConn, messages []Message) error {
	for i := range messages {
		body, err := json.Marshal(&messages[i])
		if err != nil {
			return err
		}
		c.writeFrame("SEND", []string{
			"destination", b.destination, "receipt", strconv.Itoa(i), "persistent", "true", "event_type", messages[i].Type,
			"content-type", "application/json", "content-length", strconv.Itoa(len(body)),
		}, body)
	}
	return c.w.Flush()
}

// awaitReceipts waits until the broker has confirmed all messages, and returns the number confirmed without a
// gap. An ERROR frame need not name its message, so it counts as a refusal of the first unconfirmed one.
func (b *Broker) awaitReceipts(messages []Message) (taken int, err error) {
	confirmed := make([]bool, len(messages))
	for taken < len(messages) {
		f, err := b.conn.readFrame()
		if err != nil {
			return taken, err
		}
		if f.command == "ERROR" {
			return taken, &Refusal{Reason: f.errorMessage()}
		}
		if i, numbered := f.parseReceipt(len(messages)); numbered {
			confirmed[i] = true
		}
		for taken < len(messages) && confirmed[taken] {
			taken++
		}
	}
	return taken, nil
}

func (b *Broker) openConnection(ctx context.Context) (*stompConn, error) {
	var (
		conn   net.Conn
		err    error
		dialer net.Dialer
	)
	if b.address.URL.Scheme == "stomps" {
		conn, err = (&tls.Dialer{NetDialer: &dialer, Config: b.address.tlsConfig()}).DialContext(ctx, "tcp", b.address.hostPort("61614"))
	} else {
		conn, err = dialer.DialContext(ctx, "tcp", b.address.hostPort("61613"))
	}
	if err != nil {
		return nil, err
	}
	c := newStompConn(conn)
	defer c.bindContext(ctx)()
	headers := []string{"accept-version", "1.0,1.1,1.2", "host", b.host, "heart-beat", "0,0"}
	if b.address.User != "" {
		headers = append(headers, "login", b.address.User, "passcode", b.address.Password)
	}
	c.writeFrame("CONNECT", headers, nil)
	err = c.w.Flush()
	var f frame
	if err == nil {
		f, err = c.readFrame()
	}
	if err == nil && f.command != "CONNECTED" {
		err = fmt.Errorf("the broker refused the login: %s", f.errorMessage())
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return c, nil
}

// bindContext makes reads and writes fail when the context ends, until release is called.
func (c *stompConn) bindContext(ctx context.Context) (release func()) {
	_ = c.SetDeadline(time.Time{})
	stop := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })
	return func() { stop() }
}
