package locations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// InPlace is the attribute of an RSE whose folder belongs to a person, and was catalogued without
// moving its files.
const InPlace = rseattr.InPlace

// The Python classes with which Rucio's clients access local folders and WebDAV servers. They need no gfal, the grid
// file access library.
const (
	posixImpl  = "rucio.rse.protocols.posix.Default"
	webdavImpl = "rucio.rse.protocols.webdav.Default"
)

// FolderProtocol returns the protocol for a local path.
func FolderProtocol(name string) (client.Protocol, error) {
	folder, err := Canonical(name)
	if err != nil {
		return client.Protocol{}, err
	}
	if info, err := statFolder(folder); errors.Is(err, filetree.ErrNoAnswer) {
		return client.Protocol{}, err
	} else if err == nil && !info.IsDir() {
		return client.Protocol{}, fmt.Errorf("%s is a file, not a folder", name)
	}
	switch {
	case !utf8.ValidString(folder) || strings.ContainsFunc(folder, unicode.IsControl):
		return client.Protocol{}, fmt.Errorf("the path %q is not UTF-8, or has a control character", folder)
	case filepath.VolumeName(folder) != "":
		return client.Protocol{}, fmt.Errorf("%s: a folder on Windows cannot be an RSE; serve it by WebDAV", folder)
	}
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	return client.Protocol{Scheme: "file", Hostname: "localhost", Prefix: folder, Impl: posixImpl, LAN: on, WAN: on}, nil
}

func statFolder(folder string) (os.FileInfo, error) {
	return filetree.Ask(folder, func() (os.FileInfo, error) { return os.Stat(folder) })
}

// ServerProtocol fills in the default prefix of a storage server's protocol and, for HTTP and WebDAV, the default
// port and Rucio's implementation class, so that Rucio's clients can use it too.
func ServerProtocol(p client.Protocol) client.Protocol {
	if port := map[string]int{"http": 80, "dav": 80, "https": 443, "davs": 443}[p.Scheme]; port != 0 {
		p.Impl, p.Port = webdavImpl, cmp.Or(p.Port, port)
	}
	p.Prefix = cmp.Or(p.Prefix, "/")
	return p
}

// Add adds an RSE that stores files under human-readable paths made from their names. If the RSE is a local folder,
// Add also adds it to the saved list of folders below which the user's commands may write. Add accepts an RSE that
// exists with this name and location. It refuses a location that overlaps with that of another RSE.
func Add(ctx context.Context, api *client.Client, name string, p client.Protocol, say func(string)) error {
	all, err := All(ctx, api)
	if err != nil {
		return err
	}
	exists := false
	for i := range all {
		same, overlaps := all[i].compareLocation(p)
		if same && all[i].Name == name {
			exists = true
			p.Prefix = cmp.Or(all[i].Folder, p.Prefix)
		} else if overlaps && all[i].Name != name {
			return refuseOverlap(p.Prefix, all[i].Name)
		}
	}
	if exists {
		say("the RSE " + name + " exists already at this location")
		return nameIfFolder(api, p)
	}
	if err := CheckMayCreate(ctx, api, name, p); err != nil {
		return err
	}
	if p.Scheme == "file" {
		moved, err := Recognize(ctx, api, all, name, p.Prefix)
		if err != nil {
			return err
		}
		if moved != nil {
			return moved.Follow(ctx, api, p.Prefix, say)
		}
	}
	return createRSE(ctx, api, name, p, false, say)
}

func refuseOverlap(location, rse string) error {
	return newRefusal(newConflictError(), "%s overlaps with the RSE %s, so a copy there would not be a second copy: choose a location outside it", location, rse)
}

// newConflictError returns an error that has the exit code of a conflict reported by a node.
func newConflictError() error { return &client.Error{Status: http.StatusConflict} }

func nameIfFolder(api *client.Client, p client.Protocol) error {
	if p.Scheme != "file" {
		return nil
	}
	return Name(api, p.Prefix)
}

// IsLocationOf reports whether a path or URL is known to be the location of an RSE.
func IsLocationOf(ctx context.Context, api *client.Client, rse, location string) bool {
	given, invalid := Parse(location)
	p, err := getPlace(ctx, api, rse)
	same, _ := p.compareLocation(given)
	return same && invalid == nil && err == nil
}

// compareLocation reports whether the RSE has the same location as the protocol other, and whether one
// location contains the other.
func (p *Place) compareLocation(other client.Protocol) (same, overlaps bool) {
	theirs := path.Clean("/" + other.Prefix)
	for _, given := range p.Protocols {
		own, prefix := ServerProtocol(given), path.Clean("/"+given.Prefix)
		if own.Scheme == "file" && prefix == p.Folder {
			prefix = p.RealFolder()
		} else if own.Scheme == "file" {
			prefix = InFolder(p.Name, prefix).RealFolder()
		}
		if (own.Scheme == "file") == (other.Scheme == "file") && (own.Scheme == "file" || strings.EqualFold(own.Hostname, other.Hostname) && own.Port == other.Port) {
			same, overlaps = same || prefix == theirs, overlaps || Within(prefix, theirs) || Within(theirs, prefix)
		}
	}
	return same, overlaps
}

