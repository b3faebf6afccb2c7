package share

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	second = 1_000_000 // microseconds
	// freeWork is the number of records that a command may read and write without counting against its account's
	// limit on records per second. Small writes therefore do not have to store the account's usage of that limit.
	freeWork = 100
	// credit is the burst allowance of the per-account limit on records read and written per second (Work). An
	// account may use this many microseconds' worth of its rate in advance. Commands are applied one at a time, so a
	// burst delays other accounts by at most that much work plus one command.
	credit = second / 10
	// maxDebt is the longest time, in microseconds, for which one expensive command makes the rate limit refuse its
	// account's further commands.
	maxDebt = 30 * second

	systemDebt = "debt/"
	debtFormat = 1
)

// Debts tracks the per-account limit on records read and written per second (Work). It maps each account to the log
// time at which its past commands are paid off at that rate. It is an in-memory copy of stored records, so that
// admitting a command reads nothing. Only feature levels 10 and 11 store debts. Later, Pace keeps them.
type Debts map[string]int64

// LoadDebts reads, for all accounts, the stored time until which their past commands count against their rate limit.
func LoadDebts(v kv.View) (Debts, error) {
	debts, low := Debts{}, kv.SystemKey(systemDebt)
	err := v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		name, r := string(key[len(low):]), kv.NewRecordReader(value, debtFormat)
		debts[name] = r.Varint()
		return true, kv.RecordError(r.Done(), "debt", name)
	})
	return debts, err
}

// owedTime returns how many microseconds must pass until the past commands of the issuing account are paid off at
// its allowed rate of records read and written per second.
func (d Debts) owedTime(at kv.Stamp) int64 {
	owed := d[at.Issuer] - at.Time
	// owed is the time that the account needs to get back within its rate limit. It was capped at maxDebt when it
	// was stored, so a larger value means that the log time was set back. Ignore such a value.
	if owed < 0 || owed > maxDebt {
		return 0
	}
	return owed
}

// Admit returns CodeOverloaded if the command's issuer has exceeded its limit on records read and written per
// second. The client may retry the command later.
func (d Debts) Admit(v kv.View, at kv.Stamp) error {
	if d.owedTime(at) <= credit {
		return nil
	}
	rate, err := Work.In(v)
	if err != nil {
		return err
	}
	refusal := TooMuchWork(at.Issuer, rate)
	refusal.Details = binary.AppendVarint(nil, d.owedTime(at)-credit)
	return refusal
}

// TooMuchWork returns the CodeOverloaded error for the account name, whose commands have read and written more
// records per second than the limit rate allows.
func TooMuchWork(name string, rate int) *command.Error {
	return command.Errorf(command.CodeOverloaded, "the writes of account %s cause too much work: the limit is %d records per second (cluster setting %s); try again later",
		name, rate, Work.Setting())
}

// Forgive deletes an account's entry, so that its past commands no longer count against its limit on records read
// and written per second.
func (d Debts) Forgive(tx kv.Writer, name string) {
	if _, owes := d[name]; owes {
		delete(d, name)
		tx.Delete(kv.SystemKey(systemDebt + name))
	}
}

// ForgiveAll deletes the entries of all accounts.
func (d Debts) ForgiveAll(tx kv.Writer) {
	for _, name := range slices.Sorted(maps.Keys(d)) {
		d.Forgive(tx, name)
	}
}

// Wait returns how long an account must wait after Admit has refused its command for exceeding the rate limit.
// details is the field Details of that error. Wait returns 0 if they contain no time.
func Wait(details []byte) time.Duration {
	micros, _ := binary.Varint(details)
	return time.Duration(min(max(micros, 0), maxDebt)) * time.Microsecond
}

// Charge counts work, the number of records that a command has read and written, against its issuer's limit on
// records per second, even if the command was refused. The cluster's own commands and those of admins are exempt.
func (d Debts) Charge(tx kv.Writer, at kv.Stamp, work int) error {
	if work <= freeWork || at.Issuer == "" || at.Issuer == account.Root {
		return nil
	}
	if inMemory, err := kv.Reached(tx, kv.Level12); err != nil || inMemory {
		return err
	}
	if limited, err := Applies(tx, at.Issuer); err != nil || !limited {
		return err
	}
	rate, err := Work.In(tx)
	if err != nil {
		return err
	}
	paid := at.Time + min(d.owedTime(at)+int64(work)*second/int64(rate), maxDebt)
	d[at.Issuer] = paid
	tx.Put(kv.SystemKey(systemDebt+at.Issuer), binary.AppendVarint([]byte{debtFormat}, paid))
	return nil
}

// UsualWork is the number of records that one command may always read and write, however low the per-account rate
// limit is set. A bulk request with the maximum number of items needs fewer.
const UsualWork = 300_000

// MostWork returns how many records one command of an account may read and write, or 0 if the account is exempt
// from the limit.
func MostWork(v kv.View, name string) (int, error) {
	if name == "" || name == account.Root {
		return 0, nil
	}
	if limited, err := Applies(v, name); err != nil || !limited {
		return 0, err
	}
	rate, err := Work.In(v)
	return max(rate, UsualWork), err
}

// bytesPerWork derives a command's size limit from its record limit (MostWork). For each record that it may read or
// write, a command may contain this many bytes, and may write this many.
const bytesPerWork = 30

// CheckBytes returns an error if a command contains or writes too many bytes. most is the result of MostWork for
// its issuer. If explains is set, the message also says how the limit is derived. Below kv.Level11, the state
// machine must pass false, because the message is part of the replicated state.
func CheckBytes(size, most int, explains bool) error {
	if most == 0 || (size-1)/bytesPerWork < most {
		return nil
	}
	refusal := Work.Refuse(most*bytesPerWork, "the request contains or stores too many bytes, so name fewer items at once, or shorten the texts")
	if !explains {
		return refusal
	}
	return command.Errorf(command.CodeTooManyItems, "%v, which is %d bytes for each of the %d records that one write may cost", refusal, bytesPerWork, most)
}

// Applies reports whether the per-account limits apply to an account. They never apply to admins, and to no account
// below feature level 10. Since feature level 11, an account that is trusted to confirm replicas
// (account.ActionVouch) is exempt too.
func Applies(v kv.View, name string) (bool, error) {
	level, err := kv.FeatureLevel(v)
	if err != nil || level < kv.Level10 || name == "" {
		return false, err
	}
	exempt, err := account.IsAdmin(v, name)
	if err == nil && !exempt && level >= kv.Level11 {
		exempt, err = kv.Cached(kv.CacheOf(v), kv.CacheVouchers, name, func() (bool, error) { return isVoucher(v, name) })
	}
	return !exempt, err
}

// noAccount is a name that no account can have.
const noAccount = "?"

// isVoucher reports whether an account is trusted to vouch for replicas (account.ActionVouch), which exempts it
// from the per-account limits. It needs that permission globally, or at an RSE that does not grant it to all
// accounts. Otherwise one RSE that trusts all accounts would exempt them all.
func isVoucher(v kv.View, name string) (bool, error) {
	if may, err := account.May(v, name, account.ActionVouch, nil, ""); err != nil || may {
		return may, err
	}
	for element, err := range rse.AllShared(v) {
		if err != nil {
			return false, err
		}
		may, err := account.May(v, name, account.ActionVouch, element, element.Name)
		all, errAll := account.May(v, noAccount, account.ActionVouch, element, element.Name)
		if err := cmp.Or(err, errAll); err != nil || may && !all {
			return err == nil, err
		}
	}
	return false, nil
}
