package share

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// Cost is an amount of work in the units of the limits on one command.
type Cost struct {
	// Records are the records that are read or written. Objects are the written records and the counts of
	// kv.CountObjects. Bytes are the written bytes.
	Records, Objects, Bytes int
}

// Foresee refuses the running command now if it would exceed a limit after the further cost that estimate returns. The
// estimate must be a lower bound. Neither it nor its reads are charged, so Foresee refuses no command that would have
// passed. The estimate's reads must therefore be few. In a view without limits, Foresee does nothing.
func Foresee(v kv.View, estimate func() (Cost, error)) error {
	if limited, ok := v.(interface {
		Foresee(estimate func() (Cost, error)) error
	}); ok {
		return limited.Foresee(estimate)
	}
	return nil
}
