package operate

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/cli"
)

// healthCmd asks a node whether it is ready. A container image without a shell checks its health
// with it.
type healthCmd struct {
	cli.Result `embed:""`
	URL        string        `name:"url" default:"http://127.0.0.1:${http_port}" help:"The node's base URL."`
	Alive      bool          `help:"Check only whether the process responds, not whether the node is ready."`
	CA         string        `name:"ca" help:"CA certificates that must have signed the node's certificate (PEM); by default those of the system." placeholder:"FILE"`
	Timeout    time.Duration `default:"2s" help:"How long to wait for the response."`
}

// Run exits with ExitUnhealthy if the node responds but is not ready.
func (h *healthCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = h.Text(s)
	ctx, cancel := context.WithTimeout(ctx, h.Timeout)
	defer cancel()
	path := "/readyz"
	if h.Alive {
		path = "/healthz"
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(h.URL, "/")+path, nil)
	if err != nil {
		return err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if transport.TLSClientConfig, err = cli.TLSConfig("", h.CA, "", ""); err != nil {
		return err
	}
	// Ignore the proxy environment variables: a node with a private CA is rarely reached through a proxy.
	if h.CA != "" {
		transport.Proxy = nil
	}
	response, err := (&http.Client{Transport: transport}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	reason, err := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return cli.WithCode(cli.ExitUnhealthy, fmt.Errorf("not ready: %s", strings.TrimSpace(string(reason))))
	}
	_, err = fmt.Fprintln(s.Out, strings.TrimSpace(string(reason)))
	return h.Print(err, map[string]any{"status": strings.TrimSpace(string(reason))})
}
