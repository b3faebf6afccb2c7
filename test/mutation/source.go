package mutation

import (
	"bufio"
	"fmt"
	"net"
	"strings"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// Source sends the requests of a seed for tests that have a cluster of their own.
type Source struct {
	seed       uint64
	operations []*requests.Operation
}

// NewSource reads the description of the API.
func NewSource(seed uint64) (*Source, error) {
	operations, err := requests.ReadOperations()
	return &Source{seed: seed, operations: operations}, err
}

// Send sends request number n with a token, and closes the connection. It returns the status of the
// answer, or 0 if the connection broke. fault says how the answer breaks the contract of the API.
func (s *Source) Send(conn net.Conn, n int, token string) (status int, fault error) {
	w := &wire{address: conn.RemoteAddr().String(), conn: conn, reader: bufio.NewReader(conn)}
	defer w.close()
	m := newRequest(s.seed, n, s.operations)
	got, _ := w.exchange(m, token)
	if got == nil {
		return 0, nil
	}
	if err := m.check(got); err != nil {
		return got.status, fmt.Errorf("request %d, %s %.120q (%s): %w", n, m.operation.Method, m.target, strings.Join(m.what, ", "), err)
	}
	return got.status, nil
}
