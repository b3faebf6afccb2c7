package replicas

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// headerUnmatched has the number of PFNs that name no replica. Rucio's response has no place for it.
const headerUnmatched = "X-Dapple-Unmatched"

// reportUnmatched sets headerUnmatched for a command that has succeeded at a log index. The command has taken effect,
// so a failure of the store only omits the header. withheld is the number of texts that the command has left out.
func reportUnmatched(req *edge.Request, c *command.DeclareBadPFNs, index uint64, withheld int) {
	unmatched, err := countUnmatched(req, c, index)
	if errors.Is(err, context.Canceled) { // the client has left
		return
	}
	if err != nil {
		req.Logger().Warn("the unmatched PFNs of a declaration cannot be counted", "error", err)
		return
	}
	req.Header(headerUnmatched, strconv.Itoa(unmatched+withheld))
}

func countUnmatched(req *edge.Request, c *command.DeclareBadPFNs, index uint64) (unmatched int, err error) {
	if req.Shared.Reader().AppliedIndex() >= index { // waiting for the index would take longer than the lookups
		mayBeStored, err := req.ReadLocal(func(v kv.View) (bool, error) { return mayHaveStoredPFNs(v, c) })
		if err != nil {
			return 0, err
		}
		if !mayBeStored {
			return 0, nil
		}
	}

	err = withUnmatched(req, c.Pfns, true, func(d *declaredURLs, first int) error {
		for _, pfn := range c.Pfns[first:] {
			if err := d.ctx.Err(); err != nil {
				return err
			}

			matches, err := d.matchesPFN(pfn)
			if err != nil {
				return err
			}
			if !matches {
				unmatched++
			}
		}
		return nil
	})
	return unmatched, err
}

// mayHaveStoredPFNs returns false if the catalogue has no record under any of a command's PFNs. Apply stores one for each
// PFN that matches nothing. It reads at most as many records as there are PFNs.
func mayHaveStoredPFNs(v kv.View, c *command.DeclareBadPFNs) (mayHave bool, err error) {
	if len(c.Pfns) == 0 {
		return false, nil
	}
	clean := make([]string, len(c.Pfns))
	for i, pfn := range c.Pfns {
		clean[i] = rse.CleanPFN(pfn)
	}

	state, read := byte(c.State), 0
	prefix := did.BadPFNKey(state, "")
	err = v.Scan(did.BadPFNKey(state, slices.Min(clean)), did.BadPFNKey(state, slices.Max(clean)+"\x00"), func(key, _ []byte) (bool, error) {
		if read == 0 {
			slices.Sort(clean)
		}
		read++

		_, isNamed := slices.BinarySearch(clean, string(key[len(prefix):]))
		mayHave = isNamed || read >= len(clean)
		return !mayHave, nil
	})
	return mayHave, err
}
