package copycmd

import (
	"context"
	"net"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/catalogue/signedurl"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// maxQuery is the maximum total size of the names in one URL, in bytes. Proxies refuse URLs of about 8 kB or more.
const maxQuery = 5000

// pfnAt returns the PFN of a path below the prefix of a protocol.
func pfnAt(p *client.Protocol, name string) string {
	address := p.Hostname
	if p.Port != 0 && p.Scheme != "file" {
		address = net.JoinHostPort(strings.Trim(p.Hostname, "[]"), strconv.Itoa(p.Port))
	}
	return p.Scheme + "://" + address + path.Join("/", p.Prefix, name)
}

// plainPath returns /SCOPE/NAME, or /FOLDER/SCOPE/NAME if the former lies outside the application's folder.
func (u *upload) plainPath(f *localFile) string {
	plain := path.Join("/", f.did.Scope, f.did.Name)
	folder, _ := u.to.attributes[rseattr.ApplicationFolder+u.account].(string)
	if folder = path.Join("/", folder); strings.HasPrefix(plain, folder+"/") {
		return plain
	}
	return path.Join(folder, plain)
}

// assignPFNs sets the destination PFN of each file. It asks the catalogue, unless put chooses the path of a new replica.
func (u *upload) assignPFNs(ctx context.Context, batch []*localFile) error {
	var asked []*localFile
	for _, f := range batch {
		switch {
		case u.Replace && u.to.takesFreshPaths() && !f.resumed:
			f.pfn = pfnAt(&u.to.protocol, mover.NewFreshPath(u.plainPath(f)))
		case u.to.Deterministic || u.to.attributes["lfn2pfn_algorithm"] == client.PathsByName || f.resumed:
			asked = append(asked, f)
		default:
			f.pfn = pfnAt(&u.to.protocol, u.plainPath(f))
		}
	}
	for len(asked) > 0 {
		n := 0
		for size := 0; n < len(asked) && size < maxQuery; n++ {
			size += len("&lfn=") + len(url.QueryEscape(didText(asked[n].did)))
		}
		pfns, err := u.api.WritePFNs(ctx, u.to.RSE.RSE, u.to.protocol.Scheme, didsOf(asked[:n]))
		if err != nil {
			return err
		}
		for _, f := range asked[:n] {
			f.pfn = pfns[didText(f.did)]
		}
		asked = asked[n:]
	}
	return u.checkResumedPaths(ctx, batch)
}

// checkOutsideInputs refuses to write a file into an input folder, where this run or the next would find it and upload it again.
func (u *upload) checkOutsideInputs(f *localFile) error {
	local := marker.LocalPath(f.pfn)
	if local == "" || !u.hasFolder() {
		return nil
	}
	local, err := locations.Canonical(local)
	if err != nil {
		return nil // the write names the cause
	}
	for _, in := range u.inputs {
		if in.folder == "" || !locations.Within(local, in.folder) {
			continue
		}
		if below, err := filepath.Rel(in.folder, local); err == nil && u.isExcluded(filepath.ToSlash(below)) {
			continue
		}
		return conflictError("its upload would lie within " + in.path + ", and be uploaded again: keep the folder outside the storage of " + u.to.RSE.RSE)
	}
	return nil
}

// checkResumedPaths lets an upload resume only at the path that its lookup saw. The catalogue may since have given out
// the path of another writer's file. If that file is the beginning of ours, compareStored would delete it as a partial upload.
func (u *upload) checkResumedPaths(ctx context.Context, batch []*localFile) error {
	batch = filterFiles(batch, func(f *localFile) bool { return f.resumed })
	if u.to.Deterministic || len(batch) == 0 {
		return nil
	}
	now, err := u.listFiles(ctx, didsOf(batch))
	if err != nil {
		return err
	}
	for _, f := range batch {
		if !hasContent(now[f.did], f.Sums) || !slices.Equal(unsignedURLs(now[f.did], u.to.RSE.RSE), unsignedURLs(f.known, u.to.RSE.RSE)) {
			f.err = errOtherWriter
		}
	}
	return nil
}

// unsignedURLs returns the sorted URLs of a file's replica, without their signatures.
func unsignedURLs(f *client.Replicas, rse string) (urls []string) {
	for _, pfn := range f.RSEs[rse] {
		urls = append(urls, signedurl.Strip(pfn))
	}
	slices.Sort(urls)
	return urls
}
