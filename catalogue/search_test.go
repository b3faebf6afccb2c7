package catalogue_test

import (
	"iter"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
)

// always lets a search go on.
func always() error { return nil }

func searchStore(t *testing.T) *didStore {
	s := newDIDStore(t)
	s.files("f1", "f2", "data.1")
	s.collections(command.TypeDataset, "ds1", "ds2", "other")
	s.collections(command.TypeContainer, "cont", "ds_top")
	s.attach("ds1", "f1", "f2")
	s.attach("cont", "ds1", "ds2")
	s.attach("ds_top", "cont")
	didDo(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "ds1"})
	didDo(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{
		{Scope: "s", Name: "ds1", Set: map[string]string{"campaign": `"mc26"`, "quality": `5`}},
		{Scope: "s", Name: "ds2", Set: map[string]string{"campaign": `"mc25"`, "run_number": `7`, "quality": `"good"`, "checked": `true`}},
		{Scope: "s", Name: "f1", Set: map[string]string{"guid": `"0123456789abcdef0123456789abcdef"`, "events": `100`}},
	}})
	didDo(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{
		{Scope: "s", Name: "f1", Set: map[string]string{"panda_id": `9007199254740993`, "big": `9007199254740993`, "mark": `"x"`}},
		{Scope: "s", Name: "f2", Set: map[string]string{"panda_id": `9007199254740992`, "big": `9007199254740992`}},
		{Scope: "s", Name: "ds1", Set: map[string]string{"mark": `"x"`}},
		{Scope: "s", Name: "cont", Set: map[string]string{"mark": `"x"`}},
	}})
	return s
}

func TestSearch(t *testing.T) {
	requireSearches(t, searchStore(t))
}

// A search finds the same with the index of collections.
func TestSearchWithIndex(t *testing.T) {
	s := searchStore(t)
	s.indexAll()
	requireSearches(t, s)
}

