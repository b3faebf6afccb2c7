package transfer

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// The catalogue records the movers that have asked for copies, so that it can prefer those near the data, and explain which
// copies no mover can make. Movers with equal abilities share one record, which changes at most once per minute.

const (
	// maxMovers is the maximum number of mover records kept. A new mover replaces one that has not asked for copies recently.
	maxMovers = 100
	// askedStep is the minimum interval, in microseconds, between updates of the time at which a mover last asked for copies.
	askedStep int64 = 60 * 1_000_000
	// activeWindow is the time for which a mover counts as active after it has asked for copies, in microseconds.
	// A mover does not ask while all its workers are busy.
	activeWindow int64 = 10 * 60 * 1_000_000
)

const (
	moverFormat = 1
	// moverFormatSHA256 ends with a flag. It is used only for movers that compare SHA-256 checksums.
	moverFormatSHA256 = 2
)

// moverKeySize is the length of the key of a mover's record. The keys of the mover's queue positions (PlaceKey)
// are longer, because they append an RSE number to it.
const moverKeySize = 17

// AppendMover appends the record of a mover, which ParseMover reads.
func AppendMover(b []byte, m *Mover) []byte {
	format := byte(moverFormat)
	if m.SHA256 {
		format = moverFormatSHA256
	}
	b = binary.AppendVarint(append(b, format), m.Asked)
	return m.appendAbilities(b)
}

func (m *Mover) appendAbilities(b []byte) []byte {
	b = kv.AppendBool(b, m.Says)
	for _, all := range [...][]string{m.Schemes, m.Hosts, m.Folders} {
		b = binary.AppendUvarint(b, uint64(len(all)))
		for _, one := range all {
			b = kv.AppendString(b, one)
		}
	}
	b = kv.AppendString(kv.AppendString(b, m.FolderExpression), m.Expression)
	if m.SHA256 {
		b = kv.AppendBool(b, true)
	}
	return b
}

// ParseMover decodes the record of a mover.
func ParseMover(b []byte) (*Mover, error) {
	d := kv.NewRecordReader(b, moverFormatSHA256)
	m := &Mover{Asked: d.Varint(), Says: d.Bool()}
	for _, all := range [...]*[]string{&m.Schemes, &m.Hosts, &m.Folders} {
		for n := d.Uvarint(); n > 0 && d.Err() == nil; n-- {
			*all = append(*all, d.Text())
		}
	}
	m.FolderExpression, m.Expression = d.Text(), d.Text()
	if d.Err() == nil && b[0] == moverFormatSHA256 {
		m.SHA256 = d.Bool()
	}
	return m, kv.RecordError(d.Done(), "record of", "a mover")
}

// MoverKey returns the key of a mover's record. Movers that can use the same URL schemes, hosts, folders and RSEs
// share one record.
func MoverKey(m *Mover) []byte {
	sum := sha256.Sum256(m.appendAbilities(nil))
	return append(kv.TableKey(kv.TableMover, 20), sum[:moverKeySize-1]...)
}

// PlaceKey returns the key that stores where the mover's last search for copy jobs stopped in an RSE's transfer
// queues. Movers that the catalogue has not recorded share one key per RSE.
func (m *Mover) PlaceKey(rse uint32) []byte {
	if !m.remembered {
		return kv.SystemKey(fmt.Sprintf("mover/%d", rse))
	}
	return kv.AppendID(MoverKey(m), rse)
}

// Movers returns all recorded movers.
func Movers(v kv.View) (all []*Mover, err error) {
	low := []byte{kv.TableMover}
	err = v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		// The table also has longer keys, which store a mover's position in an RSE's transfer queues. Skip those.
		if len(key) != moverKeySize {
			return true, nil
		}
		m, err := ParseMover(value)
		all = append(all, m)
		return true, err
	})
	return all, err
}

// Remember records in the catalogue that the mover has asked for copy jobs at the log time now. It does nothing
// below feature level 9.
func (m *Mover) Remember(tx changes.Tx, now int64) error {
	if reached, err := kv.Reached(tx, kv.Level9); err != nil || !reached {
		return err
	}
	key := MoverKey(m)
	b, found, err := tx.Get(key)
	if err != nil {
		return err
	}
	if found {
		was, err := ParseMover(b)
		if err != nil {
			return err
		}
		m.Asked = was.Asked
	} else if room, err := evictOldestMover(tx, now); err != nil || !room {
		return err
	}
	m.remembered = true
	if !found || now-m.Asked >= askedStep {
		m.Asked = now
		tx.Put(key, AppendMover(nil, m))
	}
	return nil
}

// evictOldestMover makes space for a new mover record if the catalogue has the maximum number of them. It deletes
// the record of the mover that asked for copy jobs longest ago. It returns false if all movers have asked recently.
func evictOldestMover(tx changes.Tx, now int64) (room bool, err error) {
	all, err := Movers(tx)
	if err != nil || len(all) < maxMovers {
		return err == nil, err
	}
	oldest := all[0]
	for _, m := range all {
		if m.Asked < oldest.Asked {
			oldest = m
		}
	}
	if now-oldest.Asked < activeWindow {
		return false, nil
	}
	return true, deleteMover(tx, oldest)
}

// deleteMover deletes a mover's record and its queue positions.
func deleteMover(tx changes.Tx, m *Mover) error {
	var keys [][]byte
	low := MoverKey(m)
	err := tx.Scan(low, kv.PrefixEnd(low), func(key, _ []byte) (bool, error) {
		keys = append(keys, bytes.Clone(key))
		return true, nil
	})
	for _, key := range keys {
		tx.Delete(key)
	}
	return err
}
