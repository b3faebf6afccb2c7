package notify

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
)

// maxFrame is the maximum size of a frame from the broker in bytes. Receipts and errors are short.
const maxFrame = 64 << 10

// stompConn implements the part of STOMP that a sender needs.
type stompConn struct {
	net.Conn
	r *bufio.Reader
	w *bufio.Writer
}

func newStompConn(c net.Conn) *stompConn {
	return &stompConn{Conn: c, r: bufio.NewReader(c), w: bufio.NewWriter(c)}
}

// headerText escapes the value of a header. The headers of CONNECT are not escaped.
var headerText = strings.NewReplacer(`\`, `\\`, "\r", `\r`, "\n", `\n`, ":", `\c`)

// writeFrame writes a frame into the buffer, whose Flush returns any error. headers alternates keys and values.
func (c *stompConn) writeFrame(command string, headers []string, body []byte) {
	text := []byte(command + "\n")
	for i := 0; i < len(headers); i += 2 {
		value := headers[i+1]
		if command != "CONNECT" {
			value = headerText.Replace(value)
		}
		text = append(text, headers[i]+":"+value+"\n"...)
	}
	text = append(append(append(text, '\n'), body...), 0)
	_, _ = c.w.Write(text)
}

// frame is a STOMP frame received from a broker.
type frame struct {
	command string
	headers map[string]string
	body    string
}

// parseReceipt returns the index of the sent message that the frame acknowledges, from its receipt-id header. It
// returns false unless that is a number in [0, limit).
func (f *frame) parseReceipt(limit int) (int, bool) {
	i, err := strconv.Atoi(f.headers["receipt-id"])
	return i, err == nil && i >= 0 && i < limit
}

// errorMessage returns the message of an ERROR frame, without the stack trace that may follow.
func (f *frame) errorMessage() string {
	first, _, _ := strings.Cut(f.body, "\n")
	return fmt.Sprintf("%.300s", cmp.Or(strings.TrimSpace(f.headers["message"]+" "+first), f.command))
}

// readFrame reads the next frame.
func (c *stompConn) readFrame() (f frame, err error) {
	left := maxFrame
	line := ""
	for line == "" { // line breaks between frames keep a connection alive
		if line, err = c.readLine(&left); err != nil {
			return f, err
		}
	}
	f.command, f.headers = line, map[string]string{}
	if f.command != "CONNECTED" && f.command != "RECEIPT" && f.command != "ERROR" && f.command != "MESSAGE" {
		return f, fmt.Errorf("this is not a STOMP broker: it answered %.80q", f.command)
	}
	for {
		if line, err = c.readLine(&left); err != nil {
			return f, err
		}
		if line == "" {
			break
		}
		key, value, _ := strings.Cut(line, ":")
		// If a header is repeated, STOMP uses its first value.
		if _, repeated := f.headers[key]; !repeated {
			f.headers[key] = value
		}
	}
	f.body, err = c.readBody(f.headers["content-length"], left)
	return f, err
}

var errFrame = errors.New("the broker sent a frame that is too long or damaged")

func (c *stompConn) readLine(left *int) (string, error) {
	text, err := c.readUntil('\n', left)
	return strings.TrimSuffix(text, "\r"), err
}

// readUntil reads up to a delimiter, which is not returned.
func (c *stompConn) readUntil(end byte, left *int) (string, error) {
	var text []byte
	for ; *left > 0; *left-- {
		b, err := c.r.ReadByte()
		if err != nil {
			return "", fmt.Errorf("the broker ended the connection: %w", err)
		}
		if b == end {
			return string(text), nil
		}
		text = append(text, b)
	}
	return "", errFrame
}

func (c *stompConn) readBody(length string, left int) (string, error) {
	if length == "" {
		return c.readUntil(0, &left)
	}
	n, err := strconv.Atoi(length)
	if err != nil || n < 0 || n > left {
		return "", errFrame
	}
	body := make([]byte, n+1)
	if _, err := io.ReadFull(c.r, body); err != nil {
		return "", fmt.Errorf("the broker ended the connection: %w", err)
	}
	if body[n] != 0 {
		return "", errFrame
	}
	return string(body[:n]), nil
}