func requireSearches(t *testing.T, s *didStore) {
	t.Helper()
	for name, c := range map[string]struct {
		groups  [][]query.Condition
		options query.SearchOptions
		want    []string
	}{
		"collections":        {[][]query.Condition{{}}, query.SearchOptions{}, []string{"cont", "ds1", "ds2", "ds_top", "other"}},
		"datasets":           {[][]query.Condition{{}}, query.SearchOptions{Type: "DATASET"}, []string{"ds1", "ds2", "other"}},
		"all":                {[][]query.Condition{{{Key: "name", Value: "*"}}}, query.SearchOptions{Type: "all"}, []string{"cont", "data.1", "ds1", "ds2", "ds_top", "f1", "f2", "other"}},
		"exact name":         {[][]query.Condition{{{Key: "name", Value: "ds1"}}}, query.SearchOptions{}, []string{"ds1"}},
		"wildcard":           {[][]query.Condition{{{Key: "name", Value: "d*1"}}}, query.SearchOptions{Type: "all"}, []string{"data.1", "ds1"}},
		"underscore":         {[][]query.Condition{{{Key: "name", Value: "ds_*"}}}, query.SearchOptions{}, []string{"ds_top"}},
		"not the name":       {[][]query.Condition{{{Key: "name.ne", Value: "ds*"}}}, query.SearchOptions{}, []string{"cont", "other"}},
		"limit":              {[][]query.Condition{{{Key: "name", Value: "ds*"}}}, query.SearchOptions{Limit: 2}, []string{"ds1", "ds2"}},
		"groups":             {[][]query.Condition{{{Key: "name", Value: "ds1"}}, {{Key: "name", Value: "o*"}}, {{Key: "name", Value: "ds1"}}}, query.SearchOptions{}, []string{"ds1", "other"}},
		"type of a group":    {[][]query.Condition{{{Key: "name", Value: "ds1"}}, {{Key: "type", Value: "FILE"}, {Key: "name", Value: "f*"}}}, query.SearchOptions{}, []string{"ds1", "f1", "f2"}},
		"length":             {[][]query.Condition{{{Key: "length", Value: "2"}}}, query.SearchOptions{}, []string{"ds1"}},
		"length over":        {[][]query.Condition{{{Key: "length.gt", Value: "2"}}}, query.SearchOptions{}, nil},
		"length at least":    {[][]query.Condition{{{Key: "length.gte", Value: "2"}}}, query.SearchOptions{}, []string{"ds1"}},
		"bytes of files":     {[][]query.Condition{{{Key: "bytes.lt", Value: "11"}}}, query.SearchOptions{Type: "file"}, []string{"data.1", "f1", "f2"}},
		"text":               {[][]query.Condition{{{Key: "campaign", Value: "mc26"}}}, query.SearchOptions{}, []string{"ds1"}},
		"text ne with none":  {[][]query.Condition{{{Key: "campaign.ne", Value: "mc26"}}}, query.SearchOptions{Type: "dataset"}, []string{"ds2", "other"}},
		"text wildcard":      {[][]query.Condition{{{Key: "campaign", Value: "mc*"}}}, query.SearchOptions{}, []string{"ds1", "ds2"}},
		"number":             {[][]query.Condition{{{Key: "run_number.lte", Value: "7"}}}, query.SearchOptions{}, []string{"ds2"}},
		"default":            {[][]query.Condition{{{Key: "hidden", Value: "False"}}}, query.SearchOptions{Type: "container"}, []string{"cont", "ds_top"}},
		"guid":               {[][]query.Condition{{{Key: "guid", Value: "01234567-89AB-CDEF-0123-456789ABCDEF"}}}, query.SearchOptions{Type: "file"}, []string{"f1"}},
		"created after":      {[][]query.Condition{{{Key: "created_after", Value: "1970-01-01T00:00:01"}, {Key: "name", Value: "cont"}}}, query.SearchOptions{}, []string{"cont"}},
		"created before":     {[][]query.Condition{{{Key: "created_before", Value: "1970-01-01 00:00:01"}}}, query.SearchOptions{}, nil},
		"own number":         {[][]query.Condition{{{Key: "quality.gte", Value: "5"}}}, query.SearchOptions{Type: "dataset"}, []string{"ds1"}},
		"own by type":        {[][]query.Condition{{{Key: "quality.gte", Value: "5"}}}, query.SearchOptions{Type: "file"}, nil},
		"own of any type":    {[][]query.Condition{{{Key: "mark", Value: "x"}}}, query.SearchOptions{Type: "-"}, []string{"cont", "ds1", "f1"}},
		"own, type in group": {[][]query.Condition{{{Key: "mark", Value: "x"}, {Key: "type", Value: "container"}}, {{Key: "mark", Value: "x"}, {Key: "type", Value: "FILE"}}}, query.SearchOptions{Type: "dataset"}, []string{"cont", "f1"}},
		"own and scope":      {[][]query.Condition{{{Key: "mark", Value: "x"}, {Key: "scope", Value: "s"}}}, query.SearchOptions{Type: "dataset"}, []string{"ds1"}},
		"own and name":       {[][]query.Condition{{{Key: "mark", Value: "x"}, {Key: "name", Value: "*1"}}}, query.SearchOptions{Type: "all"}, []string{"ds1", "f1"}},
		"own exactly":        {[][]query.Condition{{{Key: "big", Value: "9007199254740993"}}}, query.SearchOptions{Type: "all"}, []string{"f1"}},
		"own above":          {[][]query.Condition{{{Key: "big.gt", Value: "9007199254740992"}}}, query.SearchOptions{Type: "all"}, []string{"f1"}},
		"scope":              {[][]query.Condition{{{Key: "scope", Value: "s"}, {Key: "name", Value: "ds1"}}}, query.SearchOptions{}, []string{"ds1"}},
		"scope twice":        {[][]query.Condition{{{Key: "scope", Value: "s"}, {Key: "scope", Value: "*"}, {Key: "name", Value: "ds1"}}}, query.SearchOptions{}, []string{"ds1"}},
		"two scopes":         {[][]query.Condition{{{Key: "scope", Value: "s"}, {Key: "scope", Value: "a"}}}, query.SearchOptions{}, nil},
		"another scope":      {[][]query.Condition{{{Key: "scope", Value: "a"}}}, query.SearchOptions{}, nil},
		"not the scope":      {[][]query.Condition{{{Key: "scope.ne", Value: "s"}}}, query.SearchOptions{}, nil},
		"big number":         {[][]query.Condition{{{Key: "panda_id", Value: "9007199254740993"}}}, query.SearchOptions{Type: "all"}, []string{"f1"}},
		"big number above":   {[][]query.Condition{{{Key: "panda_id.gt", Value: "9007199254740992"}}}, query.SearchOptions{Type: "all"}, []string{"f1"}},
		"big number below":   {[][]query.Condition{{{Key: "panda_id.lte", Value: "9007199254740992.5"}}}, query.SearchOptions{Type: "all"}, []string{"f2"}},
		"offset":             {[][]query.Condition{{{Key: "name", Value: "ds*"}}}, query.SearchOptions{Offset: 1}, []string{"ds2", "ds_top"}},
		"offset and limit":   {[][]query.Condition{{{Key: "name", Value: "ds*"}}}, query.SearchOptions{Offset: 1, Limit: 1}, []string{"ds2"}},
		"offset beyond":      {[][]query.Condition{{{Key: "name", Value: "ds*"}}}, query.SearchOptions{Offset: 9}, nil},
		"recursive offset":   {[][]query.Condition{{{Key: "name", Value: "ds_top"}}}, query.SearchOptions{Recursive: true, Offset: 1, Limit: 2}, []string{"cont", "ds1"}},
		"mixed":              {[][]query.Condition{{{Key: "mark", Value: "x"}, {Key: "campaign", Value: "mc*"}}}, query.SearchOptions{MixedKeys: true}, []string{"ds1"}},
		"mixed and ordered":  {[][]query.Condition{{{Key: "big.gte", Value: "1"}, {Key: "events.lt", Value: "101"}}}, query.SearchOptions{MixedKeys: true}, []string{"f1"}},
		"mixed, ne of each":  {[][]query.Condition{{{Key: "mark.ne", Value: "y"}, {Key: "campaign.ne", Value: "mc26"}}}, query.SearchOptions{MixedKeys: true}, []string{"cont", "f1"}},
		"mixed, none":        {[][]query.Condition{{{Key: "mark", Value: "None"}, {Key: "bytes.lt", Value: "11"}}}, query.SearchOptions{MixedKeys: true}, []string{"data.1", "f2"}},
		"mixed groups":       {[][]query.Condition{{{Key: "quality", Value: "good"}}, {{Key: "project", Value: "None"}, {Key: "name", Value: "o*"}}}, query.SearchOptions{MixedKeys: true}, []string{"ds2", "other"}},
		"own text":           {[][]query.Condition{{{Key: "quality", Value: "good"}}}, query.SearchOptions{}, []string{"ds2"}},
		"own boolean":        {[][]query.Condition{{{Key: "checked", Value: "True"}}}, query.SearchOptions{}, []string{"ds2"}},
		"own ne wants a key": {[][]query.Condition{{{Key: "quality.ne", Value: "bad"}}}, query.SearchOptions{}, []string{"ds1", "ds2"}},
		"recursive":          {[][]query.Condition{{{Key: "name", Value: "ds_top"}}}, query.SearchOptions{Type: "all", Recursive: true}, []string{"ds_top", "cont", "ds1", "ds2", "f1", "f2"}},
		"recursive by type":  {[][]query.Condition{{{Key: "name", Value: "ds_top"}}}, query.SearchOptions{Recursive: true}, []string{"ds_top", "cont", "ds1", "ds2"}},
		"recursive limited":  {[][]query.Condition{{{Key: "name", Value: "ds_top"}}}, query.SearchOptions{Recursive: true, Limit: 2}, []string{"ds_top", "cont"}},
	} {
		t.Run(name, func(t *testing.T) {
			if c.options.Type == "-" {
				c.options.Type = ""
			}
			search, err := query.NewSearch("s", c.groups, c.options)
			require.NoError(t, err)
			var got []string
			for found, err := range search.DIDs(s.tx, always) {
				require.NoError(t, err)
				require.NotZero(t, found.Created)
				got = append(got, found.Name)
			}
			require.Equal(t, c.want, got)
		})
	}
	nowhere, err := query.NewSearch("nowhere", [][]query.Condition{nil}, query.SearchOptions{Type: "all"})
	require.NoError(t, err)
	none, err := kv.Collect(nowhere.DIDs(s.tx, always))
	require.NoError(t, err)
	require.Empty(t, none)
}

