package console

import (
	"net/url"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// verification says when the replicas of an RSE, a dataset or a file were last verified.
type verification struct {
	Sums []client.Verification
	// Uncounted is set if counting the replicas timed out.
	Uncounted bool
}

// At returns the verification totals of an RSE, or nil if it has no available replicas.
func (v verification) At(rse string) *client.Verification {
	if i := slices.IndexFunc(v.Sums, func(sum client.Verification) bool { return sum.RSE == rse }); i >= 0 {
		return &v.Sums[i]
	}
	return nil
}

// readVerification requests the counts of replicas by when they were last verified. It has a time limit, because
// the node reads the record of every file that it counts.
func (p *page) readVerification(limit time.Duration, query url.Values) (v verification, err error) {
	v.Uncounted, err = p.withTimeout(limit, func() (err error) {
		v.Sums, _, err = readList[client.Verification](p.shown(), "/verification", query)
		return err
	})
	return v, err
}
