package operate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// healthCmd asks nodes whether they are ready. A container image without a shell checks its health
// with it.
type healthCmd struct {
	cli.Result `embed:""`
	URL        urlList       `name:"url" repeatable:"" default:"http://127.0.0.1:${http_port}" help:"Base URLs of the nodes, separated by commas. With several, print a line for each, and exit with 4 unless all are ready."`
	Alive      bool          `help:"Check only whether the process responds, not whether the node is ready."`
	CA         string        `name:"ca" help:"CA certificates that must have signed the node's certificate (PEM); by default those of the system." placeholder:"FILE"`
	Timeout    time.Duration `default:"2s" help:"How long to wait for the responses."`
}

// urlList is URLs separated by commas. A trailing comma makes a list of one URL, which a []string could not show.
type urlList string

// UnmarshalText appends to the list, so that the flag can be repeated.
func (l *urlList) UnmarshalText(text []byte) error {
	if *l != "" {
		*l += ","
	}
	*l += urlList(text)
	return nil
}

// Run exits with ExitUnhealthy if a node responds but is not ready. In a list, so does a node that does not respond.
func (h *healthCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = h.Text(s)
	if h.URL == "" {
		return errors.New("--url or DAPPLE_URL is empty: name at least one node")
	}

	web, err := h.httpClient()
	if err != nil {
		return err
	}
	defer web.CloseIdleConnections()

	ctx, cancel := context.WithTimeout(ctx, h.Timeout)
	defer cancel()
	if strings.Contains(string(h.URL), ",") {
		return h.checkAll(ctx, s, web)
	}

	status, err := h.ask(ctx, web, string(h.URL))
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(s.Out, status)
	return h.Print(err, map[string]any{"status": status})
}

func (h *healthCmd) httpClient() (_ *http.Client, err error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if transport.TLSClientConfig, err = cli.TLSConfig("", h.CA, "", ""); err != nil {
		return nil, err
	}

	// Ignore the proxy environment variables: a node with a private CA is rarely reached through a proxy.
	if h.CA != "" {
		transport.Proxy = nil
	}
	return &http.Client{Transport: transport}, nil
}

// ask returns the response of a node that is ready, and otherwise an error.
func (h *healthCmd) ask(ctx context.Context, web *http.Client, node string) (string, error) {
	path := "/readyz"
	if h.Alive {
		path = "/healthz"
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(node, "/")+path, nil)
	if err != nil {
		return "", err
	}

	proxy := h.describeProxy(request)
	response, err := web.Do(request)
	if failure, ok := errors.AsType[*url.Error](err); ok && proxy != "" {
		failure.Err = fmt.Errorf("through %s: %w", proxy, failure.Err)
	}
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	isFromNode := response.Header.Get("X-Dapple-Node") != "" || response.Header.Get("ExceptionClass") != ""
	mayBeFromProxy := proxy != "" && request.URL.Scheme == "http" && !isFromNode
	if response.StatusCode != http.StatusOK && mayBeFromProxy {
		// The proxy's page is omitted, because it can quote the request with the proxy's password.
		return "", cli.WithCode(cli.ExitUnhealthy, fmt.Errorf("%s returned status %d for %s://%s: check the URL and the proxy, or add the host to NO_PROXY",
			proxy, response.StatusCode, request.URL.Scheme, request.URL.Host))
	}

	body, err := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	if err != nil {
		return "", err
	}

	status := strings.TrimSpace(string(body))
	if response.StatusCode != http.StatusOK {
		return "", cli.WithCode(cli.ExitUnhealthy, notReadyError{body: status})
	}
	return status, nil
}

// describeProxy names the proxy of a request without its user and password, or returns "" if there is none.
func (h *healthCmd) describeProxy(request *http.Request) string {
	proxy, _ := http.ProxyFromEnvironment(request) // the request itself reports this error
	switch {
	case proxy == nil, h.CA != "":
		return ""
	case strings.Contains(proxy.Path+proxy.RawQuery+proxy.Fragment, "@"): // a part of the password was parsed as the port
		return "a proxy whose URL is malformed"
	default:
		return "the proxy " + proxy.Scheme + "://" + proxy.Host
	}
}

// notReadyError is the response of a node that is not ready.
type notReadyError struct{ body string }

// Error returns the node's message without the JSON around it. A proxy's response may have any form.
func (e notReadyError) Error() string {
	var response struct {
		Message string `json:"ExceptionMessage"`
	}
	_ = json.Unmarshal([]byte(e.body), &response) // any other body leaves the message empty
	return "not ready: " + strings.TrimPrefix(cmp.Or(response.Message, e.body), "not ready: ")
}

// nodeHealth is the result for one node of a list.
type nodeHealth struct {
	URL    string `json:"url"`
	OK     bool   `json:"ok"`
	Status string `json:"status"`
}

// checkAll asks all nodes at once, and prints their results in the order of the list, also if some are not ready.
func (h *healthCmd) checkAll(ctx context.Context, s *cli.Streams, web *http.Client) error {
	nodes, err := parseNodeURLs(strings.Split(strings.TrimSuffix(string(h.URL), ","), ","))
	if err != nil {
		return err
	}

	results := make([]nodeHealth, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() { results[i] = h.checkOne(ctx, web, node) })
	}
	asking.Wait()

	var failed []string
	for _, result := range results {
		fmt.Fprintf(s.Out, "%s: %s\n", result.URL, result.Status)
		if !result.OK {
			failed = append(failed, result.URL)
		}
	}
	if err := h.Print(nil, map[string]any{"ok": len(failed) == 0, "nodes": results}); err != nil {
		return err
	}

	if len(failed) > 0 {
		return cli.WithCode(cli.ExitUnhealthy, fmt.Errorf("%d of %d nodes failed the check: %s", len(failed), len(nodes), strings.Join(failed, ", ")))
	}
	return nil
}

func (h *healthCmd) checkOne(ctx context.Context, web *http.Client, node *url.URL) nodeHealth {
	status, err := h.ask(ctx, web, node.String())
	if unreachable, is := errors.AsType[*url.Error](err); is {
		status = "cannot be reached: " + unreachable.Err.Error()
	} else if notReady, is := errors.AsType[notReadyError](err); is {
		status = notReady.Error()
	} else if err != nil {
		status = err.Error()
	}

	oneLine := strings.Join(strings.Fields(status), " ")
	return nodeHealth{URL: node.Redacted(), OK: err == nil, Status: oneLine}
}

// parseNodeURLs refuses a list with a typing error, which would otherwise look like a node that is down.
func parseNodeURLs(texts []string) ([]*url.URL, error) {
	nodes := make([]*url.URL, len(texts))
	for i, text := range texts {
		invalid := cli.WithCode(cli.ExitUsage, fmt.Errorf("--url: %q is not a URL such as http://HOST:%s", text, cli.DefaultPort))
		node, err := url.Parse(strings.TrimSpace(text))
		if err != nil {
			return nil, invalid
		}

		isHTTP := node.Scheme == "http" || node.Scheme == "https"
		if !isHTTP || node.Host == "" {
			return nil, invalid
		}
		nodes[i] = node
	}
	return nodes, nil
}
