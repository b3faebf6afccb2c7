// Package copycmd has the commands that upload and download files: put and get.
package copycmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

const (
	// batchFiles is the maximum number of files in one request to the catalogue.
	batchFiles = 500
	// maxParallel is the maximum of --parallel. It keeps the number of open files below the usual limit of 1,024.
	maxParallel = 128
	// leastDiskTime is the minimum time that a disk gets to respond, however short --stall is.
	leastDiskTime = 5 * time.Second
)

// options are the flags that put and get share.
type options struct {
	Folder   []string           `help:"Local folder to allow for file:// URLs, besides those that you named with dapple add or rse add." placeholder:"PATH"`
	Parallel int                `default:"8" help:"Number of concurrent transfers."`
	Stall    time.Duration      `default:"1m" help:"Fail if a transfer moves less than 64 KiB in this time, or if a disk does not respond for this long."`
	Storage  storageflags.Flags `embed:"" prefix:"storage-"`
	JSON     bool               `name:"json" help:"Print the summary as JSON."`
}

// checkFlags validates the flags, and returns the credentials and TLS settings for storage servers.
func (o *options) checkFlags() (web storage.WebAccess, err error) {
	switch {
	case o.Parallel < 1 || o.Parallel > maxParallel:
		err = fmt.Errorf("--parallel must be from 1 to %d", maxParallel)
	case o.Stall <= 0:
		err = errors.New("--stall must be longer than 0")
	default:
		web, err = o.Storage.OpenForUser(cli.ReadSecret)
	}
	if err != nil {
		return web, cli.WithCode(cli.ExitUsage, err)
	}
	return web, nil
}

// guardDisks runs work and returns its error. If a local disk hangs, guardDisks stops waiting and returns an
// error that names the path.
func (o *options) guardDisks(ctx context.Context, work func(context.Context) error) error {
	return filetree.Guard(ctx, max(o.Stall, leastDiskTime), work)
}

// openReplicas gives access to storage servers, and to the local folders that the user has named in this command
// or an earlier one.
func (o *options) openReplicas(api *client.Client, web storage.WebAccess) (*storage.Replicas, error) {
	named, err := locations.Named(api)
	if err != nil {
		return nil, err
	}
	return storage.OpenReplicas(append(named, o.Folder...), web)
}

// pfnFilter returns those of a file's PFNs at an RSE that the command may access, for example under
// --storage-hosts.
type pfnFilter func(rse string, pfns []string) []string

// usablePFNs returns a filter that drops the same PFNs as a mover would, such as those outside --storage-hosts.
func (o *options) usablePFNs(ctx context.Context, api *client.Client) (pfnFilter, error) {
	return (&mover.Config{Client: api, Hosts: o.Storage.Hosts}).UsablePFNs(ctx)
}

func parseDID(text string) (client.DIDName, error) {
	scope, name, found := strings.Cut(text, ":")
	if !found || scope == "" || name == "" || strings.Contains(scope, "/") {
		return client.DIDName{}, fmt.Errorf("%q is not SCOPE:NAME", text)
	}
	return client.DIDName{Scope: scope, Name: name}, nil
}

func didText(did client.DIDName) string { return did.Scope + ":" + did.Name }

func isLocal(pfn string) bool { return strings.HasPrefix(pfn, "file://") }

// isOwnName reports whether a path component is reserved for Dapple's temporary files or its trash.
func isOwnName(part string) bool {
	return part == storage.TrashFolder || strings.HasPrefix(part, ".dapple-") && strings.HasSuffix(part, ".part")
}
