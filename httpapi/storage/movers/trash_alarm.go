package movers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

const (
	// surveyLooks is the number of entries and replicas of each kind that the alarms of one response examine together.
	// Each alarm examines at least fewestLooks.
	surveyLooks, fewestLooks = 1000, 20
	// namedOwners is the maximum number of accounts that an alarm names.
	namedOwners = 3
)

// raisedAlarm is the alarm of an RSE, with the line of the response that gets its text.
type raisedAlarm struct {
	job.SpaceAlarm
	element *rse.RSE
	line    int
}

// describeAlarms gives the lines of a response the texts of their alarms, for the account that reads them.
func describeAlarms(v kv.View, issuer string, now int64, alarms []raisedAlarm, lines []trashUsage) error {
	for _, alarm := range alarms {
		reader, err := newTrashReader(v, issuer, alarm.element)
		if err != nil {
			return err
		}
		space, err := job.SurveyLastCopies(v, alarm.element, now, max(surveyLooks/len(alarms), fewestLooks))
		if err != nil {
			return err
		}

		owners, err := reader.describeOwners(&space)
		if err != nil {
			return err
		}
		clauses := slices.Concat(reader.describeLack(alarm.SpaceAlarm), describeLastCopies(&space), owners, reader.describeRemedies(alarm.SpaceAlarm, &space))
		lines[alarm.line].Alarm = strings.Join(clauses, "; ")
	}
	return nil
}

// describeLack says how full the RSE is, and what movers do about it.
func (r *trashReader) describeLack(alarm job.SpaceAlarm) []string {
	below := fmt.Sprintf("the storage of %s has less free space than its limit %s", r.element.Name, rse.LimitMinFree)
	purges := below + ": movers purge the oldest files of its trash before they expire, but none in its first 24 hours"

	switch {
	case alarm.Lacks:
		return []string{below + ", and movers evict no last copies there"}
	case alarm.Short && r.protection == rse.Unprotected:
		return []string{purges}
	case alarm.Short:
		return []string{purges + ", and no last copy that nobody has given up"}
	}
	return []string{fmt.Sprintf("less than a tenth of the storage of %s is free", r.element.Name)}
}

func describeLastCopies(space *job.LastCopySpace) (clauses []string) {
	if space.Awaiting > 0 {
		clauses = append(clauses, humanize.Bytes(space.Awaiting)+" in its trash await the verification of another copy")
	}
	if space.InTrash+space.Unlocked == 0 {
		return clauses
	}

	return append(clauses, fmt.Sprintf("last copies take %s%s in its trash and %s in replicas that no rule locks",
		atLeast(space), humanize.Bytes(space.InTrash), humanize.Bytes(space.Unlocked)))
}

func atLeast(space *job.LastCopySpace) string {
	if space.Partial {
		return "at least "
	}
	return ""
}

// describeOwners says whose the last copies are. Only an account that may list the whole trash learns of other accounts.
func (r *trashReader) describeOwners(space *job.LastCopySpace) ([]string, error) {
	if !r.manages && !r.moves {
		if own := space.ByOwner[r.ID]; own > 0 {
			return []string{"you own " + atLeast(space) + humanize.Bytes(own) + " of them"}, nil
		}
		return nil, nil
	}
	if len(space.ByOwner) == 0 {
		return nil, nil
	}

	largestFirst := func(a, b uint32) int {
		return cmp.Or(cmp.Compare(space.ByOwner[b], space.ByOwner[a]), cmp.Compare(a, b))
	}
	ids := slices.SortedFunc(maps.Keys(space.ByOwner), largestFirst)
	var owners []string
	for _, id := range ids[:min(len(ids), namedOwners)] {
		name, err := ownerName(r.v, id)
		if err != nil {
			return nil, err
		}
		owners = append(owners, fmt.Sprintf("%s (%s%s)", name, atLeast(space), humanize.Bytes(space.ByOwner[id])))
	}

	text := "they belong to " + strings.Join(owners, ", ")
	if len(ids) > namedOwners {
		text += " and others"
	}
	return []string{text}, nil
}

func ownerName(v kv.View, id uint32) (string, error) {
	if id == 0 { // dark files
		return "no account", nil
	}
	return kv.AccountName(v, id)
}

// describeRemedies says how space is freed. It names only the commands that the reader may run.
func (r *trashReader) describeRemedies(alarm job.SpaceAlarm, space *job.LastCopySpace) (clauses []string) {
	name := r.element.Name
	if space.Uncounted != nil {
		clauses = append(clauses, describeUncounted(space.Uncounted))
	}
	if space.Unlocked > 0 && r.protection == rse.UntilDeleted {
		clauses = append(clauses, "an owner frees unlocked replicas with dapple did delete DATASET, once the trash's days have passed")
	}
	if space.Unlocked > 0 && r.moves {
		clauses = append(clauses, "its mover moves all unlocked replicas to the trash if you run it as "+
			shell.Command("dapple mover --once --no-copy --greedy --rses %s %s", name, folderFlag(r.element)))
	}
	if space.Awaiting > 0 {
		clauses = append(clauses, "the awaited verifications free their space without a loss")
	}
	if space.InTrash+space.Awaiting > 0 {
		clauses = append(clauses, shell.Command("dapple trash list --rse %s", name)+" says what would release each kept file")
	}

	switch trashHelps := alarm.Short || space.InTrash+space.Unlocked+space.Awaiting > 0; {
	case !trashHelps:
		return append(clauses, "add space, or move rules to another RSE")
	case r.manages:
		return append(clauses, "to free space now, run "+shell.Command("dapple trash empty --rse %s", name)+", which destroys last copies too")
	}
	return append(clauses, "to free space now, ask an administrator to empty the trash")
}
