package readme

import (
	"flag"
	"regexp"
	"strings"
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

// withoutApplication lets the tour of the API guide go on as an admin, because its own account needs level 12.
func withoutApplication(tour []line) (lines []line) {
	asRoot := func(commands string) line {
		return line{command: "(export DAPPLE_URL=http://127.0.0.1:8080 DAPPLE_USER=ddmlab DAPPLE_PASSWORD=secret; " + commands + ") > /dev/null"}
	}
	const declaring = "permission/declare_bad_file_replicas"
	for _, l := range tour {
		switch {
		case strings.Contains(l.command, "add-application"):
			lines = append(lines, l, line{command: `PASSWORD='a long password'; echo "$PASSWORD" > tour-password`}, asRoot(`dapple account add tour
				dapple account identity tour tour --new-password-file tour-password; dapple account quota tour SITE_DISK=1TB
				api $DAPPLE_URL/accounts/tour/attr/admin -d '{"key": "admin", "value": "true"}'; api -X POST $DAPPLE_URL/accounts/tour/scopes/tour`))
		case strings.Contains(l.command, "keep_copies"): // the page says that it needs level 14
		case strings.Contains(l.command, "badreplicas"):
			lines = append(lines, asRoot("dapple cluster setting "+declaring+"=admin"), l, asRoot("dapple cluster setting --reset "+declaring))
		default:
			lines = append(lines, l)
		}
	}
	return lines
}
