package console

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/slots"
)

func TestPagesOfOneAccountLeaveSlotsToOthers(t *testing.T) {
	c := &Console{slots: newPageSlots(16)}
	take := func(ctx context.Context, account, path string) error {
		p := &page{console: c, w: httptest.NewRecorder(), r: httptest.NewRequestWithContext(ctx, http.MethodGet, Root+path, nil), Account: account}
		_, err := p.takeSlot()
		return err
	}
	require.NoError(t, take(t.Context(), "eve", "search"))
	short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	err := take(short, "eve", "search")
	require.Equal(t, http.StatusTooManyRequests, statusOf(err))
	require.ErrorContains(t, err, "--max-long-reads")
	require.NoError(t, take(t.Context(), "eve", "changes/next"))
	require.NoError(t, take(t.Context(), "ann", "search"))
}

func TestSearchOfALongTextAsksNothing(t *testing.T) {
	p := &page{r: httptest.NewRequest(http.MethodGet, searchPath(strings.Repeat("<", 2000)), nil)} // it has no API to ask
	require.Equal(t, http.StatusBadRequest, statusOf(showSearch(p)))
	require.NoError(t, checkSearched("davs://h/"+strings.Repeat("x", 4000)))
}

func TestSearchesOfAnAccountTakeTurns(t *testing.T) {
	c := &Console{searches: slots.New(1, 0)}
	search := func(ctx context.Context, account string) *page {
		return &page{console: c, w: httptest.NewRecorder(), r: httptest.NewRequestWithContext(ctx, http.MethodGet, searchPath("x"), nil), Account: account}
	}
	for _, account := range []string{"eve", "ann"} {
		_, err := search(t.Context(), account).takeSearchTurn()
		require.NoError(t, err)
	}
	short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	require.Equal(t, http.StatusTooManyRequests, statusOf(showSearch(search(short, "eve"))))
}
