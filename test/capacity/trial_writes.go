package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// steps returns all kinds of request. Those that remove a part of the catalogue come after its other uses.
func (t *trial) steps() []trialStep {
	return slices.Concat(metadataSteps(), t.collectionSteps(), t.ruleSteps(), replicaSteps(), readSteps(), t.trashSteps(), removalSteps(),
		otherWriteSteps(), t.bodySteps())
}

func always(text string) func(int) string { return func(int) string { return text } }

// withNumber replaces each # of a text with the number of the request.
func withNumber(text string) func(int) string {
	return func(n int) string { return strings.ReplaceAll(text, "#", fmt.Sprint(n)) }
}

// fullList is withNumber for a body in which a list of the most items replaces the star.
func fullList(body, item string) func(int) string { return someOf(mostItems, body, item) }

func someOf(count int, body, item string) func(int) string {
	text := sync.OnceValue(func() string { return strings.Replace(body, "*", listOf(0, count, item), 1) })
	return func(n int) string { return withNumber(text())(n) }
}

// using sets the parts of the catalogue that some steps need.
func using(parts string, steps []trialStep) []trialStep {
	for i := range steps {
		steps[i].needs = strings.Fields(parts)
	}
	return steps
}

// bodySteps returns the shapes whose bodies take the most memory.
func (t *trial) bodySteps() (steps []trialStep) {
	for i, shape := range bodyShapes(t.maxBody()) {
		text := sync.OnceValue(func() string { return shape.text(fmt.Sprint("s", i, "-#-")) })
		step := trialStep{name: shape.name, route: shape.request, want: shape.alone, body: func(int) string { return text() }}
		if shape.alone == 201 {
			step.body = func(n int) string { return withNumber(text())(n) }
		}
		step.row = map[string]int{"files with long metadata": 40, "random metadata": 150}[shape.name]
		steps = append(steps, step)
	}
	return steps
}

func metadataSteps() []trialStep {
	const bulk, change = "POST /dids/bulkdidsmeta", `"meta":{"run":#}`
	return []trialStep{
		{
			name: "recursive changes", route: "POST /dids/{scope}/{name}/meta/{key}", needs: []string{"sets"}, want: 201, waits: true, row: 10,
			target: func(n int) string { return fmt.Sprintf("/dids/lab/set%d/meta/campaign", n%10) }, body: withNumber(`{"value":"c#","recursive":true}`),
		},
		{name: "change of 60 MB", route: bulk, needs: []string{"heavy"}, want: 201, row: 3, body: fullList(`{"dids":*}`, inLab("heavy%d", change))},
		{name: "largest metadata", route: bulk, needs: []string{"largest"}, want: 201, body: someOf(170, `{"dids":*}`, inLab("largest%d", change))},
		{name: "most stored keys", route: bulk, needs: []string{"keys"}, want: 413, body: someOf(5000, `{"dids":*}`, inLab("keys%d", change))},
	}
}

func (t *trial) collectionSteps() []trialStep {
	const content, one = "/dids/{scope}/{name}/dids", "POST /dids/{scope}/{name}"
	files := someOf(mostItems-1, `{"dids":*}`, inLab(longName))
	return using("long heavy container", []trialStep{
		{name: "new collections", route: "POST /dids", want: 201, body: fullList("*", inLab("new#.%d", `"type":"DATASET","meta":{`+longNote(750)+`}`))},
		{name: "new full dataset", route: one, want: 201, target: withNumber("/dids/lab/full#"), body: someOf(mostItems-1, `{"type":"DATASET","dids":*}`, inLab("heavy%d"))},
		{
			name: "attach", route: "POST " + content, want: 201, once: true, target: always("/dids/lab/second/dids"), body: files,
			prepare: func(ctx context.Context) error { return t.callAll(ctx, `POST /dids/lab/second {"type":"DATASET"}`) },
		},
		{name: "detach", route: "DELETE " + content, want: 200, once: true, target: always("/dids/lab/second/dids"), body: files},
		{
			name: "attach one by one", route: "POST /dids/attachments", want: 201,
			body: someOf(mostItems/2, `{"ignore_duplicate":true,"attachments":*}`, inLab("second", `"dids":[`+inLab(longName)+`]`)),
		},
		{
			name: "sample", route: "POST /dids/sample", want: 201,
			body: withNumber(`{"input_scope":"lab","input_name":"long","output_scope":"lab","output_name":"sample#","nbfiles":9999}`),
		},
		{name: "close", route: "PUT /dids/{scope}/{name}/status", want: 200, once: true, target: always("/dids/lab/container/status"), body: always(`{"open":false}`)},
		{name: "expire", route: "PUT /dids/{scope}/{name}/meta", want: 201, target: withNumber("/dids/lab/full#/meta"), body: always(`{"meta":{"lifetime":0}}`)},
		{name: "resurrect", route: "POST /dids/resurrect", want: 201, body: withNumber("[" + inLab("full#") + "]")},
		{
			name: "files with parents", route: "POST /dirac/addfiles", want: 201,
			body: someOf(500, `{"lfns":*}`, `{"lfn":"/ann/ann/top#/d%d/f","rse":"A",`+fileFields+`,"meta":{`+longNote(12_000)+`}}`),
		},
	})
}

