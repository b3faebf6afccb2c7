package program

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/ruciodb"
)

// migrationSource holds the flags for the address of, and the login at, the catalogue that a migration copies
// from.
type migrationSource struct {
	URL           []string `name:"from" required:"" help:"Base URLs of the Rucio or Dapple to copy from, or postgres://USER@HOST/DATABASE of Rucio's database." placeholder:"URL"`
	User          string   `name:"from-user" help:"User name for the login at the source."`
	PasswordFile  string   `name:"from-password-file" help:"File with the password of --from-user." placeholder:"FILE"`
	TokenFile     string   `name:"from-token-file" help:"File with a token of the source, instead of --from-user. It must last as long as the run." placeholder:"FILE"`
	Account       string   `name:"from-account" default:"root" help:"Account to act for at the source, which is only read. Not used for a database."`
	CA            string   `name:"from-ca" help:"CA certificates that must have signed the source's certificate (PEM); by default those of the system." placeholder:"FILE"`
	PathAlgorithm string   `name:"from-path-algorithm" default:"hash" help:"Value of lfn2pfn_algorithm_default in Rucio's configuration, which cannot be read from Rucio's database." placeholder:"NAME"`
}

const (
	// sourceTimeout bounds the wait for the start of a response from the source. Rucio is slow to
	// start large lists.
	sourceTimeout = 5 * time.Minute
	// migrationAttempts is the maximum number of attempts per request. It covers a server outage of about four minutes.
	migrationAttempts = 120
	// sourceRate is the default of --rate: the requests per second sent to a server.
	sourceRate = 20
)

// connector is a function that connects to the source. The caller must call done to close the
// connection.
type connector func(context.Context) (source *client.Client, done func(), err error)

// newConnector returns a function that connects to the server or database that the migration copies from. It
// returns an error if the flags conflict.
func (m *migrationSource) newConnector(requests *float64, clients int) (connector, error) {
	if slices.ContainsFunc(m.URL, func(url string) bool { return strings.HasPrefix(url, "postgres") }) {
		return m.databaseConnector(requests, clients)
	}
	cfg, err := m.serverConfig(requests)
	return func(ctx context.Context) (*client.Client, func(), error) {
		source, err := newRetryingClient(ctx, cfg)
		if err != nil {
			return nil, nil, err
		}
		return source, source.Close, nil
	}, err
}

func (m *migrationSource) serverConfig(requests *float64) (client.Config, error) {
	cfg := client.Config{URLs: m.URL, User: m.User, Account: m.Account, Timeout: sourceTimeout}
	var err error
	switch {
	case m.TokenFile != "":
		cfg.User = ""
		cfg.Token, err = cli.ReadSecret(m.TokenFile)
	case m.User == "" || m.PasswordFile == "":
		err = errors.New("--from-user with --from-password-file, or --from-token-file, is required to log in to the source")
	default:
		cfg.Password, err = cli.ReadSecret(m.PasswordFile)
	}
	if err == nil {
		cfg.TLS, err = cli.TLSConfig("from-", m.CA, "", "")
	}
	limit := float64(sourceRate)
	if requests != nil {
		limit = *requests
	}
	cfg.Wait = newRateLimiter(limit)
	return cfg, err
}

// newRateLimiter returns a function that blocks to limit the rate to the given requests per second,
// or nil for 0.
func newRateLimiter(requests float64) func(context.Context) error {
	if requests <= 0 {
		return nil
	}
	return rate.NewLimiter(rate.Limit(requests), 1).Wait
}

// databaseConnector returns a connector for Rucio's database.
func (m *migrationSource) databaseConnector(requests *float64, clients int) (connector, error) {
	if m.TokenFile != "" || m.CA != "" {
		return nil, errors.New("--from-token-file and --from-ca are for servers: the URL of a database can have sslmode=verify-full&sslrootcert=FILE")
	}
	cfg := ruciodb.Config{
		URL:  strings.Join(m.URL, ","), // rejoin a URL with several hosts, which the flag parser has split at its commas
		User: m.User, Connections: clients, PathAlgorithm: m.PathAlgorithm,
	}
	if m.PasswordFile != "" {
		var err error
		if cfg.Password, err = cli.ReadSecret(m.PasswordFile); err != nil {
			return nil, err
		}
	}
	return func(ctx context.Context) (*client.Client, func(), error) {
		database, err := ruciodb.Open(ctx, cfg)
		if err != nil {
			return nil, nil, err
		}
		settings := database.ClientConfig()
		if requests != nil {
			settings.Wait = newRateLimiter(*requests)
		}
		source, err := client.New(settings)
		return source, database.Close, err
	}, nil
}

// newRetryingClient returns a client that retries through outages of several minutes. It fails at
// once if the server is unreachable now.
func newRetryingClient(ctx context.Context, cfg client.Config) (*client.Client, error) {
	first, err := client.New(cfg)
	if err != nil {
		return nil, err
	}
	defer first.Close()
	if _, err := first.Ping(ctx); err != nil {
		return nil, err
	}
	cfg.Attempts = migrationAttempts
	return client.New(cfg)
}
