//go:build !windows

package program

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"time"
)

const (
	// readinessInterval is the pause between two checks of a starting node.
	readinessInterval = 250 * time.Millisecond
	// readinessTimeout limits one readiness check, so that systemd gets a status even while the node is catching
	// up.
	readinessTimeout = 2 * time.Second
)

// reportReadiness tells systemd why the node is not ready yet, and then that it is ready, as
// sd_notify(3) describes. Without a socket it does nothing.
func reportReadiness(ctx context.Context, socket string, ready func(context.Context) error, log *slog.Logger) {
	if socket == "" {
		return
	}
	for last := ""; ctx.Err() == nil; time.Sleep(readinessInterval) {
		check, cancel := context.WithTimeout(ctx, readinessTimeout)
		reason := ready(check)
		cancel()
		state := "READY=1\nSTATUS="
		if reason != nil {
			state = "STATUS=" + strings.ReplaceAll(reason.Error(), "\n", " ")
		}
		if state == last {
			continue
		}
		if err := notifySystemd(socket, state); err != nil {
			log.Warn("systemd cannot be told whether the node is ready", "socket", socket, "error", err)
			return
		}
		if last = state; reason == nil {
			return
		}
	}
}

func notifySystemd(socket, state string) error {
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: socket})
	if err != nil {
		return err
	}
	_, err = conn.Write([]byte(state))
	return errors.Join(err, conn.Close())
}
