package txtest

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
)

// ErrStore is the error of a read that fails on purpose.
var ErrStore = errors.New("the store failed")

// Faults runs a command or a query repeatedly, on copies of a store. Run n makes the n-th read fail, and must return
// ErrStore: an ignored error would leave the state half changed, or cause a wrong answer. The last run has no failure,
// and Faults returns its error.
func Faults(t *testing.T, tx *Tx, run func(tx changes.Tx) error) error {
	t.Helper()
	for failing := 1; ; failing++ {
		f := &faultyTx{Tx: tx.Clone(), failing: failing}
		err := run(f)
		if f.reads < failing {
			return err
		}
		require.ErrorIs(t, err, ErrStore, "read %d failed", failing)
	}
}

// faultyTx is a Tx of which one read fails.
type faultyTx struct {
	*Tx
	reads, failing int
}

func (f *faultyTx) shouldFail() bool {
	f.reads++
	return f.reads == f.failing
}

func (f *faultyTx) Get(key []byte) ([]byte, bool, error) {
	if f.shouldFail() {
		return nil, false, ErrStore
	}
	return f.Tx.Get(key)
}

// Scan implements View. If this is the read that is set to fail, it returns ErrStore without calling visit.
func (f *faultyTx) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if f.shouldFail() {
		return ErrStore
	}
	return f.Tx.Scan(low, high, visit)
}
