package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/pprof"
	"time"

	"github.com/dapple-catalogue/dapple/internal/connlimit"
)

// errDebugOpen refuses a debug address that others can reach: profiles show what is in memory, and cost processor time.
var errDebugOpen = errors.New("the debug address must be on the loopback interface, for example 127.0.0.1:6060")

// debugConnections bounds the connections of the debug address.
const debugConnections = 8

// serveDebug serves profiles at an address until Close. An empty address serves nothing.
func (n *Node) serveDebug(ctx context.Context, address string) error {
	if address == "" {
		return nil
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	if host, ok := listener.Addr().(*net.TCPAddr); !ok || !host.IP.IsLoopback() {
		return errors.Join(fmt.Errorf("%s: %w", address, errDebugOpen), listener.Close())
	}
	mux := http.NewServeMux()
	// Serves the list of profiles, and those such as heap that have no handler of their own.
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	n.debug = &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second, ConnState: connlimit.NoteState}
	n.watch.Go(func() {
		if err := n.debug.Serve(connlimit.Listen(listener, connlimit.Config{Max: debugConnections})); !errors.Is(err, http.ErrServerClosed) {
			n.logger.Error("profiles are not served any more", "error", err)
		}
	})
	n.logger.Info("profiles are served", "url", "http://"+listener.Addr().String()+"/debug/pprof/")
	return nil
}
