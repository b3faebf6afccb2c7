package rucio

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

func TestBodiesWithManyKeys(t *testing.T) {
	object := func(keys int, format string) []byte {
		var b strings.Builder
		b.WriteString(`{"dids": []`)
		for i := range keys - 1 {
			fmt.Fprintf(&b, format, i)
		}
		return []byte(b.String() + "}")
	}
	for format, most := range map[string]int{
		`, "k%d": 1`:             MaxKeys,
		`, "\\\"%d\\" : {}`:      MaxKeys,
		`, "k%d": {"a": [null]}`: MaxKeys / 2,
	} {
		require.Equal(t, command.CodeOK, command.CodeOf(CheckBody(object(most, format), MaxKeys)), format)
		require.Equal(t, command.CodeTooManyItems, command.CodeOf(CheckBody(object(most+2, format), MaxKeys)), format)
	}
	texts := strings.Repeat(`"a\":b:c", `, 2*MaxKeys)
	require.NoError(t, CheckBody([]byte(`["`+strings.Repeat(":", 5*MaxKeys)+`", `+texts+`"x"]`), MaxKeys), "only keys count")
	require.NoError(t, CheckBody([]byte(strings.Repeat(`"a\`, 2*MaxKeys)), MaxKeys), "what is no JSON is refused elsewhere")
}

func TestLoneSurrogates(t *testing.T) {
	for body, lone := range map[string]bool{
		``: false, `{"a": "plain"}`: false, `"\u00e9"`: false, `"\ud83d\ude00"`: false, `"\\ud800"`: false, `"\\\\ud800"`: false,
		`"\ud800"`: true, `"\uD800"`: true, `"\udc00"`: true, `"\ud800x"`: true, `"\ud800\ud800"`: true, `"\ud83d\ude00\udfff"`: true,
		`"\\\ud800"`: true, `"\ud800\n"`: true, `\`: false, `"\ud8`: false, `"\ud800`: true,
	} {
		require.Equal(t, lone, indexLoneSurrogate([]byte(body)) >= 0, body)
	}
}
