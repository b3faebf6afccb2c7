//go:build !windows

package kills

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"sync/atomic"
	"time"
)

// clock is the time of a site. It runs like the real one, but the test can set it ahead.
type clock struct {
	ahead  atomic.Int64
	toNode http.Transport
}

func (c *clock) offset() time.Duration { return time.Duration(c.ahead.Load()) }

func (c *clock) now() time.Time { return time.Now().Add(c.offset()) }

var moverTime = regexp.MustCompile(`"mover_time":(\d+)`)

// RoundTrip sends a request to the node, with the mover's reading of the real clock set ahead too. A trash entry expires
// only if its time has passed by both clocks.
func (c *clock) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return c.toNode.RoundTrip(r)
	}
	body, err := io.ReadAll(r.Body)
	if err = errors.Join(err, r.Body.Close()); err != nil {
		return nil, err
	}

	if match := moverTime.FindSubmatch(body); match != nil {
		reading, err := strconv.ParseInt(string(match[1]), 10, 64)
		if err != nil {
			return nil, err
		}
		body = bytes.Replace(body, match[0], fmt.Appendf(nil, `"mover_time":%d`, reading+c.offset().Microseconds()), 1)
	}

	r = r.Clone(r.Context())
	r.Body, r.ContentLength, r.GetBody = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
	return c.toNode.RoundTrip(r)
}
