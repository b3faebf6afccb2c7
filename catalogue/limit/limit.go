package limit

import (
	"encoding/binary"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Endless is the limit of an account that may keep any number of bytes.
const Endless = -1

const limitFormat = 1

func localKey(account, rse uint32) []byte {
	return kv.AppendID(kv.IDKey(kv.TableLocalLimit, account), rse)
}

func globalKey(account uint32, expression string) []byte {
	return append(kv.IDKey(kv.TableGlobalLimit, account), expression...)
}

func appendLimit(bytes int64) []byte { return binary.AppendVarint([]byte{limitFormat}, bytes) }

func parseLimit(b []byte) (int64, error) {
	r := kv.NewRecordReader(b, limitFormat)
	bytes := r.Varint()
	return bytes, kv.RecordError(r.Done(), "limit of", "an account")
}

// GetLocal returns the limit of an account at an RSE in bytes, or Endless. It returns false if there
// is none.
func GetLocal(v kv.View, account, rse uint32) (bytes int64, found bool, err error) {
	return getLimit(v, localKey(account, rse))
}

// GetGlobal returns the limit of an account at the RSEs of an expression in bytes, or Endless. It
// returns false if there is none.
func GetGlobal(v kv.View, account uint32, expression string) (bytes int64, found bool, err error) {
	return getLimit(v, globalKey(account, expression))
}

func getLimit(v kv.View, key []byte) (bytes int64, found bool, err error) {
	b, found, err := v.Get(key)
	if err != nil || !found {
		return 0, false, err
	}
	bytes, err = parseLimit(b)
	return bytes, err == nil, err
}

// Local is the storage quota of an account at one RSE, which is identified by its internal number.
type Local struct {
	RSE   uint32
	Bytes int64
}

// Locals returns the local limits of an account in ascending order of RSE number.
func Locals(v kv.View, account uint32) iter.Seq2[Local, error] {
	low := kv.IDKey(kv.TableLocalLimit, account)
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, value []byte) (Local, error) {
		rse, _, err := kv.ParseID(key[len(low):])
		if err != nil {
			return Local{}, err
		}
		bytes, err := parseLimit(value)
		return Local{rse, bytes}, err
	})
}

// Global is the limit of an account at all RSEs that an expression selects together.
type Global struct {
	Expression string
	Bytes      int64
}

// Globals returns the global limits of an account in ascending order of expression.
func Globals(v kv.View, account uint32) iter.Seq2[Global, error] {
	low := kv.IDKey(kv.TableGlobalLimit, account)
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, value []byte) (Global, error) {
		bytes, err := parseLimit(value)
		return Global{string(key[len(low):]), bytes}, err
	})
}
