package form

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
)

// Problem is an error in the value of one field. The page shows Text beside the field.
type Problem struct {
	Field, Text string
	// Unknown is set if the value names something that does not exist, so that a similar name may help.
	Unknown bool
}

func (p *Problem) Error() string { return p.Text }

// Wrong returns a *Problem for a form field, with a message formatted as by fmt.Sprintf.
func Wrong(field, format string, args ...any) error {
	return &Problem{Field: field, Text: fmt.Sprintf(format, args...)}
}

// Problems returns all Problems in err, which may be a joined error.
func Problems(err error) (found []*Problem) {
	if joined, is := err.(interface{ Unwrap() []error }); is {
		for _, one := range joined.Unwrap() {
			found = append(found, Problems(one)...)
		}
	} else if problem, ok := errors.AsType[*Problem](err); ok {
		found = append(found, problem)
	}
	return found
}

// Check validates the submitted values of a form, and builds the API request for them. The error joins the problems
// of all invalid fields.
func (a *Action) Check(values url.Values) (Request, error) {
	var wrong []error
	for _, f := range a.Fields {
		switch value := values.Get(f.Name); {
		case f.Required && value == "":
			wrong = append(wrong, Wrong(f.Name, "%s is missing.", f.Label))
		case len(f.Choices) > 0 && !slices.Contains(f.Choices, cmp.Or(value, f.Default)):
			wrong = append(wrong, Wrong(f.Name, "%s must be one of %s.", f.Label, strings.Join(f.Choices, ", ")))
		}
	}
	request, err := a.Request(values)
	return request, errors.Join(append(wrong, err)...)
}

// fieldsByErrorClass lists, for each exception class of the API, the fields that it may concern, the
// most likely first.
var fieldsByErrorClass = map[string][]string{
	"RSENotFound":                 {"rse", "destination"},
	"AccountNotFound":             {"account"},
	"ScopeNotFound":               {"did", "content"},
	"DataIdentifierNotFound":      {"did", "content"},
	"DataIdentifierAlreadyExists": {"did"},
	"DuplicateContent":            {"content"},
	"ReplicaNotFound":             {"rse"},
	"RuleNotFound":                {"rule"},
	"Duplicate":                   {"name", "address", "identity"},
	"InvalidObject":               {"name", "did", "address", "identity"},
	"SubscriptionDuplicate":       {"name"},
	"ValueError":                  {"value"},
	"InvalidRSEExpression":        {"expression"},
	"InsufficientAccountLimit":    {"expression"},
	"DuplicateRule":               {"expression"},
	"RSEOverQuota":                {"expression"},
	"RSEWriteBlocked":             {"expression"},
	"InsufficientTargetRSEs":      {"copies"},
}

// Blame converts an error of the API into a Problem of one field. It returns nil if the error concerns no field.
func (a *Action) Blame(class, message string, values url.Values) *Problem {
	if class == "InvalidObject" || class == "ValueError" {
		for _, f := range a.Fields {
			if f.isRefusedIn(message) {
				return &Problem{Field: f.Name, Text: message}
			}
		}
	}
	var suspects []Field
	for _, name := range fieldsByErrorClass[class] {
		if at := slices.IndexFunc(a.Fields, func(f Field) bool { return f.Name == name }); at >= 0 {
			suspects = append(suspects, a.Fields[at])
		}
	}
	named := func(f Field) bool {
		return slices.ContainsFunc(nonEmptyLines(values.Get(f.Name)), func(value string) bool { return command.TextQuotes(message, value) })
	}
	if at := slices.IndexFunc(suspects, named); at >= 0 {
		suspects = suspects[at:]
	} else if at := slices.IndexFunc(a.Fields, named); at >= 0 && class == "InvalidObject" {
		suspects = a.Fields[at:]
	}
	if len(suspects) == 0 {
		return nil
	}
	problem := &Problem{Field: suspects[0].Name}
	problem.Text, problem.Unknown = Reword(class, message, values.Get(problem.Field), values)
	return problem
}

// isRefusedIn reports whether an error's message is about the field. Rucio's classes do not tell that.
func (f Field) isRefusedIn(message string) bool {
	return slices.ContainsFunc(f.Refusals, func(part string) bool { return strings.Contains(message, part) })
}

// quotaDetails returns the sentences that a node adds to Rucio's message for a lack of quota.
func quotaDetails(message string) string {
	_, details, _ := strings.Cut(message, "to fulfill the operation.")
	return details
}

// Reword returns a clearer text for an error of the API about a value. unknown is true if the value
// names something that does not exist.
func Reword(class, message, value string, values url.Values) (text string, unknown bool) {
	switch name, invalid := command.ParseMismatch(message); {
	case class == "RSENotFound":
		return fmt.Sprintf("No RSE is called “%s”.", value), true
	case class == "AccountNotFound":
		return fmt.Sprintf("No account is called “%s”.", value), true
	case errors.Is(&client.Error{Class: class, Message: message}, client.ErrNoRSE):
		return fmt.Sprintf("No RSE matches “%s”.", value), true
	case class == "InvalidRSEExpression":
		return "Name an RSE, or write an expression such as tier=2&country=DE or CERN_DISK|DESY_DISK.", false
	case class == "InsufficientAccountLimit":
		quotas := quotaDetails(message)
		return fmt.Sprintf("%s has too little quota at %s. Choose another RSE, or ask an admin to set a quota.%s", values.Get("account"), value, quotas), false
	case class == "InsufficientTargetRSEs":
		return fmt.Sprintf("“%s” has too few RSEs for %s copies.", values.Get("expression"), value), false
	case class == "DuplicateRule":
		return fmt.Sprintf("%s already has this rule.", values.Get("account")), false
	case name.Pattern == `\A[A-Z0-9]+([_-][A-Z0-9]+)*\z`:
		return "Use capitals and digits, with single _ or - between them.", false
	case name.Cause != "":
		return "This name is not allowed: " + name.Cause, false
	case invalid:
		return "The name must match " + name.Pattern, false
	}
	return message, false
}
