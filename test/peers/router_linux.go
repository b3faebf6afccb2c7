package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	linkName = "slow"
	// routerName is the name under which this program runs in its own namespaces.
	routerName = "compare-router"
)

// asRouter calls do in a network namespace that forwards packets between the hosts, after a delay. To get there, it
// runs this program again. The hosts vanish when that program ends.
func asRouter(ctx context.Context, delay time.Duration, do func() error) error {
	if os.Args[0] != routerName {
		again := exec.CommandContext(ctx, "/proc/self/exe", os.Args[1:]...)
		again.Args[0], again.Env = routerName, append(os.Environ(), "NO_PROXY=*", "no_proxy=*")
		again.Stdout, again.Stderr = os.Stdout, os.Stderr
		again.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Unshareflags: syscall.CLONE_NEWNS}
		again.Cancel = func() error { return again.Process.Signal(syscall.SIGTERM) }
		if err := again.Run(); err != nil {
			return fmt.Errorf("in a new network namespace: %w", err)
		}
		return nil
	}
	if err := runScript(ctx, `
		mkdir -p /run/netns
		mount -t tmpfs hosts /run/netns
		ip link set lo up
		cd /proc/sys/net/ipv4
		echo 1 >ip_forward
		echo 0 | tee conf/all/rp_filter conf/default/rp_filter
		echo '`+faultRules+`' | nft -f -`); err != nil {
		return err
	}
	for h := range host(hostCount) {
		if err := h.create(ctx); err != nil {
			return err
		}
	}
	if delay == 0 {
		return do()
	}
	link, err := openTUN()
	if err != nil {
		return fmt.Errorf("create a TUN device: %w", err)
	}
	defer link.Close()
	if err := runScript(ctx, fmt.Sprintf(`
		ip link set %[1]s up
		ip route add default dev %[1]s table 1
		ip rule add priority 1 iif lo lookup main
		ip rule add priority 2 iif %[1]s lookup main
		ip rule add priority 3 lookup 1`, linkName)); err != nil {
		return err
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

// reflectPackets returns each packet after a delay.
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
		inFlight <- packet{slices.Clone(b[:n]), time.Now().Add(delay)}
	}
}