func replicaSteps() []trialStep {
	const atA = `{"rse":"A","files":*}`
	return using("long", []trialStep{
		{name: "further replicas", route: "POST /replicas", want: 201, body: fullList(`{"rse":"C","files":*}`, inLab(longName, fileFields))},
		{
			name: "most refused items", route: "POST /replicas", want: 207, target: always("/replicas?on_error=report"),
			body: fullList(atA, inLab(longName, `"bytes":2`)),
		},
		{name: "states", route: "PUT /replicas", want: 200, body: fullList(atA, inLab(longName, `"state":"A"`))},
		{name: "verified", route: "POST /replicas/verified", want: 200, body: fullList(atA, inLab(longName, fileFields))},
		{name: "tombstones", route: "POST /replicas/tombstone", want: 201, body: fullList(`{"replicas":*}`, inLab(longName, `"rse":"C"`))},
		{name: "no tombstones", route: "PUT /replicas/tombstone", want: 200, body: fullList(`{"replicas":*}`, inLab(longName, `"rse":"C","tombstone":null`))},
		{name: "suspicious", route: "POST /replicas/suspicious", want: 201, body: fullList(`{`+longReason+`,"pfns":*}`, longPFN)},
		{name: "quarantine", route: "POST /replicas/quarantine", want: 200, body: fullList(`{"rse":"A","replicas":*}`, `{"path":"dark/`+longName+`"}`)},
	})
}

var (
	longPFN    = `"davs://localhost:443/C/lab/` + longName + `"`
	longReason = `"reason":"` + strings.Repeat("r", 255) + `"`
)

func removalSteps() []trialStep {
	return using("long heavy", []trialStep{
		{name: "end of quarantine", route: "DELETE /replicas/quarantine", want: 200, body: fullList(`{"rse":"A","replicas":*}`, `{"path":"dark/`+longName+`"}`)},
		{name: "bad replicas", route: "POST /replicas/bad", want: 201, body: fullList(`{`+longReason+`,"replicas":*}`, inLab(longName, `"rse":"C"`))},
		{name: "largest result", route: "POST /replicas/bad/dids", want: 201, row: 40, body: fullList(`{`+longReason+`,"rse":"C","dids":*}`, inLab(longName))},
		{name: "bad PFNs", route: "POST /replicas/bad/pfns", want: 201, body: fullList(`{`+longReason+`,"state":"BAD","pfns":*}`, longPFN)},
		{name: "delete", route: "DELETE /replicas", want: 200, once: true, body: fullList(`{"rse":"A","files":*}`, inLab("heavy%d"))},
	})
}

func otherWriteSteps() []trialStep {
	attributes := numbered(200, `"k%d":"`+strings.Repeat("v", 255)+`"`)
	return []trialStep{
		{name: "import of RSEs", route: "POST /import", want: 201, body: always(`{"rses":{` + numbered(100, `"R%d":{"attributes":{`+attributes+`}}`) + `}}`)},
		{name: "traces", route: "POST /traces", want: 201, body: someOf(100, "*", `{"eventType":"get","scope":"lab","filename":"set0.%d",`+longNote(500)+`}`)},
	}
}