func TestSearchRefusals(t *testing.T) {
	for name, c := range map[string]struct {
		group []query.Condition
		t     string
		code  command.Code
	}{
		"type":               {nil, "thing", command.CodeUnsupportedOperation},
		"type of own keys":   {[]query.Condition{{Key: "mark", Value: "x"}}, "thing", command.CodeUnsupportedOperation},
		"ordered scope":      {[]query.Condition{{Key: "scope.gt", Value: "s"}}, "all", command.CodeInvalidFilter},
		"type in the group":  {[]query.Condition{{Key: "type", Value: "thing"}}, "all", command.CodeUnsupportedOperation},
		"operator":           {[]query.Condition{{Key: "name.like", Value: "x"}}, "all", command.CodeInvalidFilter},
		"two operators":      {[]query.Condition{{Key: "length.gt.lt", Value: "1"}}, "all", command.CodeInvalidFilter},
		"empty operator":     {[]query.Condition{{Key: "name.", Value: "1"}}, "all", command.CodeInvalidFilter},
		"ordered name":       {[]query.Condition{{Key: "name.gt", Value: "x"}}, "all", command.CodeInvalidFilter},
		"ordered wildcard":   {[]query.Condition{{Key: "campaign.gt", Value: "x*"}}, "all", command.CodeInvalidFilter},
		"wildcard in number": {[]query.Condition{{Key: "length", Value: "1*"}}, "all", command.CodeInvalidFilter},
		"number":             {[]query.Condition{{Key: "length", Value: "x"}}, "all", command.CodeInvalidFilter},
		"infinite":           {[]query.Condition{{Key: "length", Value: "inf"}}, "all", command.CodeInvalidFilter},
		"boolean":            {[]query.Condition{{Key: "hidden", Value: "perhaps"}}, "all", command.CodeInvalidFilter},
		"date":               {[]query.Condition{{Key: "created_after", Value: "yesterday"}}, "all", command.CodeInvalidFilter},
		"twice":              {[]query.Condition{{Key: "created_after", Value: "2026-01-01"}, {Key: "created_at.gte", Value: "2026-01-01"}}, "all", command.CodeInvalidFilter},
		"lifetime":           {[]query.Condition{{Key: "lifetime", Value: "1"}}, "all", command.CodeKeyNotFound},
		"mixed":              {[]query.Condition{{Key: "own", Value: "1"}, {Key: "campaign", Value: "x"}}, "all", command.CodeInvalidMetadata},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := query.NewSearch("s", [][]query.Condition{c.group}, query.SearchOptions{Type: c.t})
			require.Equal(t, c.code, command.CodeOf(err), "%v", err)
		})
	}
}

