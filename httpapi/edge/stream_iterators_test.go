package edge

import (
	"testing"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// keepingView keeps iterators until they are released.
type keepingView struct {
	manyView
	keeps bool
}

func (v *keepingView) ReleaseIterators() error {
	v.keeps = false
	return nil
}

// keptRecorder records, for each write to the client, whether a view keeps iterators.
type keptRecorder struct {
	gin.ResponseWriter
	view *keepingView
	kept []bool
}

func (w *keptRecorder) Write(b []byte) (int, error) {
	w.kept = append(w.kept, w.view.keeps)
	return len(b), nil
}

func (*keptRecorder) Flush() {}

func TestReadKeepsNoIteratorsWhileItSends(t *testing.T) {
	store := &keepingView{}
	for _, opened := range []state.View{store, &confinedView{opened: store}} {
		s, writer := newRouteServer(t, nil), &keptRecorder{view: store}
		s.route(Get("/list", func(req *Request) {
			writer.ResponseWriter, req.Writer = req.Writer, writer
			v := newQueryView(req.Context(), opened, time.Hour)
			v.req = req
			st := req.StreamQuery(TypeLines, v, nil)
			for _, size := range []int{streamBuffer, streamBuffer, 1} {
				store.keeps = true
				require.NoError(t, st.Line(append(st.Open(), make([]byte, size)...)))
			}
			st.Finish(nil)
		}))
		s.Do("GET", "/list", "", apitest.As("ann"))
		require.Equal(t, []bool{false, false, false}, writer.kept)
	}
}
