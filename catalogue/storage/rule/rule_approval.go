package rule

import (
	"cmp"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// The RSE attributes that say up to which size a closed collection needs no approval.
const (
	attributeApproveBytes = "auto_approve_bytes"
	attributeApproveFiles = "auto_approve_files"
)

// Judge executes command.JudgeRule. An approved rule starts, and needs no quota. A denied rule ends at once.
// Judge does nothing to a rule that does not wait for approval.
func Judge(tx changes.Tx, at kv.Stamp, c *command.JudgeRule) ([]byte, error) {
	found, err := authorizedRule(tx, at, c.Id, account.ActionApproveRule)
	if err != nil {
		return nil, err
	}
	if found.State != command.RuleWaitingApproval {
		return nil, nil
	}
	s, r, err := editRule(tx, at, found.Number)
	if err != nil {
		return nil, err
	}
	if c.Approve {
		r.IgnoreAccountLimit = true
		err = s.injectRule(r)
	} else {
		r.Comment = cmp.Or(c.Reason, r.Comment) // the reason is stored as the comment, so that the rule's history shows it
		err = s.endRule(r)
	}
	if err == nil {
		err = s.settleQueued()
	}
	if err != nil {
		return nil, err
	}
	return nil, s.finish()
}

// autoApprove approves a new rule that asks for approval if its DID is a closed collection below the RSE's
// auto_approve limits on bytes and files. Approval depends on a single RSE, so it returns an error for a rule that
// selects more than one.
func (s *settler) autoApprove(r *Rule, d *did.DID, c *chooser) error {
	if len(c.candidates) != 1 {
		return command.Errorf(command.CodeInvalidReplicationRule, "Ask approval is not allowed for rules with multiple RSEs")
	}
	files, closed := d.KnownLength()
	if !closed || d.Open {
		return nil
	}
	bytes, _ := d.KnownSize()
	element := c.candidates[0].RSE
	below := func(attribute string, n uint64) (small, said bool) {
		text, said := element.Attribute(attribute)
		limit, err := strconv.ParseUint(text, 10, 64)
		return said && err == nil && n < limit, said
	}
	fewBytes, saysBytes := below(attributeApproveBytes, bytes)
	fewFiles, saysFiles := below(attributeApproveFiles, files)
	if saysBytes && saysFiles && fewBytes && fewFiles || saysBytes != saysFiles && (fewBytes || fewFiles) {
		r.State, r.IgnoreAccountLimit = command.RuleReplicating, true
	}
	return nil
}
