package job

import (
	"path"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// sightingInterval is the age of the last sighting of a marker at which movers report a new one, in microseconds.
const sightingInterval = 10 * 60 * 1_000_000

// MarkedStorage is the storage of an RSE that has a marker, or may get one.
type MarkedStorage struct {
	RSE string
	// PFNs are the folder with all its files, by each protocol.
	PFNs []string
	// Marker is "" if the RSE has none yet.
	Marker string
	Away   bool
	// MayReport is set if the account is a mover of the RSE. Due is set if no mover has seen the marker lately.
	MayReport, Due bool
}

// MarkedStorages returns the storages that have a marker, and those to which an account may give one: folders that are
// open for writing, and whose prefix no other RSE has. Below kv.Level11, there are none.
func MarkedStorages(v kv.View, issuer string) (all []MarkedStorage, err error) {
	if exist, err := kv.Reached(v, kv.Level11); err != nil || !exist {
		return nil, err
	}
	_, now, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}
	elements, err := kv.Collect(rse.AllShared(v))
	if err != nil {
		return nil, err
	}
	users := map[string]int{}
	for _, element := range elements {
		users[folderOf(element)]++
	}
	for _, element := range elements {
		s := MarkedStorage{RSE: element.Name, Marker: element.Marker(), Away: element.IsAway(), PFNs: []string{}}
		if folder := folderOf(element); s.Marker == "" && (folder == "" || users[folder] > 1 || !element.AvailableWrite || element.Volatile) {
			continue
		}
		if s.MayReport, err = account.MayMove(v, issuer, element); err != nil {
			return nil, err
		}
		seen, err := rse.MarkerSeen(v, element)
		if err != nil {
			return nil, err
		}
		s.Due = seen == 0 || seen > now || now-seen >= sightingInterval
		for i := range element.Protocols {
			s.PFNs = append(s.PFNs, element.Protocols[i].PFN(""))
		}
		if s.Marker != "" || s.MayReport {
			all = append(all, s)
		}
	}
	return all, nil
}

// folderOf returns the prefix of the first file protocol of an RSE, or "".
func folderOf(element *rse.RSE) string {
	for i := range element.Protocols {
		if p := &element.Protocols[i]; p.Scheme == "file" {
			return path.Clean("/" + p.Prefix)
		}
	}
	return ""
}