func TestListedDIDs(t *testing.T) {
	s := searchStore(t)
	type row struct {
		name, parent string
		level        int
	}
	list := func(dids iter.Seq2[query.ListedDID, error]) []row {
		var all []row
		for r, err := range dids {
			require.NoError(t, err)
			parent := ""
			if r.Parent != nil {
				parent = r.Parent.Name
			}
			all = append(all, row{name: r.Name, parent: parent, level: r.Level})
		}
		return all
	}
	require.Equal(t, []row{{name: "data.1", parent: "", level: 0}, {name: "ds_top", parent: "", level: 0}, {name: "other", parent: "", level: 0}}, list(query.InScope(s.tx, "s", false)))
	require.Equal(t, []row{
		{name: "data.1", parent: "", level: 0}, {name: "ds_top", parent: "", level: 0}, {name: "cont", parent: "ds_top", level: 1}, {name: "ds1", parent: "cont", level: 2}, {name: "ds2", parent: "cont", level: 2}, {name: "f1", parent: "ds1", level: 3}, {name: "f2", parent: "ds1", level: 3}, {name: "other", parent: "", level: 0},
	}, list(query.InScope(s.tx, "s", true)))
	require.Equal(t, []row{{name: "ds1", parent: "cont", level: 1}, {name: "ds2", parent: "cont", level: 1}}, list(query.Under(s.tx, "s", "cont", false)))
	require.Empty(t, list(query.InScope(s.tx, "nowhere", true)))
	_, err := kv.Collect(query.Under(s.tx, "s", "no", false))
	require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err))
}
