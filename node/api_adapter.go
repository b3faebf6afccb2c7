package node

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// reader adapts the state machine to state.Reader, for package httpapi.
type reader struct{ *fsm.Machine }

func (r reader) View() (state.View, error) {
	v, err := r.Machine.View()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", state.ErrStopped, err)
	}
	return view{v}, nil
}

// view adapts a view of the state machine to state.View.
type view struct{ *fsm.View }

// Close implements state.View. It ignores the error, because any fault found while closing a read has
// already stopped the state machine.
func (v view) Close() { _ = v.View.Close() }

// operatedCluster is the cluster as the routes for operators see it.
type operatedCluster struct {
	*cluster.Member
	moreFlags []string
}
