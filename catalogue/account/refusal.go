package account

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// The texts in this file are results of commands, and so part of the replicated state. Changing one needs a feature level.

// refusedFiles is a target of an action that knows why its files have failed the conditions "owner" and "room".
type refusedFiles interface {
	// Refused returns the last arguments of dapple account may, such as SCOPE:NAME, and a sentence with the cause, or "".
	Refused() (objects []string, cause string)
}

// Refuse returns CodeAccessDenied for an action that May has denied. The message begins with opening. Since feature
// level 12, it continues like those of AuthorizeOn.
func Refuse(v kv.View, account, opening string, action Action, object Object, objects ...string) error {
	q := &accessRequest{v: v, account: account, objects: objects, object: object}
	return q.refuse(action, opening)
}

// RefuseUnentrusted returns CodeAccessDenied for an account that IsEntrusted has denied to act for another. The
// message begins with the formatted text. Since feature level 12, it then says what the account lacks.
func RefuseUnentrusted(v kv.View, action Action, format string, args ...any) error {
	return kv.WithAdvice(v, command.Errorf(command.CodeAccessDenied, format, args...),
		"To act for another account, it must be an admin, or have "+action.name+" through 'attribute:'. See `dapple cluster setting`. ")
}

// refuse returns CodeAccessDenied. Since feature level 12, the message says after opening what the account lacks.
func (q *accessRequest) refuse(action Action, opening string) error {
	explains, err := kv.Reached(q.v, kv.Level12)
	var missing string
	if explains && q.account != "" {
		missing, err = q.describeMissing(action)
	}
	if err != nil {
		return err
	}
	return command.Errorf(command.CodeAccessDenied, "%s%s", opening, missing)
}

func (q *accessRequest) describeMissing(action Action) (string, error) {
	if s, err := standingOf(q.v, q.account); err != nil || s.inactive {
		return "The account is suspended or deleted. ", err
	} else if s.reader {
		return "The account is a reader. ", nil
	}
	p, err := permissionFor(q.v, action)
	if err != nil {
		return "", err
	}
	if action.name == "" {
		return fmt.Sprintf("The condition is '%s', and no setting changes it. ", p.text), nil
	}
	if err := q.findPlaces(); err != nil {
		return "", err
	}
	var causes []string
	if _, hasFiles := q.object.(Files); action.ChecksOwnerPerFile() && !hasFiles {
		causes = append(causes, "This needs the permission for all files of the RSE, so 'owner' is false. ")
	}
	for _, text := range q.unmet {
		if cause := q.describeUnmet(text); !slices.Contains(causes, cause) {
			causes = append(causes, cause)
		}
	}
	return fmt.Sprintf("%sThe action %s needs '%s'. See `%s`. ", strings.Join(causes, ""), action.name, p.text, q.question(action)), nil
}

// describeUnmet returns a sentence on why a condition is false, or "" if the condition's text says enough.
func (q *accessRequest) describeUnmet(condition string) string {
	kind, key, _ := strings.Cut(condition, ":")
	files, hasFiles := q.object.(refusedFiles)
	switch {
	case hasFiles && (kind == "owner" || kind == "room"):
		_, cause := files.Refused()
		return cause
	case kind == "owner" && q.object == nil:
		return fmt.Sprintf("It does not own the scope %.256s. ", q.objects[0])
	case kind == "self":
		return fmt.Sprintf("The request concerns another account, %.256s. ", q.objects[0])
	case kind == "listed" && len(q.places) == 0:
		return "The request selects no RSE. "
	case kind == "listed" && key == AttributeApplicationAccounts:
		return fmt.Sprintf("It is no application at %s (`dapple account add-application` makes it one). ", q.refusedRSE(condition))
	case kind == "listed":
		return fmt.Sprintf("The attribute %s of %s does not list it. ", key, q.refusedRSE(condition))
	default:
		return ""
	}
}

// refusedRSE returns the first RSE at which one of the conditions of the kind "listed" is false. Otherwise it returns
// the first RSE of the action, or a placeholder.
func (q *accessRequest) refusedRSE(conditions ...string) string {
	for _, text := range conditions {
		key, listed := strings.CutPrefix(text, "listed:")
		if i := slices.IndexFunc(q.places, func(at Place) bool { return listed && !at.Lists(key, q.account) }); i >= 0 {
			return q.places[i].Name
		}
	}
	if len(q.places) == 0 {
		return "RSE"
	}
	return q.places[0].Name
}

// plainWord matches an argument that a shell needs no quotes for. shell.Quote does not fit here: its result depends on
// the Unicode tables of the Go version, and so could differ between nodes.
var plainWord = regexp.MustCompile(`\A[\w./:=+-]+\z`)

// question returns the command line that repeats the permission check.
func (q *accessRequest) question(action Action) string {
	words := []string{q.account, action.name}
	if action.about&(AboutAccount|AboutScope) != 0 && len(q.objects) > 0 {
		words = append(words, q.objects[0])
	}
	if action.about&AboutRSE != 0 {
		words = append(words, q.refusedRSE(q.unmet...))
	}
	if files, ok := q.object.(refusedFiles); ok {
		objects, _ := files.Refused()
		words = append(words, objects...)
	}
	for i, word := range words {
		if !plainWord.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return "dapple account may " + strings.Join(words, " ")
}
