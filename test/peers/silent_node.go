package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

// silentNode names the measurement of Dapple's own clients at a node that is silent, or only seems so.
const silentNode = "silent-node"

// importedFiles is the size of the import through a congested link.
const importedFiles = 20_000

//go:embed silent_node.py
var pythonWriter string

// withClient calls use with a function that adds a scope through a new client.
type withClient func(ctx context.Context, urls []string, token string, use func(addScope func(string) error) error) error

func (c *options) measureSilentNode(ctx context.Context) error {
	in := comparison{folder: os.Getenv("BENCH_DIR")}
	return asRouter(ctx, c.Failover.RoundTrip/2, func() error {
		return in.inFolder(func(folder string) error {
			n, write, err := dappleForFailover(c.Binary)(ctx, folder, placement{failoverOptions: c.Failover, onHosts: true})
			if n != nil {
				defer n.stop()
			}
			if err != nil {
				return err
			}
			if err := c.printSilentWrites(ctx, n, write); err != nil {
				return err
			}
			return c.printCongestedImports(ctx, n)
		})
	})
}

func (c *options) printSilentWrites(ctx context.Context, n *nodes, write writeAt) error {
	root, err := connect(n)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := root.AddScope(ctx, "root", randomScope()); err != nil { // logs in
		return err
	}
	fmt.Print("| client | fault of its follower | write, ms |\n|---|---|---|\n")
	for name, with := range map[string]withClient{"Go": withGoClient, "Python": c.withPythonClient} {
		for _, fault := range []string{"freeze", "host"} {
			var times []float64
			for range c.Failover.Trials {
				leader, err := n.awaitLeader(ctx, dapple(c.Binary).leaderGauge, write)
				if err != nil {
					return err
				}
				took, err := n.writeAtSilent(ctx, (leader+1)%len(n.urls), fault, root.Token(), with)
				if err != nil {
					return fmt.Errorf("%s, %s: %w", name, fault, err)
				}
				times = append(times, 1000*took.Seconds())
			}
			fmt.Printf("| %s | %s | %s |\n", name, fault, spread(times))
		}
	}
	return n.ready(ctx, "/readyz")
}

// writeAtSilent times a client's first write after a fault of the node that it uses. It then restarts that node.
func (n *nodes) writeAtSilent(ctx context.Context, node int, fault, token string, with withClient) (took time.Duration, err error) {
	err = with(ctx, slices.Concat(n.urls[node:], n.urls[:node]), token, func(addScope func(string) error) error {
		if err := errors.Join(addScope(randomScope()), n.fail(ctx, node, fault)); err != nil {
			return err
		}
		began := time.Now()
		err := addScope(randomScope())
		took = time.Since(began)
		return err
	})
	return took, errors.Join(err, n.restart(ctx, node))
}

func randomScope() string { return fmt.Sprintf("s%016x", rand.Uint64()) }

func withGoClient(ctx context.Context, urls []string, token string, use func(func(string) error) error) error {
	api, err := client.New(client.Config{URLs: urls, Token: token})
	if err != nil {
		return err
	}
	defer api.Close()
	return use(func(scope string) error { return api.AddScope(ctx, "root", scope) })
}

func (c *options) withPythonClient(ctx context.Context, urls []string, token string, use func(func(string) error) error) error {
	cmd := exec.CommandContext(ctx, "/usr/bin/python3", append([]string{"-B", "-c", pythonWriter, token}, urls...)...)
	cmd.Env, cmd.Stderr = environ.Dapple("PYTHONPATH="+filepath.Join(c.Scripts, "..", "python")), os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	err = use(func(scope string) error {
		fmt.Fprintln(in, scope)
		_, err := fmt.Fscanln(out, new(string))
		return err
	})
	return errors.Join(err, in.Close(), cmd.Wait())
}

// printCongestedImports prints how much dapple import sends through 2 Mbit/s with a queue of 1 s.
func (c *options) printCongestedImports(ctx context.Context, n *nodes) error {
	// The queue is on a host in between, because TCP keeps the queues of its own host short.
	const modem, office = host(hostCount - 1), host(hostCount)
	if err := runScript(ctx, strings.NewReplacer("MODEM", modem.name(), "GATEWAY", modem.ip(), "OFFICE", office.name(), "IP", office.ip()).Replace(`
		ip netns add OFFICE
		ip -n MODEM link add OFFICE up type veth peer name eth0 netns OFFICE
		ip -n MODEM address add GATEWAY peer IP dev OFFICE
		ip -n OFFICE address add IP peer GATEWAY dev eth0
		ip -n OFFICE link set eth0 up
		ip -n OFFICE route add default via GATEWAY
		ip route add IP via GATEWAY
		ip netns exec MODEM sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
		tc -n MODEM qdisc add dev eth0 root tbf rate 2mbit burst 4k latency 1s`)); err != nil {
		return err
	}
	var list strings.Builder
	list.WriteString("name,bytes,adler32\n")
	for i := range importedFiles {
		fmt.Fprintf(&list, "%s,1048576,%08x\n", appendName(nil, 1, i), rand.Uint32())
	}
	fmt.Print("\n| import by | MB sent | seconds |\n|---|---|---|\n")
	var before float64
	for name, binary := range map[string]string{"dapple": c.Binary, "baseline": os.Getenv("BASELINE")} {
		if binary == "" {
			continue
		}
		line := office.command("sh", "-ec", `"$@" >&2; cat /sys/class/net/eth0/statistics/tx_bytes`, "sh",
			binary, "import", "--create", "--scope", randomScope(), "--rse", largeRSE(0))
		cmd, began := exec.CommandContext(ctx, line[0], line[1:]...), time.Now()
		cmd.Env = environ.Dapple("DAPPLE_URL="+strings.Join(n.urls, ","), "DAPPLE_USER=bench", "DAPPLE_PASSWORD=bench")
		var messages strings.Builder
		cmd.Stdin, cmd.Stderr = strings.NewReader(list.String()), &messages
		out, err := cmd.Output()
		if err != nil {
			return fmt.Errorf("import by %s: %w: %s", name, err, &messages)
		}
		var sent float64
		if _, err := fmt.Sscan(string(out), &sent); err != nil {
			return err
		}
		fmt.Printf("| %s | %s | %s |\n", name, number((sent-before)/1e6), number(time.Since(began).Seconds()))
		before = sent
	}
	return nil
}
