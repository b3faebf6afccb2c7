package console

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

func TestPagesOfOneAccountLeaveSlotsToOthers(t *testing.T) {
	c := &Console{Config: Config{LongReads: 16}, slots: newPageSlots(16)}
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
	require.ErrorContains(t, err, "--max-long-reads (4), and a quarter of that for one account (1)")
	require.NoError(t, take(t.Context(), "eve", "backup"))
	require.NoError(t, take(t.Context(), "ann", "search"))
}

func TestLargeFormNamesTheLimit(t *testing.T) {
	err := formError(&http.MaxBytesError{Limit: maxForm})
	require.Equal(t, http.StatusRequestEntityTooLarge, statusOf(err))
	require.ErrorContains(t, err, "the limit of a form is 1048576 bytes")
}

func TestSearchOfALongTextAsksNothing(t *testing.T) {
	p := &page{r: httptest.NewRequest(http.MethodGet, searchPath(strings.Repeat("<", 2000)), nil)} // it has no API to ask
	require.Equal(t, http.StatusBadRequest, statusOf(showSearch(p)))
	require.NoError(t, checkSearched("davs://h/"+strings.Repeat("x", 4000)))
}

func TestAnAccountHasOneSearchAtATime(t *testing.T) {
	c := &Console{searches: &limits.Pool{Share: 1}}
	search := func(ctx context.Context, account string) *page {
		return &page{console: c, w: httptest.NewRecorder(), r: httptest.NewRequestWithContext(ctx, http.MethodGet, searchPath("x"), nil), Account: account}
	}
	for _, account := range []string{"eve", "ann"} {
		_, err := search(t.Context(), account).takeSearchPermit()
		require.NoError(t, err)
	}
	short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	require.Equal(t, http.StatusTooManyRequests, statusOf(showSearch(search(short, "eve"))))
}

// watchedBody calls a function whenever it is read.
type watchedBody struct {
	io.Reader
	reading func()
}

func (b watchedBody) Read(p []byte) (int, error) {
	b.reading()
	return b.Reader.Read(p)
}

// The server awaits the rest of any body before it sends a response, whether the page has read it or not.
func TestSlowSenderHoldsNoSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Console{slots: &limits.Pool{Share: 1}}
		c.API = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"account": "root"}`) })
		isFree := func() bool {
			free, err := (&page{console: c, w: httptest.NewRecorder(), r: httptest.NewRequest(http.MethodGet, Root, nil), Account: "root"}).takeSlot()
			if err == nil {
				free()
			}
			return err == nil
		}
		for _, tc := range []struct{ method, contentType, want string }{
			{http.MethodPost, "application/x-www-form-urlencoded", "b"}, {http.MethodPost, "text/plain", ""}, {http.MethodGet, "", ""},
		} {
			body, held := strings.NewReader("a=b"), false
			r := httptest.NewRequest(tc.method, Root+"actions/x", watchedBody{body, func() { require.True(t, isFree(), tc) }})
			r.Header.Set("Content-Type", tc.contentType)
			r.AddCookie(&http.Cookie{Name: tokenCookie, Value: "token"})
			c.loggedInHandler(func(p *page) error {
				require.Zero(t, body.Len(), tc)
				require.Equal(t, tc.want, p.r.PostForm.Get("a"))
				held = !isFree()
				return nil
			})(httptest.NewRecorder(), r)
			require.True(t, held, tc)
		}
	})
}
