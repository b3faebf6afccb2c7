package migration

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/endpoint"
)

// storage is an RSE with the folders that its protocols reach.
type storage struct {
	client.RSE
	// folders holds the RSE's root folder for each of its protocols. The writable protocols come first, because
	// Rucio accepts only their PFNs for new replicas.
	folders []folder
}

// folder is the location at which a protocol keeps the files of an RSE.
type folder struct{ client.Protocol }

// storages are RSEs by name.
type storages map[string]storage

func readStorages(ctx context.Context, api *client.Client) (storages, error) {
	all := storages{}
	for rse, err := range api.ListRSEs(ctx, "") {
		if err != nil {
			return nil, err
		}
		all[rse.RSE] = storage{RSE: rse}
	}
	for _, name := range all.names() {
		details, err := api.GetRSE(ctx, name)
		if err != nil {
			return nil, err
		}
		s := all[name]
		for _, p := range details.Protocols {
			s.folders = append(s.folders, folder{p})
		}
		slices.SortStableFunc(s.folders, func(a, b folder) int { return cmp.Compare(min(b.WAN.Write, 1), min(a.WAN.Write, 1)) })
		all[name] = s
	}
	return all, nil
}

func (s storages) names() []string { return slices.Sorted(maps.Keys(s)) }

// cleanPath normalizes p to the form /a/b, with a leading slash and no repeated or trailing ones. An empty p stays
// empty.
func cleanPath(p string) string {
	if p == "" {
		return ""
	}
	return path.Clean("/" + p)
}

// pathOf returns the path that the catalogue stores for a PFN: the part after the protocol's prefix. It returns
// "" if no protocol of the RSE matches.
func (s storage) pathOf(pfn string) (shortest string) {
	pfn, _, _ = strings.Cut(pfn, "&#multirange=") // drop the suffix that Rucio adds to the PFNs of some RSEs
	scheme, address, _ := strings.Cut(pfn, "://")
	_, whole, _ := strings.Cut(address, "/")
	if _, behind, found := strings.Cut(whole, "?SFN="); found {
		whole = behind
	}
	for _, f := range s.folders {
		if rest, found := f.relativePath(cleanPath(whole)); found && f.Scheme == scheme && (shortest == "" || len(rest) < len(shortest)) {
			shortest = rest
		}
	}
	return shortest
}

// pfn returns the PFN of a path by the RSE's first protocol, or "" if the path is empty or the RSE has no protocol.
func (s storage) pfn(path string) string {
	if len(s.folders) == 0 || path == "" {
		return ""
	}
	return s.folders[0].pfn(path)
}

// overlaps reports whether two RSEs can have the same stored file.
func (s storage) overlaps(other storage) bool {
	return s.anyPair(other, endpoint.Maybe, func(a, b folder) bool {
		_, below := a.relativePath(b.fullPath("x"))
		_, above := b.relativePath(a.fullPath("x"))
		return below || above
	})
}

// mayShareFile reports whether path at this RSE and otherPath at another RSE may be the same stored file.
func (s storage) mayShareFile(path string, other storage, otherPath string) bool {
	return s.anyPair(other, endpoint.Maybe, func(a, b folder) bool { return a.fullPath(path) == b.fullPath(otherPath) })
}

// hasSameFolder reports whether two RSEs certainly keep their files in one folder.
func (s storage) hasSameFolder(other storage) bool {
	return s.anyPair(other, endpoint.Yes, func(a, b folder) bool { return a.fullPath("") == b.fullPath("") })
}

// anyPair reports whether a predicate holds for any pair of a folder of s and a folder of other on the same server.
// least is the weakest answer that counts as the same server.
func (s storage) anyPair(other storage, least endpoint.Answer, is func(a, b folder) bool) bool {
	for _, a := range s.folders {
		for _, b := range other.folders {
			if endpoint.SameServer(&a.Protocol, &b.Protocol) >= least && is(a, b) {
				return true
			}
		}
	}
	return false
}

// fullPath returns a file's path on the server, including the folder's prefix.
func (f folder) fullPath(path string) string { return cleanPath(f.Prefix + "/" + path) }

// relativePath strips the folder's prefix from a full path. found is false if the path is not below the folder.
func (f folder) relativePath(whole string) (rest string, found bool) {
	rest, found = strings.CutPrefix(whole, strings.TrimSuffix(f.fullPath(""), "/")+"/")
	return "/" + rest, found
}

func (f folder) pfn(path string) string {
	address := f.Hostname
	if strings.Contains(address, ":") && !strings.HasPrefix(address, "[") {
		address = "[" + address + "]"
	}
	if f.Port != 0 {
		address += ":" + strconv.Itoa(f.Port)
	}
	prefix := strings.TrimSuffix("/"+strings.TrimPrefix(f.Prefix, "/"), "/")
	return f.Scheme + "://" + address + f.WebService + prefix + "/" + strings.TrimPrefix(path, "/")
}
