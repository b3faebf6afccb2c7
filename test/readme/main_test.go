package readme

import (
	"os"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// programFolder has only the program. TestMain removes it.
var programFolder string

var buildProgram = sync.OnceValues(func() (string, error) { return testrun.Program(programFolder) })

// sharedProgram returns the path of the program, which is built once for all tests of the package.
func sharedProgram(t *testing.T) string {
	t.Helper()
	program, err := buildProgram()
	require.NoError(t, err)
	return program
}

func TestMain(m *testing.M) {
	var err error
	if programFolder, err = os.MkdirTemp("", "dapple-readme-"); err != nil {
		panic(err)
	}
	code := m.Run()
	os.RemoveAll(programFolder)
	os.Exit(code)
}
