package readme

import (
	"flag"
	"regexp"
	"testing"
)

var heldLevel = flag.Bool("held-level", false, "the clusters stay at the previous feature level; scripts/check-held-level sets it")

var (
	heldNotice   = regexp.MustCompile(`(?m)^upgrade: the feature level is held.*\n`)
	levelRefusal = regexp.MustCompile(`\A.*needs feature level \d+.*\n\z`)

	notDeliberateNote = regexp.MustCompile(`(?m)^note: below feature level 20, this deletion is not deliberate.*\n`)
	previewLine       = regexp.MustCompile(`(?m)^not deleted: .*\n`)
)

// atHeldLevel removes the notice of a held level from a command's output. refused is set if the command has printed
// only that it needs a higher level.
func atHeldLevel(t *testing.T, l line, printed string) (rest string, refused bool) {
	t.Helper()
	if !*heldLevel {
		return printed, false
	}
	if levelRefusal.MatchString(printed) {
		t.Logf("$ %s\n%s", l.command, printed)
		return "", true
	}
	return heldNotice.ReplaceAllString(printed, ""), false
}

// asPlainDeletion adapts a deletion that says that it is not deliberate. It removes that note from the output, and the
// lines of the preview, which needs level 20, from what is expected.
func asPlainDeletion(l line, printed string) (line, string) {
	if !*heldLevel || !notDeliberateNote.MatchString(printed) {
		return l, printed
	}

	l.want = previewLine.ReplaceAllString(l.want, "")
	return l, notDeliberateNote.ReplaceAllString(printed, "")
}
