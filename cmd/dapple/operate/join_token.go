package operate

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// joinTokenCmd makes a join token.
type joinTokenCmd struct {
	cli.Result     `embed:""`
	cli.Connection `embed:""`
	Lifetime       time.Duration `default:"1h" help:"Lifetime of the token, at most 24h."`
}

// Run prints a token that lets one node join within its lifetime.
func (j *joinTokenCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = j.Text(s)
	if err := checkLifetime(j.Lifetime); err != nil {
		return err
	}
	return j.DoAtAnyLevelAs(s, "root", func(c *client.Client) error {
		token := rand.Text()
		if err := c.AddJoinToken(ctx, token, j.Lifetime); err != nil {
			return err
		}
		_, err := fmt.Fprintln(s.Out, token)
		return j.Print(err, map[string]any{"token": token})
	})
}

// joinCmd makes a join token and prints how to start the node that it is for.
type joinCmd struct {
	cli.Caller `embed:""`
	Lifetime   time.Duration `default:"1h" help:"Lifetime of the token, at most 24h."`
	cli.Format `embed:""`
}

// Run prints the command that starts the new node, including the flags with which it behaves like the
// other nodes.
func (j *joinCmd) Run(ctx context.Context, s *cli.Streams) error {
	if err := checkLifetime(j.Lifetime); err != nil {
		return err
	}
	return j.DoAtAnyLevel(s, func(c *client.Client) error {
		addresses, https, err := waitForAddresses(ctx, c)
		if err != nil {
			return err
		}
		token := rand.Text()
		flags, err := c.LetNodeIn(ctx, token, j.Lifetime)
		if errors.Is(err, client.ErrDenied) {
			return fmt.Errorf("only root may let a node in: %w", err)
		}
		if err != nil {
			return err
		}
		if https {
			flags = append(flags, "--http-tls-cert=NAME.pem", "--http-tls-key=NAME-key.pem")
		}
		if j.ForPrograms() {
			return cli.PrintIndented(s, &j.Format, map[string]any{"token": token, "join": addresses, "flags": flags})
		}
		lines := []string{shell.Command("dapple serve --node-id NAME --data-dir DATA_DIR --join %s", strings.Join(addresses, ","))}
		for _, flag := range flags {
			lines = append(lines, shell.Quote(flag))
		}
		_, err = fmt.Fprintf(s.Out, joinHelp, j.Lifetime, token, strings.Join(lines, " \\\n    "))
		if err == nil && strings.Contains(strings.Join(flags, " "), "NAME.pem") {
			_, err = fmt.Fprint(s.Out, certificateHelp)
		}
		if err == nil && strings.Contains(strings.Join(flags, " "), "--cluster-key-file") {
			_, err = fmt.Fprint(s.Out, keyHelp)
		}
		if err == nil {
			_, err = fmt.Fprint(s.Out, hostNotes(flags))
		}
		return s.ConfirmSuccess(err, packageHelp, token, strings.Join(settingLines(addresses, flags), "\n  "))
	})
}

// copiedFiles are the flags that name a file with the same content on all nodes, except for the cluster key.
var copiedFiles = []string{"--cluster-tls-ca", "--geoip-database", "--http-client-ca", "--oidc-client-file", "--store-keys"}

// hostNotes tells what the printed command cannot bring to the new host: its addresses, files and credentials.
func hostNotes(flags []string) string {
	notes := addressHelp
	var files []string
	for _, flag := range flags {
		name, value, _ := strings.Cut(flag, "=")
		if slices.Contains(copiedFiles, name) {
			files = append(files, shell.Quote(value))
		}
		if name == "--otlp-endpoint" {
			notes += collectorHelp
		}
		if name == "--oidc-issuer" {
			notes += issuerHelp
		}
		if name == "--s3-endpoint" {
			notes += endpointHelp
		}
	}

	if len(files) > 0 {
		notes += "Copy these files from a member to the same paths on the new host: " + strings.Join(files, " ") + "\n"
	}
	return notes
}

// settingLines returns the dapple.yml lines that are equivalent to the given join addresses and flags.
func settingLines(addresses, flags []string) []string {
	lines := []string{"node-id: NAME", "join: " + strconv.Quote(strings.Join(addresses, ",")), "join-token-file: /etc/dapple/join-token"}
	for _, flag := range flags {
		name, value, hasValue := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		switch {
		case !hasValue:
			value = "true"
		case strings.HasPrefix(value, "NAME"):
			// The value names a file that belongs in /etc/dapple. Make its path absolute, because that is not the
			// service's working directory.
			value = strconv.Quote("/etc/dapple/" + value)
		default:
			value = strconv.Quote(value)
		}
		lines = append(lines, name+": "+value)
	}
	return lines
}

const (
	joinHelp = `On the new host, start the node within %s:

  export DAPPLE_JOIN_TOKEN=%s
  %s

NAME is the new node's id. The node gets a vote when it has caught up and is stable.
For a node that never votes, add --learner.
`
	packageHelp = `
With the Debian package, store the token instead:

  echo %s | sudo install -m 600 -o dapple /dev/stdin /etc/dapple/join-token

Then set these in /etc/dapple/dapple.yml, besides the node's own addresses, and start the service:

  %s`
	addressHelp = "If others do not reach the new host by its own host name, or its certificate has another name, " +
		"add --cluster-advertise and --http-advertise.\n"
	collectorHelp   = "If the members' --otlp-endpoint has a user name, a password, a query or a path of its own, add those yourself.\n"
	issuerHelp      = "If the members' --oidc-issuer has a user name, a password or a query, copy their value yourself: it must be the same.\n"
	endpointHelp    = "If the members' --s3-endpoint has a user name or a password, copy their value yourself: it must be the same.\n"
	keyHelp         = "First copy the cluster key from a member to the new host, to the file that --cluster-key-file names, with mode 0600.\n"
	certificateHelp = "If you have no certificate for it, make one where the authority's key is: dapple tls node NAME --host HOST\n"
)

// addressPollInterval is the pause between requests for the addresses of the members.
const addressPollInterval = 200 * time.Millisecond

// waitForAddresses returns the addresses of the members, and whether clients reach them by HTTPS.
// It polls, because the first node of a restored cluster has no address until shortly after it
// becomes the leader.
func waitForAddresses(ctx context.Context, c *client.Client) (addresses []string, https bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	for {
		status, err := sortedStatus(ctx, c)
		if err != nil {
			return nil, false, err
		}
		if addresses, https = status.WhereToJoin(); len(addresses) > 0 {
			return addresses, https, nil
		}
		if timing.Sleep(ctx, addressPollInterval) != nil {
			return nil, false, cli.WithCode(cli.ExitBusy, errors.New("the cluster does not know the address of a member yet; try again"))
		}
	}
}

// maxTokenLifetime is the longest lifetime of a join token that a cluster accepts.
const maxTokenLifetime = 24 * time.Hour

func checkLifetime(d time.Duration) error {
	if d >= time.Second && d <= maxTokenLifetime {
		return nil
	}
	return cli.WithCode(cli.ExitUsage, fmt.Errorf("--lifetime is %s, it must be from 1s to 24h", d))
}
