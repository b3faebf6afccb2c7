package importer

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// Config configures an import. Targets is required, and so is either User with Password or Token.
type Config struct {
	// Targets are the base URLs of the nodes, such as http://host:port. Requests are spread over
	// them.
	Targets []string
	// User and Password are the credentials for Account. The default account is root, or, if User cannot
	// act as root, the user's default or only account.
	User, Password, Account string
	// ReloadPassword, if set, supplies a rotated password or key, as in client.Config.
	ReloadPassword func() string
	// Token authenticates instead of User and Password. The import fails when the token expires.
	Token string
	// TLS is the configuration of https connections.
	TLS *tls.Config
	// Clients is the number of concurrent requests, from 1 to 64. The default is 8.
	Clients int
	// Batch is the maximum number of items per request, from 1 to 10000. The default is 1000.
	Batch int
	// Create adds the missing scopes and RSEs that lines name. Without it, the first such line ends
	// the import.
	Create bool
	// Dataset is the dataset for lines that name none. The zero value means no dataset.
	Dataset client.DIDName
	// Scope and RSE are the defaults for entries that name none. "" means no default.
	Scope, RSE string
	// PathNames makes any scope that the import creates (see the option Create) accept file paths as DID names.
	PathNames bool
	// Meta names the columns, or keys of JSON objects, to store as metadata of the files. "*"
	// selects all columns that the importer does not recognize, and refuses those that control the
	// catalogue, such as lifetime. With Meta, an entry without an RSE sets the metadata of an
	// existing file.
	Meta []string
	// Columns gives columns, or keys of JSON objects, another title, as TITLE=MEANING. MEANING is a column of an
	// import, a key that Meta selects, or empty to ignore the column. TITLE#6 means only the sixth column.
	Columns []string
	// Lenient imports doubtful entries with a warning, instead of refusing them. Such an entry may describe another
	// file than it seems to, as a row with too few cells does.
	Lenient bool
	// Expiring, if set, is called with each batch of lifetimes before the import sets them. A batch may have
	// thousands of entries. If Expiring returns an error, the import stops and does not import that batch. Calls
	// may be concurrent.
	Expiring func(context.Context, []Expiry) error
	// Folder is the folder on this host to which the paths of a storage listing are relative. The default is the
	// RSE's folder if that is on this host. Otherwise the importer tries the working directory, and then the
	// folder that contains the listing. If the listing has no sizes, they are read from the files in the folder.
	Folder string
	// Warning, if set, is called at the end, once for each kind of input that had no effect or may
	// be a mistake.
	Warning func(string)
	// OnIgnored is client.Config.OnIgnored for the import's requests.
	OnIgnored func(context.Context, client.Ignored)
	// Checkpoint names a file that records the import's progress, or is "" for none. If the file
	// exists, Run resumes from it. The sources must then be the same, start at their beginning, and
	// have a Version. Run removes the file when the import is complete.
	Checkpoint string
	// Resuming, if set, is called before an import resumes, with the first line that it imports.
	Resuming func(source string, line int)
	// Ignored, if set, is called for each table that has columns that the importer does not
	// recognize.
	Ignored func(Ignored)
	// Refused, if set, is called with each refused item, one at a time.
	Refused func(Refusal)
	// Progress, if set, is called five times per second, one call at a time.
	Progress func(Summary)
}

// Source is an input to import. Name identifies it in messages.
type Source struct {
	Name string
	io.Reader
	// Version must change whenever the content does, as the size and modification time of a file
	// do. It is "" for input that cannot be read again, such as standard input.
	Version string
}

// ErrConfig is returned, wrapped, by Run for an invalid configuration.
var ErrConfig = errors.New("wrong setting")

const (
	maxClients = 64
	maxBatch   = 10000
	// maxAttempts is the maximum number of times that a request is sent. With the client's pauses,
	// this survives about three minutes in which a cluster is overloaded or has no leader.
	maxAttempts = 120
)

