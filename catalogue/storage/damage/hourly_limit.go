package damage

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
)

const (
	// attributePerHour is the RSE attribute that limits how many of its replicas are automatically declared bad per hour.
	attributePerHour = rseattr.DamagedPerHour
	defaultPerHour   = 100
)

// declaredHour counts the replicas at an RSE that were declared damaged, in an hour that starts with the first of them.
type declaredHour struct {
	began int64 // log time in microseconds
	count uint64
	left  uint64 // how many more replicas may be declared damaged in this hour
}

func hourKey(element *rse.RSE) []byte { return kv.SystemKey(fmt.Sprintf("damaged/%d", element.ID)) }

// loadHour returns how many replicas at an RSE were declared damaged in the one-hour window that contains the log
// time now, and how many more may be. It starts a new window if the stored one has ended.
func loadHour(v kv.View, now int64, element *rse.RSE) (declaredHour, error) {
	hour := declaredHour{began: now, left: positiveAttribute(element, attributePerHour, defaultPerHour)}
	b, found, err := v.Get(hourKey(element))
	if err != nil || !found {
		return hour, err
	}
	r := kv.NewRecordReader(b, kv.SystemFormat)
	began, count := r.Varint(), r.Uvarint()
	if err := r.Done(); err != nil {
		return hour, fmt.Errorf("damaged replicas at %s: %w", element.Name, err)
	}
	if now < began+time.Hour.Microseconds() {
		hour.began, hour.count = began, count
		hour.left -= min(hour.left, count)
	}
	return hour, nil
}

func (h *declaredHour) storeHour(tx kv.Writer, element *rse.RSE) {
	b := binary.AppendVarint([]byte{kv.SystemFormat}, h.began)
	tx.Put(hourKey(element), binary.AppendUvarint(b, h.count))
}

// positiveAttribute returns the value of an RSE attribute if it is a positive integer, and otherwise the default, usual.
func positiveAttribute(element *rse.RSE, key string, usual uint64) uint64 {
	text, _ := element.Attribute(key)
	if n, err := strconv.ParseUint(text, 10, 32); err == nil && n > 0 {
		return n
	}
	return usual
}
