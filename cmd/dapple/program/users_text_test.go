package program

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// followAdvice runs the first command in a message that begins with some words.
func (l *laboratory) followAdvice(message, words string) {
	l.t.Helper()
	advice := regexp.MustCompile(`dapple (` + words + ` [^,\n]*)`).FindStringSubmatch(message)
	require.NotNil(l.t, advice, message)
	l.paste(advice[1])
}

func TestAdviceSelectsOnlyTheFileWithAStar(t *testing.T) {
	testrun.Slow(t)
	l := newBackedUp(t, map[string]string{"2*3.txt": "1", "R&D (1)*": "2", "R&D (1)*.bak": "3"})

	l.printsArgs("did", "meta", "lab:2*3.txt", "availability=WITHDRAWN")
	_, _, messages := l.run("get lab:all got")
	l.followAdvice(messages, "did meta")
	l.prints("get lab:all got")

	l.writeAt("data/R&D (1)*.bak", "wanted", time.Minute)
	l.prints("add data lab:all --accept --yes")
	l.writeAt("data/R&D (1)*", "mistake", time.Minute)
	_, _, messages = l.run("add data lab:all --accept --yes")
	l.followAdvice(messages, "trash restore --replace")

	assert.Subset(t, l.disk("data"), map[string]string{"2*3.txt": "1", "R&D (1)*": "2", "R&D (1)*.bak": "wanted"})
}

func TestMessagesEscapeAsTablesDo(t *testing.T) {
	const name = "lab:a\u202egpj.exe"
	l := newLaboratory(t, map[string]string{"f": "content"})
	l.prints("scope add lab --path-names")

	code, _, messages := l.runArgs("add", "data", name)
	require.Zero(t, code, messages)
	assert.Contains(t, messages, `a\u202egpj.exe`)
	assert.NotContains(t, messages, "\u202e")

	code, _, messages = l.runArgs("did", "show", name, "\x1b[2J")
	assert.Equal(t, exitUsage, code)
	assert.Contains(t, messages, `\x1b[2J`)
}

func TestEveryMetadataValueSurvivesADump(t *testing.T) {
	l := newLaboratory(t, nil)
	l.prints("rse add DISK")
	l.prints("scope add lab")
	l.prints("replica add DISK lab:f 1")
	l.prints("did add lab:d lab:f")

	meta := map[string]any{"empty": json.RawMessage(`null`), "twice": json.RawMessage(`[{"a":1,"a":12345678901234567890}]`)}
	require.NoError(t, l.rootClient().SetMetadataOfMany(t.Context(), []client.DIDMetadata{
		{Scope: "lab", Name: "f", Meta: meta}, {Scope: "lab", Name: "d", Meta: meta},
	}))

	dumped := l.printsArgs("dump", "--meta", "-")
	assert.Equal(t, 2, strings.Count(dumped, `"meta":{"empty":null,"twice":[{"a":12345678901234567890}]}`), dumped)

	other := newLaboratory(t, nil)
	other.printsArgs("import", "--create", writeFile(t, dumped))
	assert.Equal(t, dumped, other.printsArgs("dump", "--meta", "-"))
}
