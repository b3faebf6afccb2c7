package console

import (
	"fmt"
	"html/template"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/attention"
)

// A tone is the colour of a state, a bar or a figure. toneNormal leaves it uncoloured.
const (
	toneNormal = ""
	toneBusy   = "blue"  // in progress
	toneSoon   = "amber" // needs attention soon
	toneNow    = "red"   // needs attention now
	tonePlain  = "plain" // a normal state that needs no attention
)

// shownStates has the display names that differ from the API's names of states and types.
var shownStates = map[string]string{
	"OK": "Complete", "REPLICATING": "Copying", "INJECT": "Starting", "WAITING_APPROVAL": "To approve",
	"TEMPORARY_UNAVAILABLE": "Unavailable for now", "learner": "Joining",
	"USERPASS": "User name", "X509": "Certificate", "OIDC": "OpenID Connect",
}

// stateLabel returns the display name of a state or a type.
func stateLabel(state string) string {
	if text, known := shownStates[state]; known {
		return text
	}
	text := strings.ToLower(strings.ReplaceAll(state, "_", " "))
	return strings.ToUpper(text[:min(1, len(text))]) + text[min(1, len(text)):]
}

// stateWord returns the lower-case display name of a state. It returns text that is not in capitals unchanged.
func stateWord(text string) string {
	if text != strings.ToUpper(text) {
		return text
	}
	return strings.ToLower(stateLabel(text))
}

// stateTone returns the colour of a state. Normal states are plain text.
func stateTone(state string) string {
	if state == stateNotCopied {
		return toneSoon // a replica that has yet to be copied is not damaged, so show it in amber, not red
	}
	switch attention.SeverityOf(state) {
	case attention.Bad:
		return toneNow
	case attention.Pending:
		switch state {
		case "WAITING_APPROVAL", "SUSPICIOUS", "TEMPORARY_UNAVAILABLE":
			return toneSoon // these states wait for a person's decision, so they are amber
		case "BEING_DELETED":
			return tonePlain
		}
		return toneBusy
	}
	return tonePlain
}

// fullTone returns the colour for a disk or quota that is the given percentage full.
func fullTone(percent float64) string {
	switch {
	case percent >= 95:
		return toneNow
	case percent >= 85:
		return toneSoon
	}
	return toneNormal
}

// namedLink returns an HTML link to the page of a DID. The text searched, if given, is highlighted.
func namedLink(scope, name string, searched ...string) template.HTML {
	return template.HTML(fmt.Sprintf(`<a class="name" href="%s" title="%s">%s</a>`,
		template.HTMLEscapeString(didPath(scope, name)), template.HTMLEscapeString(scope+":"+name), shownName(scope, name, searched...)))
}

// nearLink returns an HTML link to the page of a DID that shows only its name, without the scope.
func nearLink(scope, name string) template.HTML {
	return template.HTML(fmt.Sprintf(`<a class="name" href="%s" title="%s">%s</a>`,
		template.HTMLEscapeString(didPath(scope, name)), template.HTMLEscapeString(scope+":"+name), shownName("", name)))
}
