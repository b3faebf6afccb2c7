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
	// queueLength is the maximum number of requests that may wait to be replayed. A longer queue rides out longer
	// outages of Dapple.
	queueLength = 10_000
	// maxBody is the size in bytes of the largest body that is compared. Larger bodies are only proxied and counted.
	maxBody = 16 << 20
	// maxHeld is the maximum total size in bytes of the HTTP bodies that the proxy buffers for requests that it has
	// yet to replay to Dapple.
	maxHeld = 256 << 20
	// parallelReads is the maximum number of read requests that the proxy replays to Dapple concurrently. Reads run
	// in parallel only if no write came between them.
	parallelReads = 16
	// replayTimeout is the timeout for replaying one request to Dapple, including all retries.
	replayTimeout = 30 * time.Second
)

// Config names the servers to compare. Upstream, Targets and Logger are required.
type Config struct {
	// Upstream is the base URL of Rucio.
	Upstream string
	// Targets are the base URLs of Dapple's nodes.
	Targets []string
	// User and Password are the Dapple login with which the proxy replays a client's request if it has not seen
	// that client log in to Rucio. Without a user, such requests are not replayed.
	User, Password string
	// ReadsOnly makes the proxy replay only read requests to Dapple, and no writes.
	ReadsOnly bool
	// RecheckAfter is the delay after which a read that differed is sent to both servers again. The difference
	// counts only if it is still there. With zero, it counts at once.
	RecheckAfter time.Duration
	// Differences, if set, gets a line of JSON with Rucio's and Dapple's responses to a request whenever they
	// differ in an unexpected way.
	Differences io.Writer
	Logger      *slog.Logger
}

// parseServerURLs validates and returns the URLs of Rucio and of Dapple's nodes.
func (c *Config) parseServerURLs() (upstream *url.URL, targets []string, err error) {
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
		return nil, fmt.Errorf("%q is not a URL such as https://rucio.example.org", text)
	}
	return parsed, nil
}
