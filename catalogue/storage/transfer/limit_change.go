package transfer

import (
	"cmp"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// maxLimits is the maximum number of transfer limits. More limits slow down the leasing of copy jobs, which
	// checks every limit against each destination RSE.
	maxLimits = 1000
	// maxSpeed is the highest speed that a transfer limit may set, in bytes per second. The cap prevents integer
	// overflow when transfer times are computed from the speed.
	maxSpeed = 1_000_000_000_000
)

// SetLimit executes command.SetTransferLimit. A new transfer limit that sets neither a number of concurrent copies
// nor a speed blocks all copies that it applies to, as in Rucio.
func SetLimit(tx changes.Tx, at kv.Stamp, c *command.SetTransferLimit) ([]byte, error) {
	key, err := authorizeLimitKey(tx, at, account.ActionSetTransferLimit, c)
	if err != nil {
		return nil, err
	}
	for _, expression := range []string{c.RseExpression, cmp.Or(c.SourceExpression, c.RseExpression)} {
		if _, err := rse.ResolveExpression(tx, expression); err != nil {
			return nil, err
		}
	}
	if c.GetMaxTransfers() < Endless || c.GetBytesPerSecond() > maxSpeed {
		return nil, command.Errorf(command.CodeInvalidValue,
			"a limit has a number of copies, or %d for any, and up to %d bytes per second", Endless, uint64(maxSpeed))
	}
	was, err := findLimit(tx, key)
	if err != nil {
		return nil, err
	}
	is, old := Limit{Created: at.Time}, ""
	if was != nil {
		is, old = *was, was.String()
	} else if c.MaxTransfers == nil && c.GetBytesPerSecond() > 0 {
		is.Copies = Endless
	}
	if c.MaxTransfers != nil {
		is.Copies = *c.MaxTransfers
	}
	if c.BytesPerSecond != nil {
		is.Speed = *c.BytesPerSecond
	}
	if was == nil {
		if known, err := loadLimits(tx); err != nil {
			return nil, err
		} else if len(known.all) >= maxLimits {
			return nil, command.Errorf(command.CodeTooManyItems, "there are %d limits of transfers already: delete some first", maxLimits)
		}
	}
	is.Updated = at.Time
	tx.Put(key, AppendLimit(nil, &is))
	noteLimit(tx, at, c, old, is.String())
	return nil, nil
}

// DeleteLimit executes command.DeleteTransferLimit. As in Rucio, deleting a missing limit is not an error.
func DeleteLimit(tx changes.Tx, at kv.Stamp, c *command.DeleteTransferLimit) ([]byte, error) {
	key, err := authorizeLimitKey(tx, at, account.ActionDeleteTransferLimit, c)
	if err != nil {
		return nil, err
	}
	was, err := findLimit(tx, key)
	if err != nil || was == nil {
		return nil, err
	}
	tx.Delete(key)
	noteLimit(tx, at, c, was.String(), "")
	return nil, nil
}

// namedLimit is a command that sets or deletes a transfer limit. Its methods return the fields that identify the
// limit.
type namedLimit interface {
	GetRseExpression() string
	GetActivity() string
	GetDirection() uint32
	GetSourceExpression() string
}

// authorizeLimitKey checks the issuer's permission and the fields that identify a limit, and returns the limit's key.
func authorizeLimitKey(v kv.View, at kv.Stamp, action account.Action, c namedLimit) ([]byte, error) {
	if err := account.Authorize(v, at.Issuer, action); err != nil {
		return nil, err
	}
	if err := names.ValidateText("activity", c.GetActivity()); err != nil {
		return nil, err
	}
	links := c.GetSourceExpression()
	if !names.ValidName(c.GetRseExpression(), names.MaxText) || links != "" && !names.ValidName(links, names.MaxText) {
		return nil, command.Errorf(command.CodeInvalidRSEExpression, "the RSE expressions of a limit have up to %d characters", names.MaxText)
	}
	d := Direction(c.GetDirection())
	if c.GetDirection() > 255 || d != FromRSE && d != ToRSE {
		return nil, command.Errorf(command.CodeInvalidValue, "the direction of a limit is %c (source) or %c (destination)", FromRSE, ToRSE)
	}
	if links != "" && d != ToRSE {
		return nil, command.Errorf(command.CodeInvalidValue, "a limit of links names their sources and is for the copies to the RSEs: its direction is DESTINATION")
	}
	return (&Limit{Direction: d, Activity: activityOf(c), Expression: c.GetRseExpression(), Sources: links}).key(), nil
}

// activityOf returns the activity of a limit, or AllActivities if it names none.
func activityOf(c namedLimit) string {
	if c.GetActivity() == "" {
		return AllActivities
	}
	return c.GetActivity()
}

func findLimit(v kv.View, key []byte) (*Limit, error) {
	b, found, err := v.Get(key)
	if err != nil || !found {
		return nil, err
	}
	return ParseLimit(key, b)
}

// String returns the values of a limit for the change feed.
func (l *Limit) String() string { return fmt.Sprintf("%d copies, %d bytes/s", l.Copies, l.Speed) }

func noteLimit(tx changes.Tx, at kv.Stamp, c namedLimit, old, is string) {
	key := fmt.Sprintf("transfer-limit/%c/%s/%s", c.GetDirection(), activityOf(c), c.GetRseExpression())
	if links := c.GetSourceExpression(); links != "" {
		key += " from " + links
	}
	tx.Note(at, changes.Change{Kind: changes.SettingChanged, Key: key, Old: old, New: is})
}
