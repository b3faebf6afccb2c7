package copycmd

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPutWarnsOfListsAndUnclearDates(t *testing.T) {
	o := newOutputs(t)
	put := func(args ...string) string {
		return o.put(0, "aca", append([]string{"lab:all", "--rse", "FREE"}, args...)...)
	}
	assert.Regexp(t, `warning: a=\["raw","qc"\] is stored as one text.*--meta-file`, put("--meta", `a=["raw","qc"]`))
	o.requireOutput("aca", `["[\"raw\",\"qc\"]",null]`)

	folder := tree{"unclear": `{"a": "01/03/2026", "b": ["raw"]}`, "clear": `{"a": "2026-03-01", "b": 20260301}`}.write(t, t.TempDir())
	assert.Regexp(t, `warning: a=01/03/2026 .*YYYY-MM-DD`, put("--meta-file", folder+"/unclear"))
	o.requireOutput("aca", `["01/03/2026",["raw"]]`)
	assert.NotContains(t, put("--meta-file", folder+"/clear"), "warning: a=")
}
