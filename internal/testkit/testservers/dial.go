//go:build linux

package testservers

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"
)

// redialing returns a TLS dialer that retries a handshake that times out. On a busy machine, XRootD 5.5 can log
// "Dispatch on closed link", and then accept a connection that it never reads.
func redialing(config *tls.Config) func(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := tls.Dialer{Config: config, NetDialer: &net.Dialer{Timeout: 15 * time.Second}}
	return func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		for range 3 {
			if conn, err = dialer.DialContext(ctx, network, address); !errors.Is(err, context.DeadlineExceeded) {
				break
			}
			fmt.Println("no TLS handshake from", address)
		}
		return conn, err
	}
}
