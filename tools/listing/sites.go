package listing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/endpoint"
)

// Sites finds the RSE to which a URL belongs. It is not safe for concurrent use.
type Sites struct {
	// RSEs has all RSEs that the account can see.
	RSEs []client.RSEDetails
	// folders caches the folders on each server. Its keys have no path.
	folders map[Location][]folder
}

// folder is the prefix of one of an RSE's protocols. certainty says whether it is on the server in question.
type folder struct {
	rse, prefix string
	certainty   endpoint.Answer
}

// maxServers bounds the cache of a Sites.
const maxServers = 1000

// ReadSites reads the protocols of all RSEs.
func ReadSites(ctx context.Context, c *client.Client) (*Sites, error) {
	listed, err := client.Collect(c.ListRSEs(ctx, ""))
	if err != nil {
		return nil, fmt.Errorf("list RSEs: %w", err)
	}

	s := &Sites{folders: map[Location][]folder{}}
	for n := range listed {
		details, err := c.GetRSE(ctx, listed[n].RSE)
		switch {
		case err == nil:
			s.RSEs = append(s.RSEs, details)
		case !errors.Is(err, client.ErrNotFound): // it may have been deleted meanwhile
			return nil, fmt.Errorf("read RSE %s: %w", listed[n].RSE, err)
		}
	}
	return s, nil
}

// Locate returns the RSE that owns a path on a URL's server, or "". The very server counts before another scheme of
// its host, then the longest prefix, and then the given RSE. below is the path within the given RSE's folder. It is ""
// unless that RSE is the owner, or has the owner's folder inside its own.
func (s *Sites) Locate(rse string, url *Location, path string) (owner, below string) {
	var own, other folder
	for _, f := range s.foldersOn(url) {
		relative, isInside := cutFolder(path, f.prefix)
		switch {
		case !isInside:
		case f.rse == rse && f.isCloserThan(own):
			own, below = f, relative
		case f.rse != rse && f.isCloserThan(other):
			other = f
		}
	}

	switch {
	case !other.isCloserThan(own):
		return own.rse, below
	case other.certainty > own.certainty:
		return other.rse, ""
	}
	return other.rse, below
}

func (f folder) isCloserThan(other folder) bool {
	return cmp.Or(cmp.Compare(f.certainty, other.certainty), cmp.Compare(len(f.prefix), len(other.prefix))) > 0
}

func (s *Sites) foldersOn(url *Location) []folder {
	key := Location{Scheme: url.Scheme, Host: url.Host, Port: url.Port}
	found, isCached := s.folders[key]
	if isCached {
		return found
	}

	for n := range s.RSEs {
		for i := range s.RSEs[n].Protocols {
			if f := folderOn(url, &s.RSEs[n].Protocols[i]); f.certainty != endpoint.No {
				f.rse = s.RSEs[n].RSE.RSE
				found = append(found, f)
			}
		}
	}

	if len(s.folders) == maxServers {
		clear(s.folders)
	}
	s.folders[key] = found
	return found
}

// folderOn returns the folder that a protocol has on a URL's server.
func folderOn(url *Location, p *client.Protocol) folder {
	server := client.Protocol{Scheme: url.Scheme, Hostname: url.Host, Port: url.Port}
	f := folder{prefix: strings.Trim(p.Prefix, "/"), certainty: endpoint.SameServer(&server, p)}

	switch {
	case url.Scheme == "file" && p.Scheme == "file": // programs ignore the host
		f.certainty = endpoint.Yes
	case url.Scheme == "", url.Scheme == "file", p.Scheme == "file":
		f.certainty = endpoint.No
	case f.certainty != endpoint.No:
	case url.Port == 0 && strings.EqualFold(url.Host, p.Hostname):
		f.certainty = endpoint.Maybe
	case url.Scheme != "s3":
	// The host of s3://BUCKET/KEY begins the protocol's path or its host.
	case strings.HasPrefix(f.prefix+"/", url.Host+"/"):
		f.prefix, f.certainty = strings.Trim(f.prefix[len(url.Host):], "/"), endpoint.Maybe
	case strings.HasPrefix(strings.ToLower(p.Hostname), url.Host+"."):
		f.certainty = endpoint.Maybe
	}
	return f
}

// cutFolder removes a folder from the beginning of a path. Several slashes count as one.
func cutFolder(path, prefix string) (below string, found bool) {
	for name := range strings.FieldsFuncSeq(prefix, func(r rune) bool { return r == '/' }) {
		if path, found = strings.CutPrefix(strings.TrimLeft(path, "/"), name+"/"); !found {
			return "", false
		}
	}
	return strings.TrimLeft(path, "/"), true
}
