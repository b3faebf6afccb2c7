package copycmd

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGetRefusesStandardOutput(t *testing.T) {
	_, _, err := (&Get{Arguments: []string{"lab:file", "-"}}).parseArguments()
	require.ErrorContains(t, err, "standard output")
}
