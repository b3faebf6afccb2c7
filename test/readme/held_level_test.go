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