func (c Config) withDefaults() (Config, error) {
	c.Clients, c.Batch = cmp.Or(c.Clients, 8), cmp.Or(c.Batch, 1000)
	switch {
	case c.Clients < 1 || c.Clients > maxClients:
		return c, fmt.Errorf("%w: clients must be 1 to %d, not %d", ErrConfig, maxClients, c.Clients)
	case c.Batch < 1 || c.Batch > maxBatch:
		return c, fmt.Errorf("%w: batch must be 1 to %d, not %d", ErrConfig, maxBatch, c.Batch)
	case (c.Dataset.Scope == "") != (c.Dataset.Name == ""):
		return c, fmt.Errorf("%w: a dataset needs a scope and a name", ErrConfig)
	}
	for _, key := range c.Meta {
		if err := newClusterMirror(nil).CheckMetadata(map[string]any{key: nil}); err != nil {
			return c, fmt.Errorf("%w: --meta: %w: rename the column with --column", ErrConfig, err)
		}
	}
	return c, nil
}

// newNaming returns the meanings that the flags give to columns.
func (c Config) newNaming() (*listing.Naming, error) {
	naming, err := listing.NewNaming(c.Columns, c.Meta, lineKeys)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return naming, nil
}

// formatOptions returns the settings that affect how a line is read, formatted as command-line flags.
func (c Config) formatOptions() string {
	var flags []string
	for _, flag := range [][2]string{{"--scope", c.Scope}, {"--rse", c.RSE}, {"--meta", strings.Join(c.Meta, ",")}, {"--folder", c.Folder}} {
		if flag[1] != "" {
			flags = append(flags, flag[:]...)
		}
	}
	for _, text := range c.Columns {
		flags = append(flags, "--column", text)
	}
	return strings.Join(flags, " ")
}

// chooseAccount returns the default for c.Account. It asks for the user's accounts before it tries root, because a
// refused login counts towards the limit on wrong passwords.
func (c Config) chooseAccount(ctx context.Context, attempts int) (string, error) {
	const root = "root"
	if c.Token != "" {
		return root, nil
	}
	clients, err := c.newClients(attempts)
	if err != nil {
		return "", err
	}
	defer clients[0].Close()
	var accounts []string
	login, err := clients[0].LogIn(ctx)
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		accounts = refusal.Accounts // set if the user has several accounts and no default
		if len(accounts) == 0 && errors.Is(err, client.ErrUnauthenticated) {
			return root, nil // the default account may be suspended or deleted
		}
	} else if err == nil && login.Account != root && login.APIKey == nil { // a key has only one account
		// A node at an old level responds to the next request with 503, which the client would repeat for minutes.
		if err = apicheck.RequireLevel(ctx, clients[0]); err != nil {
			return "", err
		}

		err = clients[0].Call(ctx, http.MethodGet, []string{"identities", c.User, "userpass", "accounts"}, nil, &accounts)
		if errors.Is(err, client.ErrDenied) { // a confined account may not ask
			return login.Account, nil
		}
	}
	if slices.Contains(accounts, root) {
		return root, nil
	}
	return login.Account, err
}

// newClients returns one client per target. Each tries its own target first and then keeps using
// the node that responds.
func (c Config) newClients(attempts int) (all []*client.Client, err error) {
	if len(c.Targets) == 0 {
		return nil, fmt.Errorf("%w: no target", ErrConfig)
	}
	for i := range c.Targets {
		urls := slices.Concat(c.Targets[i:], c.Targets[:i])
		one, err := client.New(client.Config{
			URLs: urls, User: c.User, Password: c.Password, Token: c.Token, Account: c.Account, TLS: c.TLS, Attempts: attempts,
			ReloadPassword: c.ReloadPassword, OnIgnored: c.OnIgnored,
		})
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrConfig, err)
		}
		// A stale read could hide a file that is registered, or let a dry run accept what the import refuses.
		all = append(all, one.Reading(client.Reads{Level: client.Linearizable}))
	}
	return all, nil
}
