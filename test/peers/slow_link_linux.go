package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const linkName = "slow"

// withSlowLink calls do in a network namespace in which packets for farHost arrive at nearHost after a delay. To get there,
// it runs this program again. A TCP proxy would not do, because it would accept connections for a dead node.
func withSlowLink(ctx context.Context, delay time.Duration, do func() error) error {
	devices, err := net.Interfaces()
	if err != nil {
		return err
	}
	if slices.ContainsFunc(devices, func(d net.Interface) bool { return d.Flags&net.FlagUp != 0 }) { // none is up in a new namespace
		again := exec.CommandContext(ctx, "/proc/self/exe", os.Args[1:]...)
		again.Stdout, again.Stderr = os.Stdout, os.Stderr
		again.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
		again.Cancel = func() error { return again.Process.Signal(syscall.SIGTERM) }
		if err := again.Run(); err != nil {
			return fmt.Errorf("in a new network namespace: %w", err)
		}
		return nil
	}
	link, err := openTUN()
	if err != nil {
		return fmt.Errorf("create a TUN device: %w", err)
	}
	defer link.Close()
	for _, args := range [][]string{
		{"link", "set", "lo", "up"}, {"address", "add", nearHost, "peer", farHost, "dev", linkName}, {"link", "set", linkName, "up"},
	} {
		if out, err := exec.CommandContext(ctx, "ip", args...).CombinedOutput(); err != nil {
			return fmt.Errorf("ip %v: %w: %s", args, err, out)
		}
	}
	go reflectPackets(link, delay)
	return do()
}

func openTUN() (*os.File, error) {
	request, err := unix.NewIfreq(linkName)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), linkName), nil
}

// reflectPackets returns each IPv4 packet after a delay, with its source and destination exchanged. That changes no checksum.
func reflectPackets(link *os.File, delay time.Duration) {
	type packet struct {
		data []byte
		due  time.Time
	}
	inFlight := make(chan packet, 1<<14)
	defer close(inFlight)
	go func() {
		for p := range inFlight {
			time.Sleep(time.Until(p.due))
			_, _ = link.Write(p.data) // TCP repeats a lost packet
		}
	}()
	b := make([]byte, 1<<16)
	for {
		n, err := link.Read(b)
		if err != nil {
			return
		}
		if version := b[0] >> 4; version == 4 {
			source, destination := b[12:16], b[16:20]
			inFlight <- packet{slices.Concat(b[:12], destination, source, b[20:n]), time.Now().Add(delay)}
		}
	}
}
