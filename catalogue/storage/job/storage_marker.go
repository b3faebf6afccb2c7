package job

import (
	"fmt"
	"path"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// sightingInterval is the time, in microseconds, after which movers should report again that they see an RSE's marker file.
const sightingInterval = 10 * 60 * 1_000_000

// MarkedStorage describes the storage of an RSE and its marker: a file whose presence shows that the right disk is mounted.
type MarkedStorage struct {
	RSE string
	// PFNs holds the URL of the RSE's root folder for each protocol. Those of the protocols for writing come first.
	PFNs []string
	// Marker is the id that the marker file must have, or "" if the RSE has no marker yet.
	Marker string
	Away   bool
	// MayReport is set if the requesting account may report on the marker file: it is a mover of the RSE, and the
	// RSE has a marker or may get one. Due is set if no mover has reported seeing the marker recently.
	MayReport, Due bool
	// HasFiles is set if the RSE has available replicas.
	HasFiles bool
}

// MarkedStorages returns the storages of all RSEs, with the state of their marker files. An RSE may get a marker if it is a
// disk that is open for writing, and no other RSE has its prefix. Below feature level 11, no RSE has a marker or may get one.
func MarkedStorages(v kv.View, issuer string) (all []MarkedStorage, err error) {
	level11, err := kv.Reached(v, kv.Level11)
	if err != nil {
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
	shared := findSharedPrefixes(elements)
	for _, element := range elements {
		counters, err := rse.GetCounters(v, element.ID)
		if err != nil {
			return nil, err
		}
		s := MarkedStorage{RSE: element.Name, PFNs: rootPFNs(element), HasFiles: counters.Of(command.StateAvailable).Files > 0}
		markable := element.AvailableWrite && !element.Volatile && !element.Staging && element.Type != rse.TypeTape && !shared[element.ID]
		if level11 && (markable || element.Marker() != "") {
			seen, err := rse.MarkerSeen(v, element)
			if err != nil {
				return nil, err
			}
			s.Marker, s.Away, s.Due = element.Marker(), element.IsAway(), seen == 0 || seen > now || now-seen >= sightingInterval
			if s.MayReport, err = account.MayMove(v, issuer, element); err != nil {
				return nil, err
			}
		}
		all = append(all, s)
	}
	return all, nil
}

// rootPFNs returns the URLs of an RSE's root folder, without duplicates: first for the protocols that can write,
// then for those that can delete, and then for those that can read. Movers prefer them in that order.
func rootPFNs(element *rse.RSE) []string {
	pfns := []string{}
	for _, operation := range [...]string{rse.OperationWrite, rse.OperationDelete, rse.OperationRead} {
		for _, p := range element.ProtocolsFor(operation, rse.DomainAll) {
			if pfn := p.PFN(""); !slices.Contains(pfns, pfn) {
				pfns = append(pfns, pfn)
			}
		}
	}
	return pfns
}

// findSharedPrefixes returns the ids of the RSEs that have the same folder as another RSE, locally or on a server.
func findSharedPrefixes(elements []*rse.RSE) map[uint32]bool {
	shared, users := map[uint32]bool{}, map[string]uint32{}
	for _, element := range elements {
		for i := range element.Protocols {
			p := &element.Protocols[i]
			folder := path.Clean("/" + p.Prefix)
			if p.Scheme != "file" {
				folder = fmt.Sprint(unicode15.ToLower(p.Hostname), ":", p.Port, folder)
			}
			if other, found := users[folder]; found && other != element.ID {
				shared[other], shared[element.ID] = true, true
			}
			users[folder] = element.ID
		}
	}
	return shared
}
