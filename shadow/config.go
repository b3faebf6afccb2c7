package shadow

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"strings"
	"time"
)

const (
	// queueLength is the maximum number of requests that may wait to be played. More ride out longer outages of Dapple.
	queueLength = 10_000
	// maxBody is the largest body that is compared. Larger ones pass, and are counted.
	maxBody = 16 << 20
	// maxHeld bounds the bodies that wait to be played, together.
	maxHeld = 256 << 20
	// parallelReads is the maximum number of reads played concurrently between two writes.
	parallelReads = 16
	// playTime is the timeout of a request at Dapple, over all attempts.
	playTime = 30 * time.Second
)

// Config says what is compared. Upstream, Targets and Logger are required.
type Config struct {
	// Upstream is the base URL of Rucio.
	Upstream string
	// Targets are the base URLs of Dapple's nodes.
	Targets []string
	// User and Password log in to Dapple for requests whose token is not from a login that passed the proxy.
	// Without a user, such requests are not played.
	User, Password string
	// ReadsOnly leaves out requests that change something.
	ReadsOnly bool
	// RecheckAfter is the delay before both servers are queried again after two reads have differed. The
	// difference counts if it is still there. Zero counts it at once.
	RecheckAfter time.Duration
	// Differences gets a line of JSON with both answers for each new difference, nil for none.
	Differences io.Writer
	Logger      *slog.Logger
}

// servers checks the configuration and returns Rucio's URL and those of Dapple's nodes.
func (c *Config) servers() (upstream *url.URL, targets []string, err error) {
	if upstream, err = parseURL(c.Upstream); err != nil {
		return nil, nil, fmt.Errorf("upstream: %w", err)
	}
	for _, text := range c.Targets {
		target, err := parseURL(text)
		if err != nil {
			return nil, nil, fmt.Errorf("target: %w", err)
		}
		targets = append(targets, target.String())
	}
	if len(targets) == 0 {
		return nil, nil, errors.New("no target: name at least one node of Dapple")
	}
	return upstream, targets, nil
}

func parseURL(text string) (*url.URL, error) {
	parsed, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil {
		return nil, err
	}
	if parsed.Scheme != "http" && parsed.Scheme != "https" || parsed.Host == "" {
		return nil, fmt.Errorf("%q is no URL such as https://rucio.example.org", text)
	}
	return parsed, nil
}
