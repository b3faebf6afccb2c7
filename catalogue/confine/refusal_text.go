package confine

import (
	"regexp"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

var (
	// namedDID matches a word of the form SCOPE:NAME, and namedRule the id of a rule.
	namedDID  = regexp.MustCompile(`(?:^|[ '])([^ ':]+):[^ ']+`)
	namedRule = regexp.MustCompile(`rule ([0-9a-f]{32})`)
	// likeDID matches the other words with a colon: URLs, times and the conditions of permissions.
	likeDID = regexp.MustCompile(`^[ ']?(\w+://|[\dT-]+:\d\d:\d\d|listed:|attribute:)`)
	// quotedPermission matches the permission that a refusal quotes. Its conditions, such as rse:*MOCK, are not DIDs,
	// and the account can read them anyway, with dapple account may.
	quotedPermission = regexp.MustCompile(`(The action \w+ needs|The condition is) '[^ ']+( (or|and) [^ ']+)*'[.,] `)
)

// ShowsText reports whether a confined account may see the text of a refusal by apply, which reads the whole catalogue.
// v is that account's View.
func ShowsText(v kv.View, code command.Code, text string) bool {
	switch code {
	// These texts name only items of the request, and RSEs.
	case command.CodeKeyReused, command.CodeQueueFull, command.CodeOverloaded, command.CodeCannotAuthenticate, command.CodeInvalidIdentity,
		command.CodeNotReady, command.CodeIdentityNotFound,
		command.CodeInvalidObject, command.CodeInvalidPath, command.CodeInvalidType, command.CodeInputValidation, command.CodeInvalidValueForKey,
		command.CodeRSENotFound, command.CodeInvalidRSEExpression, command.CodeRSEBlocked, command.CodeRSEWriteBlocked, command.CodeRSEOverQuota,
		command.CodeDIDNotFound, command.CodeDIDExists, command.CodeAlreadyAttached, command.CodeDuplicateContent,
		command.CodeInvalidMetadata, command.CodeKeyNotFound, command.CodeReplicaNotFound, command.CodeStateForbidden,
		command.CodeFileMismatch, command.CodeVersionMismatch, command.CodeLaterTombstone, command.CodeTooFewCopies, command.CodeReplicaDiffers,
		command.CodeRuleNotFound, command.CodeDuplicateRule, command.CodeInsufficientAccountLimit, command.CodeInvalidRuleWeight,
		command.CodeInvalidReplicationRule, command.CodeInvalidSourceExpression, command.CodeStagingAreaRuleLifetime,
		command.CodeManualRuleApprovalBlocked, command.CodeRuleReplaceFailed, command.CodeUnsupportedRuleOperation, command.CodeIdentityExists:
		return true
	// These can also name another DID or a rule.
	case command.CodeAccessDenied, command.CodeInvalidValue, command.CodeTooManyItems, command.CodeUnsupportedOperation,
		command.CodeReplicaExists, command.CodeReplicaLocked, command.CodeNotReplaceable, command.CodeInsufficientTargetRSEs:
		return !hasBareName(text) && namesOnlyVisible(v, text)
	}
	return false
}

// hasBareName recognizes the texts that can name a foreign collection or scope in another form than SCOPE:NAME.
func hasBareName(text string) bool {
	return strings.HasPrefix(text, "dataset '") || strings.Contains(text, "records that it does not name") ||
		strings.Contains(text, "other scopes than")
}

// namesOnlyVisible reports whether a view shows each scope and rule in a text. The result is the same for a hidden
// scope as for one that does not exist.
func namesOnlyVisible(v kv.View, text string) bool {
	for _, match := range namedDID.FindAllStringSubmatch(quotedPermission.ReplaceAllString(text, ""), -1) {
		if likeDID.MatchString(match[0]) {
			continue
		}
		if _, err := account.GetScope(v, match[1]); err != nil {
			return false
		}
	}
	return !namesHiddenRule(v, text)
}

// IsByHiddenRule reports whether a text refuses to change a file because of a rule that the View v does not show.
func IsByHiddenRule(v kv.View, code command.Code, text string) bool {
	return (code == command.CodeAccessDenied || code == command.CodeReplicaLocked || code == command.CodeNotReplaceable) && namesHiddenRule(v, text)
}

func namesHiddenRule(v kv.View, text string) bool {
	for _, match := range namedRule.FindAllStringSubmatch(text, -1) {
		if _, err := rule.Get(v, match[1]); err != nil {
			return true
		}
	}
	return false
}
