package replicas

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

func TestListedSchemes(t *testing.T) {
	for raw, want := range map[string][]string{
		`null`:            nil,
		`""`:              nil,
		`[]`:              {},
		`"root"`:          {"root"},
		`"root,davs"`:     {"root", "davs"},
		`["root","davs"]`: {"root", "davs"},
	} {
		got, err := listedSchemes(rucio.Object{"schemes": json.RawMessage(raw)}, 2)
		require.NoError(t, err, raw)
		require.Equal(t, want, got, raw)
	}
	for raw, want := range map[string]command.Code{
		`7`: command.CodeInvalidObject, `{}`: command.CodeInvalidObject, `[1]`: command.CodeInvalidObject,
		`[null]`: command.CodeInvalidObject, `["a","b","c"]`: command.CodeTooManyItems,
	} {
		_, err := listedSchemes(rucio.Object{"schemes": json.RawMessage(raw)}, 2)
		require.Equal(t, want, edge.CodeOf(err), raw)
	}
}
