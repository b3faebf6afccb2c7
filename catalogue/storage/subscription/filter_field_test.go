package subscription_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
	"github.com/dapple-catalogue/dapple/command"
)

// Each filter alone decides about two datasets, one of them with metadata.
func TestFiltersSeeEveryFieldOfADID(t *testing.T) {
	for filter, want := range map[string]struct{ plain, full bool }{
		`{"is_open": true}`:                              {true, true},
		`{"is_open": "True"}`:                            {true, true},
		`{"monotonic": [true]}`:                          {false, true},
		`{"monotonic": ["None", "0"]}`:                   {true, false},
		`{"transient": ["None", "0"]}`:                   {true, false},
		`{"transient": ["False"]}`:                       {true, false},
		`{"transient": "1"}`:                             {false, true},
		`{"is_archive": ["False"]}`:                      {true, true},
		`{"hidden": false}`:                              {true, true},
		`{"project": [null]}`:                            {true, false},
		`{"project": ["None"]}`:                          {true, false},
		`{"project": ["(?!None)"]}`:                      {false, true},
		`{"datatype": ["A"]}`:                            {false, true},
		`{"datatype": ["OD"]}`:                           {false, false},
		`{"run_number": [26]}`:                           {false, true},
		`{"length": [null], "bytes": "None"}`:            {true, true},
		`{"events": "None"}`:                             {true, true},
		`{"created_at": "1970-01-01 00:"}`:               {true, true},
		`{"eol_at": "2030-01-01"}`:                       {false, true},
		`{"name": "pl"}`:                                 {true, false},
		`{"account": ["other"]}`:                         {false, false},
		`{"did_type": ["DATASET", "FILE"]}`:              {true, true},
		`{"own": ["x"]}`:                                 {false, true},
		`{"own": [true]}`:                                {false, false},
		`{"min_avg_file_size": 1}`:                       {true, true},
		`{"availability": "AVAIL", "obsolete": "False"}`: {true, true},
	} {
		t.Run(filter, func(t *testing.T) {
			s := newStore(t)
			s.subscribe("f", filter, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
			done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{
				{Scope: "s", Name: "plain", Type: uint32(command.TypeDataset)},
				{Scope: "s", Name: "full", Type: uint32(command.TypeDataset), Monotonic: true, Meta: map[string]string{
					"project": `"data26"`, "datatype": `"AOD"`, "run_number": `261`, "transient": `true`, "eol_at": `"2030-01-01"`, "own": `"xy"`,
				}},
			}})
			require.Equal(t, want.plain, len(s.rules("plain")) == 1, "plain")
			require.Equal(t, want.full, len(s.rules("full")) == 1, "full")
		})
	}
}

func TestFiltersThatNeverMatchAreRefused(t *testing.T) {
	s := newStore(t)
	add := func(filter string) error {
		wanted, err := proto.Marshal(&command.RuleOptions{RseExpression: "ONE", Copies: 1})
		require.NoError(t, err)
		s.at.Revision++
		_, err = subscription.Add(s.tx.Clone(), s.at, &command.AddSubscription{Account: "root", Name: "x", Id: make([]byte, 16), Options: &command.SubscriptionOptions{
			Filter: &filter, Rules: new("[]"), Wanted: [][]byte{wanted},
		}})
		return err
	}
	bad := map[string]string{
		`{"did_type": ["DATASETS"]}`:    "'did_type' is DATASET or CONTAINER for a dataset or container, not DATASETS",
		`{"did_type": "FILE"}`:          "not FILE",
		`{"transient": ["maybe"]}`:      "'transient' is True or False for a dataset or container, not maybe",
		`{"complete": true}`:            "'complete' is None",
		`{"run_number": ["many", "x"]}`: "'run_number' is a number, not many or x",
		`{"created_at": "yesterday"}`:   "'created_at' is a time such as 2006-01-02 15:04:05, not yesterday",
		`{"scope": []}`:                 "'scope' has no value",
		`{"lifetime": [1]}`:             "'lifetime' is no field of a DID",
		`{"a.b": [1]}`:                  "'a.b' cannot be a key of metadata",
		`{"min_avg_file_size": "big"}`:  "must be a number of bytes",
	}
	for filter, why := range bad {
		require.ErrorContains(t, add(filter), why, filter)
		require.Equal(t, command.CodeInvalidObject, command.CodeOf(add(filter)))
	}
	kv.PutFeatureLevel(s.tx, kv.Level8)
	for filter := range bad {
		require.NoError(t, add(filter), "earlier logs replay as they did: %s", filter)
	}
}

// Filters that earlier versions took still work.
func TestFilterOfAnEarlierLevel(t *testing.T) {
	s := newStore(t)
	kv.PutFeatureLevel(s.tx, kv.Level8)
	s.subscribe("t", `{"transient": ["False"]}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	s.subscribe("never", `{"transient": ["maybe"]}`, &command.RuleOptions{RseExpression: "TWO", Copies: 1})
	require.Empty(t, s.make("s", "before", nil), "only what is set counted")
	kv.PutFeatureLevel(s.tx, kv.Level9)
	require.Equal(t, []string{"ONE"}, s.make("s", "after", nil))
	done(s, subscription.Update, &command.UpdateSubscription{Account: "root", Name: "never", Options: &command.SubscriptionOptions{Comment: new("still")}})
}

func TestAverageSizeCountsOnceADatasetIsClosed(t *testing.T) {
	s := newStore(t)
	s.subscribe("big", `{"min_avg_file_size": 100, "campaign": ["x"]}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	for name, size := range map[string]uint64{"small": 10, "big": 100} {
		s.make("s", name, nil)
		file := &command.NewFile{Scope: "s", Name: name + ".f", Bytes: size}
		done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "TWO", Files: []*command.NewFile{file}})
		done(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{{Scope: "s", Name: name, Children: []*command.Child{{File: file}}}}})
		done(s, catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: name})
		s.edit(name, map[string]string{"campaign": `"x"`})
	}
	s.settle()
	require.Empty(t, s.rules("small"))
	require.Len(t, s.rules("big"), 1)
}