// CheckMayCreate refuses an account that may not add RSEs, before anything is changed.
func CheckMayCreate(ctx context.Context, api *client.Client, name string, p client.Protocol) error {
	me, err := api.Whoami(ctx)
	if err != nil {
		return err
	}
	// If the permission query fails, continue: the node checks the permission again when the RSE is added.
	if may, err := api.May(ctx, me.Account, "add_rse"); err == nil && !may.Allowed {
		return newRefusal(&client.Error{Status: http.StatusUnauthorized, Class: "AccessDenied"},
			"%s needs the new RSE %s, and %s may not add RSEs: ask an administrator to run this command", p.Prefix, name, me.Account)
	}
	return nil
}

// AddInPlace adds an RSE for a folder whose existing files stay where they are. Movers may not delete files at
// that RSE.
func AddInPlace(ctx context.Context, api *client.Client, name string, p client.Protocol, say func(string)) (Place, error) {
	if err := createRSE(ctx, api, name, p, true, say); err != nil {
		return Place{}, err
	}
	return getPlace(ctx, api, name)
}

// IsUnfinished reports whether a command was killed while it added the RSE. Such an RSE has no
// protocol, because that is added last.
func (p *Place) IsUnfinished(ctx context.Context, api *client.Client, inPlace bool) (bool, error) {
	if len(p.Protocols) > 0 || p.Deterministic == inPlace || p.Deletable == inPlace {
		return false, nil
	}
	attributes, err := api.RSEAttributes(ctx, p.Name)
	if err != nil {
		return false, err
	}
	has, err := p.HasFiles(ctx, api)
	return !has && attributes["lfn2pfn_algorithm"] == pathAlgorithm(inPlace), err
}

func pathAlgorithm(inPlace bool) string {
	if inPlace {
		return client.PathsByName
	}
	return client.PathsByScope
}

// addBareRSE adds the RSE without its protocol. It accepts an existing RSE that an interrupted command has left
// without a protocol, or that has the protocol p already.
func addBareRSE(ctx context.Context, api *client.Client, name string, p client.Protocol, inPlace bool) error {
	settings := map[string]any{"deterministic": !inPlace, "availability_delete": !inPlace, "lfn2pfn_algorithm": pathAlgorithm(inPlace)}
	err := api.Call(ctx, http.MethodPost, []string{"rses", name}, settings, nil)
	if !errors.Is(err, client.ErrConflict) {
		return err
	}
	there, failed := getPlace(ctx, api, name)
	if failed != nil {
		return err
	}
	if slices.ContainsFunc(there.Protocols, func(o client.Protocol) bool { return o == p }) { // another command has just added it
		return nil
	}
	if unfinished, failed := there.IsUnfinished(ctx, api, inPlace); failed != nil || unfinished {
		return failed
	}
	return newRefusal(err, "the RSE %s exists already with another location: choose another name", name)
}

func createRSE(ctx context.Context, api *client.Client, name string, p client.Protocol, inPlace bool, say func(string)) error {
	me, err := api.Whoami(ctx)
	if err != nil {
		return err
	}
	missing := false
	if p.Scheme == "file" {
		_, err := statFolder(p.Prefix)
		missing = err != nil
	}
	if err := addBareRSE(ctx, api, name, p, inPlace); err != nil {
		return err
	}
	if missing {
		if _, err := filetree.Ask(p.Prefix, func() (any, error) { return nil, os.MkdirAll(p.Prefix, os.ModePerm) }); err != nil {
			return fmt.Errorf("%s has no location yet; run the command again with a folder that you can create: %w", name, err)
		}
		say("created the folder " + p.Prefix)
	}
	if inPlace {
		err = api.SetRSEAttribute(ctx, name, InPlace, true)
	}
	if err == nil {
		err = api.SetAccountLimit(ctx, me.Account, name, -1)
	}
	if err == nil {
		err = nameIfFolder(api, p)
	}
	if err == nil {
		err = ignoreConflict(api.AddProtocol(ctx, name, p))
	}
	if err != nil {
		return fmt.Errorf("%s is not complete; run the command again: %w", name, err)
	}
	where := p.Prefix
	if p.Scheme != "file" {
		where = fmt.Sprintf("%s://%s:%d%s", p.Scheme, p.Hostname, p.Port, p.Prefix)
	}
	say(fmt.Sprintf("created the RSE %s for %s, with an unlimited quota for %s", name, where, me.Account))
	if p.Scheme == "file" {
		markNew(ctx, api, name, p.Prefix, say)
	}
	return nil
}
