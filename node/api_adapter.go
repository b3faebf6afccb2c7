package node

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// reader is the state machine as package httpapi wants to see it.
type reader struct{ *fsm.Machine }

func (r reader) View() (state.View, error) {
	v, err := r.Machine.View()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", state.ErrStopped, err)
	}
	return view{v}, nil
}

// view is a view of the state machine as package httpapi wants to see it.
type view struct{ *fsm.View }

// Close implements state.View. It ignores the error, because any fault found while closing a read has
// already latched the state machine.
func (v view) Close() { _ = v.View.Close() }
