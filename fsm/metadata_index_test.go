package fsm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/confine"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Lists, counts and top lists are the same with the metadata index as without it, after each step of random
// histories that cross the upgrade to feature level 20.
func TestIndexChangesNoResponse(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	happened := map[string]int{}
	for seed := range uint64(4) {
		h := newMetadataHistory(t, seed, happened)
		for step := range 130 {
			if step == 30 {
				require.Equal(t, command.CodeOK, h.as("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level20}).Code)
			}
			h.change()
			h.compare(fmt.Sprintf("seed %d, step %d", seed, step))
		}
	}

	t.Log(happened)
	for _, event := range []string{
		"replacement", "new content after a withdrawal", "restore", "restore of another size", "unfinished removal", "unfinished expiry",
		"key that is being cleared", "restart", "snapshot", "count without records", "refusal of a confined account",
	} {
		require.GreaterOrEqual(t, happened[event], 3, "the histories hardly have this event: %s", event)
	}
}

// The leader gives the entries of level 19 their facts, and the index is in use all the while.
func TestUpgradeLetsTheIndexCoverCounts(t *testing.T) {
	h := newMetadataHistory(t, 0, map[string]int{})
	add := registration("ONE", numbered("f", 0, 100)...)
	for _, file := range add.Files {
		file.Meta = map[string]string{"k": `"x"`}
	}
	h.must(command.TypeAddReplicas, add)
	h.finishBackfill(1000)

	where, err := query.ParseFileConditions(`{"k": "x"}`)
	require.NoError(t, err)
	recordsRead := func(sort query.FileSort) (count, list int) {
		q := query.FolderQuery{Scope: "s", Filter: query.FileFilter{Where: where}}
		v := &recordCounter{View: h.indexed.m.overlay}
		total, err := q.Count(v)
		require.NoError(t, err)
		require.Equal(t, query.FileCount{Files: 100, Bytes: 500}, total)
		require.Zero(t, v.scans, "the index is not in use")

		count, v.records, q.Sort = v.records, 0, sort
		require.NoError(t, q.List(v, func(*query.FolderEntry) error { return nil }))
		return count, v.records
	}
	top := query.FileSort{By: query.ByBytes, Limit: 5}

	h.as("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level20})
	count, _ := recordsRead(top)
	require.GreaterOrEqual(t, count, 100)

	require.Greater(t, h.finishBackfill(30), 5, "a step is bounded")
	count, list := recordsRead(top)
	require.Equal(t, []int{0, 5}, []int{count, list})
	require.NoError(t, invariants.Check(h.indexed.m.overlay))
}

// recordCounter counts the reads of DIDs and metadata, and the scans of DIDs.
type recordCounter struct {
	kv.View
	records, scans int
}

func (c *recordCounter) count(key []byte) {
	if key[0] == kv.TableDID || key[0] == kv.TableMetadata {
		c.records++
	}
}

func (c *recordCounter) Get(key []byte) ([]byte, bool, error) {
	c.count(key)
	return c.View.Get(key)
}

func (c *recordCounter) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	c.count(low)
	if low[0] == kv.TableDID {
		c.scans++
	}
	return c.View.Scan(low, high, visit)
}

// compare checks the invariants of the indexed machine, and asks both machines the same random questions.
func (h *metadataHistory) compare(moment string) {
	indexed, err := h.indexed.m.View()
	require.NoError(h.t, err)
	defer indexed.Close()
	plain, err := h.plain.m.View()
	require.NoError(h.t, err)
	defer plain.Close()

	require.NoError(h.t, invariants.Check(indexed), moment)
	for range 10 {
		q, where := h.question()
		views := [2]kv.View{plain, indexed}
		isConfined := h.IntN(3) == 0
		if isConfined {
			views = [2]kv.View{h.confined(plain), h.confined(indexed)}
		}

		got := responsesTo(q, views[1])
		require.Equal(h.t, responsesTo(q, views[0]), got, "%s: %s %+v", moment, where, q)
		h.count("refusal of a confined account", isConfined && strings.Contains(got, kv.ErrConfined.Error()))

		counter := &recordCounter{View: indexed}
		q.Folders, q.Totals, q.Sort = false, false, query.FileSort{}
		total, err := q.Count(counter)
		require.NoError(h.t, err)
		h.count("count without records", total.Files > 0 && counter.records == 0)
	}
}

func (h *metadataHistory) confined(v kv.View) kv.View {
	access, err := confine.AccessOf(v, "alice")
	require.NoError(h.t, err)
	return &confine.View{Store: v, Access: access}
}

// question returns a random query with a condition that the index can serve.
func (h *metadataHistory) question() (q query.FolderQuery, where string) {
	value := func() string { return strings.Trim(h.pick(historyValues...), "[]") }
	where = fmt.Sprintf("{%s%s}",
		h.pick(`"k": `+value(), `"k.in": [`+value()+`, `+value()+`]`, `"other": `+value()),
		h.pick("", "", "", `, "bytes.gte": 15`, `, "other.ne": `+value(), `, "k.ne": `+value(), `, "name.like": "*1*"`))
	conditions, err := query.ParseFileConditions(where)
	require.NoError(h.t, err)

	q = query.FolderQuery{Scope: h.pick("s", "a"), Prefix: h.pick("", "", "d/"), Folders: h.IntN(4) == 0}
	q.Totals = q.Folders && h.IntN(2) == 0
	q.Sort = query.FileSort{By: h.pick(query.ByName, query.ByBytes, query.ByBytes, query.ByUpdated), Descending: h.IntN(2) == 0, Limit: h.pick(2, 50)}
	q.Filter = h.pick(query.FileFilter{}, query.FileFilter{}, query.FileFilter{}, query.FileFilter{NotRSE: 2}, query.FileFilter{CreatedAfter: new(h.moverTime() / 2)})
	q.Filter.Where = conditions
	return q, where
}

// responsesTo returns the list and the counts of a query as text.
func responsesTo(q query.FolderQuery, v kv.View) string {
	var text strings.Builder
	err := q.List(v, func(e *query.FolderEntry) error {
		switch {
		case e == nil:
		case e.File == nil:
			fmt.Fprintln(&text, e.Name, e.Files, e.Bytes)
		default:
			fmt.Fprintln(&text, e.Name, e.File.Bytes, e.File.MD5)
		}
		return nil
	})
	fmt.Fprintln(&text, err)

	q.Folders, q.Totals, q.Sort = false, false, query.FileSort{}
	total, err := q.Count(v)
	fmt.Fprintln(&text, total, err)

	for _, key := range []string{"k", "other", "bytes"} {
		groups, err := q.CountBy(v, key)
		for _, group := range groups {
			fmt.Fprintln(&text, *group)
		}
		fmt.Fprintln(&text, err)
	}
	return text.String()
}
