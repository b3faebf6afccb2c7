package share

import (
	"cmp"
	"encoding/binary"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	second = 1_000_000 // microseconds
	// freeWork is the work up to which a command does not count, so that small writes store nothing here.
	freeWork = 100
	// credit is the amount of work by which an account may run ahead of its share. Other accounts wait for
	// that much of its work, and for one more command.
	credit = second / 10
	// maxDebt bounds how long an account waits after one command.
	maxDebt = 30 * second

	systemDebt = "debt/"
	debtFormat = 1
)

// Debts maps each account to the log time at which its Work rate will have covered its past commands. It
// is an in-memory copy of stored records, so that admitting a command reads nothing.
type Debts map[string]int64

// LoadDebts reads the debts of a state.
func LoadDebts(v kv.View) (Debts, error) {
	debts, low := Debts{}, kv.SystemKey(systemDebt)
	err := v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		name, r := string(key[len(low):]), kv.NewRecordReader(value, debtFormat)
		debts[name] = r.Varint()
		return true, kv.RecordError(r.Done(), "debt", name)
	})
	return debts, err
}

// owedTime returns for how many microseconds an account has used its share in advance.
func (d Debts) owedTime(at kv.Stamp) int64 {
	owed := d[at.Issuer] - at.Time
	if owed < 0 || owed > maxDebt { // owed > maxDebt only after log time was set back
		return 0
	}
	return owed
}

// Admit returns CodeOverloaded if the issuer has used more than its share. The command may be sent again.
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

// TooMuchWork returns the refusal of an account that has used its share, where Work is the given rate.
func TooMuchWork(name string, rate int) *command.Error {
	return command.Errorf(command.CodeOverloaded, "the writes of account %s cause too much work: the limit is %d records per second (cluster setting %s); try again later",
		name, rate, Work.Setting())
}

// Forgive clears the debt of an account.
func (d Debts) Forgive(tx kv.Writer, name string) {
	if _, owes := d[name]; owes {
		delete(d, name)
		tx.Delete(kv.SystemKey(systemDebt + name))
	}
}

// Wait returns how long an account must wait after a refusal by Admit, whose details are given. It is 0 if they do not say.
func Wait(details []byte) time.Duration {
	micros, _ := binary.Varint(details)
	return time.Duration(min(max(micros, 0), maxDebt)) * time.Microsecond
}

// Charge counts the work of a command, which may have been refused. The cluster itself and admins have no limit.
func (d Debts) Charge(tx kv.Writer, at kv.Stamp, work int) error {
	if work <= freeWork || at.Issuer == "" || at.Issuer == account.Root {
		return nil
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

// UsualWork is the number of records that a command of any account may read and write. A bulk request with
// the most items needs less.
const UsualWork = 300_000

// MostWork returns how many records one command of an account may read and write, or 0 if no share limits that.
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

// bytesPerWork is the number of bytes that a command may contain, and may write, for each record of MostWork.
const bytesPerWork = 30

// CheckBytes refuses a command that contains or writes too many bytes. most is the result of MostWork for its issuer.
// explains is false where the message is part of the state below kv.Level11.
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

// Applies reports whether shares limit an account. They limit no admin, and no account below kv.Level10. Since
// kv.Level11, they also spare an account that has been given account.ActionVouch.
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

// isVoucher reports whether an account may vouch everywhere, or at an RSE where not every account may. Otherwise one RSE
// that trusts all accounts would end the shares of the whole cluster.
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
