package main

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func timesOf(t *testing.T, events string) string {
	t.Helper()
	found, err := printEvents(io.Discard, strings.NewReader(events))
	require.NoError(t, err)

	var out strings.Builder
	printTimes(&out, found)
	return out.String()
}

func TestTimesComeSlowestFirst(t *testing.T) {
	assert.Equal(t, `
seconds  package
  120.0  slow
    2.5  fast

seconds  test
  100.0  slow.TestFails
    2.0  fast.TestParent
`, timesOf(t, `{"Action":"pass","Package":"fast","Test":"TestParent/child","Elapsed":1.9}
{"Action":"pass","Package":"fast","Test":"TestParent","Elapsed":2}
{"Action":"skip","Package":"fast","Test":"TestSkipped","Elapsed":0}
{"Action":"pass","Package":"fast","Elapsed":2.5}
{"Action":"skip","Package":"untested","Elapsed":0}
{"Action":"fail","Package":"slow","Test":"TestFails","Elapsed":100}
{"Action":"fail","Package":"slow","Elapsed":120}
`))
	assert.Empty(t, timesOf(t, "a line of make\n"))
}

func TestAllPackagesAndTwentyTestsHaveTheirTime(t *testing.T) {
	var events strings.Builder
	for n := 1; n <= 25; n++ {
		fmt.Fprintf(&events, `{"Action":"pass","Package":"p%[1]d","Test":"Test","Elapsed":%[1]d}`+"\n", n)
		fmt.Fprintf(&events, `{"Action":"pass","Package":"p%[1]d","Elapsed":%[1]d}`+"\n", n)
	}

	times := timesOf(t, events.String())
	assert.Contains(t, times, "    1.0  p1\n")
	assert.Equal(t, 20, strings.Count(times, ".Test\n"))
	assert.True(t, strings.HasSuffix(times, "    6.0  p6.Test\n"), times)
}
