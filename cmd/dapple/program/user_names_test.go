package program

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestAnUnknownNameAmongSeveralFails(t *testing.T) {
	t.Parallel()
	do := asRoot(t)
	do(0, "import", "--create", "--dataset", "lab:set", writeFile(t, "did,size,rse\nlab:a,1,R\nlab:b,1,R\n"))
	do(0, "did", "add", "lab:empty")
	do(0, "replica", "list", "lab:a", "lab:empty", "lab:set", "lab:a")
	out, said := do(cli.ExitNotFound, "replica", "list", "lab:a", "lab:typo", "lab:b", "none:c")
	require.Contains(t, out, "lab:b")
	require.Contains(t, said, "not found: lab:typo, none:c")
	for _, command := range []string{
		"replica list --json --limit 1", "did add lab:new", "did attach lab:empty", "did detach lab:set", "did delete", "replica delete R", "rse release R",
		"trash list", "trash restore", "trash empty", "subscription touch",
	} {
		_, said = do(cli.ExitNotFound, strings.Fields(command+" lab:a lab:typo")...)
		require.Contains(t, said, "typo", command)
	}
}

func TestNoHintRepeatsTheGivenName(t *testing.T) {
	t.Parallel()
	do := asRoot(t)
	do(0, "import", "--create", writeFile(t, "did,size,rse\nlab:file1,1,R\nlab:file2,1,R\n"))
	do(0, "did", "add", "lab:set", "lab:file2")
	_, said := do(cli.ExitNotFound, "did", "detach", "lab:set", "lab:file1")
	require.NotContains(t, said, "did you mean")
}

func TestAnIPv6AddressKeepsItsBrackets(t *testing.T) {
	t.Parallel()
	do := asRoot(t)
	do(0, "rse", "add", "V6", "--protocol", "http://[::1]:8000/data")
	do(0, "import", "--create", writeFile(t, "did,size,rse\nlab:a,1,V6\n"))
	out, _ := do(0, "replica", "list", "lab:a")
	require.Contains(t, out, "http://[::1]:8000/data/lab/")
	do(0, "replica", "suspicious", "--reason", "slow", strings.TrimSpace(out[strings.Index(out, "http://"):]))
	do(0, "rse", "protocol", "V6", "--delete", "http://[::1]:8000/data")
}
