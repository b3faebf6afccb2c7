package confine

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// fixedCause matches the beginning of a rule's stored error, as far as it names nothing but RSEs and numbers. Rules
// store no code with their error, and apply's texts never change.
var fixedCause = regexp.MustCompile(`^(?:` + strings.Join([]string{
	`There is insufficient (?:quota|space) on any of the target RSE's to fulfill the operation\.` +
		`(?: Replicas that the account has registered, and that no rule locks, count against it\.)?`,
	`There are not enough target RSEs to fulfil the request at this time\.`,
	`Target RSE set not sufficient for number of copies\. \(\d+ copies requested, RSE set size \d+\)`,
	`Only \d+ of \d+ copies have an RSE, because [\w-]+ is a catalogued folder of other scopes`,
	`RSE Expression resulted in an empty set\.`,
	`RSE excluded; not available for writing\.`,
	`The RSE '[\w-]+' has a non-number specified for the weight`,
	command.NoSource,
	`the upload of a file has not arrived: upload it again`,
	`the replica of a file at [\w-]+ is being deleted`,
	`a file would get the path of another one at [\w-]+`,
	`a file would get a path at [\w-]+ that is invalid, or outside the folder of its team`,
	`a file would get a path outside the folder`,
}, "|") + `)`)

// showRuleError returns the part of a rule's error that the account may see.
func (a *Access) showRuleError(text string) string {
	if text == "" || text == "a file is in a scope that "+a.account+" may not read" {
		return text
	}
	return cmp.Or(fixedCause.FindString(text), withheld)
}
