package console

import (
	"fmt"
	"html/template"
	"strings"

	"github.com/dapple-catalogue/dapple/console/internal/nametext"
	"github.com/dapple-catalogue/dapple/internal/text/severity"
)

// Tones are the colours of states, bars and figures. Normal has none.
const (
	toneNormal = ""
	toneBusy   = "blue"  // in progress
	toneSoon   = "amber" // look soon
	toneNow    = "red"   // act now
	tonePlain  = "plain" // a state that is normal
)

// shownStates has the states that people call by another word than the API.
var shownStates = map[string]string{
	"OK": "Complete", "REPLICATING": "Copying", "INJECT": "Starting", "WAITING_APPROVAL": "To approve",
	"TEMPORARY_UNAVAILABLE": "Unavailable for now", "learner": "Joining",
	"USERPASS": "User name", "X509": "Certificate", "OIDC": "OpenID Connect",
}

// stateLabel writes a state or a type for people.
func stateLabel(state string) string {
	if text, known := shownStates[state]; known {
		return text
	}
	text := strings.ToLower(strings.ReplaceAll(state, "_", " "))
	return strings.ToUpper(text[:min(1, len(text))]) + text[min(1, len(text)):]
}

// stateWord writes a state within a sentence. Other texts stay as they are.
func stateWord(text string) string {
	if text != strings.ToUpper(text) {
		return text
	}
	return strings.ToLower(stateLabel(text))
}

// stateTone returns the colour of a state. Normal states are plain text.
func stateTone(state string) string {
	if state == stateNotCopied {
		return toneSoon // nothing is damaged
	}
	switch severity.Of(state) {
	case severity.Bad:
		return toneNow
	case severity.Pending:
		switch state {
		case "WAITING_APPROVAL", "SUSPICIOUS", "TEMPORARY_UNAVAILABLE":
			return toneSoon // a person has to decide
		case "BEING_DELETED":
			return tonePlain
		}
		return toneBusy
	}
	return tonePlain
}

// fullTone returns the colour of a share in percent of something that should not become full.
func fullTone(percent float64) string {
	switch {
	case percent >= 95:
		return toneNow
	case percent >= 85:
		return toneSoon
	}
	return toneNormal
}

// namedLink links to the page of a DID.
func namedLink(scope, name string, searched ...string) template.HTML {
	return template.HTML(fmt.Sprintf(`<a class="name" href="%s" title="%s">%s</a>`,
		template.HTMLEscapeString(didPath(scope, name)), template.HTMLEscapeString(scope+":"+name), nametext.Shown(scope, name, searched...)))
}

// nearLink is namedLink without the scope.
func nearLink(scope, name string) template.HTML {
	return template.HTML(fmt.Sprintf(`<a class="name" href="%s" title="%s">%s</a>`,
		template.HTMLEscapeString(didPath(scope, name)), template.HTMLEscapeString(scope+":"+name), nametext.Shown("", name)))
}
