package storagecheck

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/tools/endpoint"
)

// overlaps describes the other RSEs that keep files in the storage folder of the RSE being checked. The check must
// not report their files as unknown to the catalogue.
type overlaps struct {
	// inner holds the folders of RSEs below the checked RSE's folder, relative to it and with a
	// trailing slash.
	inner []string
	// outer holds the RSEs whose folder is the checked RSE's folder, or contains it.
	outer []outerRSE
}

// outerRSE is another RSE whose storage folder is, or contains, the folder of the RSE being checked.
type outerRSE struct {
	name string
	// folder is the checked RSE's folder relative to this RSE's: "", or a path that ends with a slash.
	folder string
}

// findOverlaps compares the protocols of an RSE with those of all others.
func findOverlaps(own *client.RSEDetails, all []client.RSEDetails) (o overlaps) {
	for n := range all {
		other := &all[n]
		if other.RSE.RSE == own.RSE.RSE {
			continue
		}
		for i := range own.Protocols {
			for j := range other.Protocols {
				o.add(other.RSE.RSE, &own.Protocols[i], &other.Protocols[j])
			}
		}
	}
	return o
}

// add records whether the storage folder of the RSE name contains that of the RSE being checked, or lies inside it.
// own is a protocol of the checked RSE, and other is a protocol of the RSE name.
func (o *overlaps) add(name string, own, other *client.Protocol) {
	if endpoint.SameServer(own, other) == endpoint.No {
		return
	}
	ours, theirs := folderOf(own), folderOf(other)
	if below, found := strings.CutPrefix(ours, theirs); found {
		if one := (outerRSE{name, below}); !slices.Contains(o.outer, one) {
			o.outer = append(o.outer, one)
		}
	} else if below, found := strings.CutPrefix(theirs, ours); found && !slices.Contains(o.inner, below) {
		o.inner = append(o.inner, below)
	}
}

// folderOf returns the prefix of a protocol with a slash at both ends. It resolves symbolic links
// if the folder is on this host.
func folderOf(p *client.Protocol) string {
	prefix := p.Prefix
	if p.Scheme == "file" {
		if target, err := filepath.EvalSymlinks("/" + prefix); err == nil {
			prefix = filepath.ToSlash(target)
		}
	}
	return newFolders([]string{prefix})[0]
}

// isInner reports whether a storage path belongs to another RSE whose folder lies inside that of the RSE being
// checked: the path is that inner folder, or below it.
func (o *overlaps) isInner(path string) bool {
	return slices.ContainsFunc(o.inner, func(folder string) bool { return strings.HasPrefix(path, folder) || path == folder[:len(folder)-1] })
}

// readOuter lists the replicas of other, an RSE whose storage folder contains that of the RSE being checked. It
// calls add for each replica inside the checked folder, so that its file is not reported as uncatalogued.
func (c *check) readOuter(ctx context.Context, other outerRSE, add func(record) error) error {
	text, err := c.Client.DumpReplicas(ctx, other.name)
	if err != nil {
		return fmt.Errorf("%s keeps files in the folder of %s, and its replicas cannot be listed: %w", other.name, c.RSE, err)
	}
	defer text.Close()
	return dump.EachLine("replicas at "+other.name, text, func(_ int, line []byte) error {
		replica, err := dump.ParseReplica(string(line))
		if err != nil {
			return err
		}
		return other.addUse(foreign, replica.Path, add)
	})
}

// addUse adds a record for a path of this RSE, if that path lies in the checked folder.
func (o outerRSE) addUse(by source, path string, add func(record) error) error {
	if inner, found := strings.CutPrefix(cleanPath(path), o.folder); found && inner != "" {
		return add(useRecord(by, inner))
	}
	return nil
}
