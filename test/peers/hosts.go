package main

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// routerIP is the address of this program inside asRouter.
const routerIP = "192.0.2.254"

// faultRules makes the router lose all packets of the hosts in the set dark, and 5 % of those between lossy hosts.
const faultRules = `table ip faults {
	set dark { type ipv4_addr; flags timeout; }
	set lossy { type ipv4_addr; flags timeout; }
	chain arriving {
		type filter hook prerouting priority 0
		ip saddr @dark drop
		ip daddr @dark drop
		iifname "host*" ip saddr @lossy ip daddr @lossy numgen random mod 100 < 5 drop
	}
}`

// hostCount allows two clusters of five nodes.
const hostCount = 10

// host is one of the network namespaces that asRouter creates, by its number from 0.
type host int

func (h host) name() string { return fmt.Sprintf("host%d", h) }

func (h host) ip() string { return fmt.Sprintf("192.0.2.%d", h+1) }

// command returns a command line that runs another on the host.
func (h host) command(line ...string) []string {
	return append([]string{"ip", "netns", "exec", h.name()}, line...)
}

// create connects a new namespace to the router.
func (h host) create(ctx context.Context) error {
	return runScript(ctx, strings.NewReplacer("HOST", h.name(), "IP", h.ip(), "ROUTER", routerIP).Replace(`
		ip netns add HOST
		ip link add HOST up type veth peer name eth0 netns HOST
		ip address add ROUTER peer IP dev HOST
		ip -n HOST address add IP peer ROUTER dev eth0
		ip -n HOST link set lo up
		ip -n HOST link set eth0 up
		ip -n HOST route add default via ROUTER`))
}

// enter adds the host to a set of faultRules. The kernel removes it after d, which is exact also on a busy machine.
func (h host) enter(ctx context.Context, set string, d time.Duration) error {
	return runScript(ctx, fmt.Sprintf("nft add element ip faults %s '{ %s timeout %dms }'", set, h.ip(), d.Milliseconds()))
}

// reconnectHosts empties the set dark.
func reconnectHosts(ctx context.Context) error { return runScript(ctx, "nft flush set ip faults dark") }

// runScript runs a shell script until a command fails.
func runScript(ctx context.Context, script string) error {
	if out, err := exec.CommandContext(ctx, "sh", "-exc", script).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}
