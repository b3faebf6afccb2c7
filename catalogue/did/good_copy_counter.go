package did

import (
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// CopyCounter counts good copies by the verdict of VerdictOn, for a scan over the files of one scope. It must get
// the files in ascending order of name. It then reads the reports of suspicious replicas in step with the scan,
// instead of searching them for each replica. It is only for queries.
type CopyCounter struct {
	search CopySearch
	scope  uint32
	// rses is indexed by the RSEs' numbers, which are dense. A map would take a tenth of a scan's time.
	rses []*countedRSE
	// good lists the RSEs at which the current file has a good copy.
	good []uint32
}

// countedRSE is an RSE with the position of a CopyCounter in its reports of suspicious replicas.
type countedRSE struct {
	*rse.RSE
	// keepsPlain is set if a plain replica (see skipPlainReplica) is a good copy here, unless it was reported.
	keepsPlain bool
	// reported is the name of the next file with a report, or "" before the first search. exhausted is set if no
	// further file has a report.
	reported  string
	exhausted bool
}

// NewCopyCounter returns a counter for the files of a scope.
func NewCopyCounter(v kv.View, scope uint32) *CopyCounter {
	search := CopySearch{View: v, Trusts: Unsuspected, Looks: math.MaxInt, Adopted: true}
	return &CopyCounter{search: search, scope: scope}
}

// HasFewer reports whether fewer than n RSEs have a good copy of a file, or of an archive that contains it. A file
// whose content is being replaced has no good copy of its own.
func (c *CopyCounter) HasFewer(n int, name []byte, file *FileSummary) (bool, error) {
	if file.replicaCount < n && file.flags&didConstituent == 0 {
		return true, nil
	}
	if c.hasPlainCopies(n, name, file) {
		return false, nil
	}
	return c.hasFewerDecoded(n, name, file)
}

// hasPlainCopies reports whether the first n replicas of a file are good copies beyond doubt, without decoding them.
func (c *CopyCounter) hasPlainCopies(n int, name []byte, file *FileSummary) bool {
	if file.replicaCount < n || file.flags&didWithdrawn != 0 {
		return false
	}
	rest, id := file.rest, uint32(0)
	for range n {
		step, after, plain := skipPlainReplica(rest, file.format)
		if !plain {
			return false
		}
		rest, id = after, id+step
		// hasFewerDecoded loads each RSE, and advances through its reports.
		if int(id) >= len(c.rses) || c.rses[id] == nil {
			return false
		}
		if at := c.rses[id]; !at.keepsPlain || !at.exhausted && at.reported <= string(name) {
			return false
		}
	}
	return true
}

// hasFewerDecoded is HasFewer for any file.
func (c *CopyCounter) hasFewerDecoded(n int, name []byte, file *FileSummary) (bool, error) {
	replicas, err := file.Replicas()
	c.good = c.good[:0]
	for i := 0; err == nil && file.flags&didWithdrawn == 0 && i < len(replicas) && len(c.good) < n; i++ {
		var good bool
		if good, err = c.isGood(name, &replicas[i]); good {
			c.good = append(c.good, replicas[i].RSE)
		}
	}
	if err == nil && file.flags&didConstituent != 0 && len(c.good) < n {
		err = c.addArchives(n, kv.Ref{Scope: c.scope, Name: string(name)})
	}
	return len(c.good) < n, err
}

func (c *CopyCounter) isGood(name []byte, r *Replica) (bool, error) {
	if int(r.RSE) >= len(c.rses) || c.rses[r.RSE] == nil {
		if err := c.loadRSE(r.RSE); err != nil {
			return false, err
		}
	}
	at := c.rses[r.RSE]
	if verdict, err := c.search.verdictWithoutReports(at.RSE, r); err != nil || verdict != Good {
		return false, err
	}
	if !at.exhausted && at.reported < string(name) {
		if err := c.seekReport(at, string(name)); err != nil {
			return false, err
		}
	}
	if at.reported != string(name) {
		return true, nil
	}
	return c.search.IsGood(kv.Ref{Scope: c.scope, Name: at.reported}, r)
}

func (c *CopyCounter) loadRSE(id uint32) error {
	element, err := rse.SharedByID(c.search.View, id)
	if err != nil {
		return err
	}
	verdict, err := c.search.verdictWithoutReports(element, &Replica{State: command.StateAvailable})
	if err != nil {
		return err
	}
	for len(c.rses) <= int(id) {
		c.rses = append(c.rses, nil)
	}
	c.rses[id] = &countedRSE{RSE: element, keepsPlain: verdict == Good}
	return nil
}

// seekReport finds the first file, from the name from on, whose replica at an RSE was reported as suspicious.
func (c *CopyCounter) seekReport(at *countedRSE, from string) error {
	prefix := kv.AppendID(BadStatePrefix(byte(command.BadStateSuspicious), at.ID), c.scope)
	at.exhausted = true
	return c.search.View.Scan(slices.Concat(prefix, []byte(from)), kv.PrefixEnd(prefix), func(key, _ []byte) (more bool, err error) {
		at.exhausted = false
		at.reported, _, err = kv.ParseText0(key[len(prefix):])
		return false, err
	})
}

// addArchives adds the RSEs with a good copy of an archive that contains a file, until n RSEs are known.
func (c *CopyCounter) addArchives(n int, file kv.Ref) error {
	return ScanArchiveRefs(c.search.View, file, func(ref kv.Ref) (bool, error) {
		archive, err := MustLoad(c.search.View, ref)
		for i := 0; err == nil && !archive.Withdrawn && i < len(archive.Replicas); i++ {
			r := &archive.Replicas[i]
			var good bool
			if good, err = c.search.IsGood(ref, r); good && !slices.Contains(c.good, r.RSE) {
				c.good = append(c.good, r.RSE)
			}
		}
		return len(c.good) < n, err
	})
}
