package report

import (
	"bytes"
	"encoding/base64"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// MaxPart is the maximum number of collections that one request of a report reads. Each takes about three reads of the store.
const MaxPart = 20_000

// Part selects the range of datasets that one request of a report reads.
type Part struct {
	// Scope limits the report to the datasets of one scope. "" selects all scopes.
	Scope string
	// From is the cursor at which to continue: Read.Next of the previous request, or "" for the first request.
	From string
	// Size is the number of datasets and containers that one request of the report reads, at most MaxPart.
	Size int
}

// Read says how many datasets one request of a report has read, and where the next request continues.
type Read struct {
	// Datasets is the number of non-empty datasets that the request has read.
	Datasets int
	// Next is the cursor to pass as Part.From in the next request, or "" if the report is complete.
	Next string
}

// visitDatasets calls visit for each non-empty dataset in the range that p selects, until visit returns false.
// It reads no files. The DID is valid only during the call.
func (p Part) visitDatasets(v kv.View, visit func(ref kv.Ref, d *did.DID) (more bool, err error)) (Read, error) {
	indexed, err := did.HasCollectionIndex(v)
	if err != nil {
		return Read{}, err
	}
	if !indexed {
		return p.visitDatasetsUnindexed(v, visit)
	}
	low, end, err := p.keyRange(v, kv.TableCollection)
	if err != nil {
		return Read{}, err
	}
	var (
		loader did.Loader
		d      did.DID
		read   Read
		left   = p.Size
	)
	err = v.Scan(low, end, func(key, value []byte) (bool, error) {
		if left == 0 {
			read.Next = base64.RawURLEncoding.EncodeToString(key[1:])
			return false, nil
		}
		left--
		ref, t, err := did.ParseCollection(key, value)
		if err != nil || t != command.TypeDataset {
			return err == nil, err
		}
		found, err := loader.Load(v, ref, &d)
		if err != nil || !found || d.Length == 0 {
			return err == nil, err
		}
		read.Datasets++
		more, err := visit(ref, &d)
		if !more {
			left = 0
		}
		return err == nil, err
	})
	return read, err
}

// visitDatasetsUnindexed calls visit for each non-empty dataset in the range that p selects, without using the
// index of collections. It finds them by skipping from one parent to the next in the table of attachments.
func (p Part) visitDatasetsUnindexed(v kv.View, visit func(ref kv.Ref, d *did.DID) (more bool, err error)) (read Read, err error) {
	low, end, err := p.keyRange(v, kv.TableAttachment)
	if err != nil {
		return read, err
	}
	var loader did.Loader
	var d did.DID
	for range p.Size {
		parent, found, err := firstParent(v, low, end)
		if err != nil || !found {
			return read, err
		}
		low = kv.PrefixEnd(did.ChildrenPrefix(parent))
		exists, err := loader.Load(v, parent, &d)
		if err != nil {
			return read, err
		}
		if !exists || d.Type != command.TypeDataset {
			continue
		}
		read.Datasets++
		more, err := visit(parent, &d)
		if err != nil {
			return read, err
		}
		if !more {
			break
		}
	}
	if _, found, err := firstParent(v, low, end); err != nil || !found {
		return read, err
	}
	read.Next = base64.RawURLEncoding.EncodeToString(low[1:])
	return read, nil
}

// keyRange returns the keys to scan in a table that is ordered by collection. low is the key at which this request
// starts, and end is the key at which the entire report ends.
func (p Part) keyRange(v kv.View, table byte) (low, end []byte, err error) {
	low = []byte{table}
	if p.Scope != "" {
		scope, err := account.GetScope(v, p.Scope)
		if err != nil {
			return nil, nil, err
		}
		low = kv.IDKey(table, scope.ID)
	}
	end = kv.PrefixEnd(low)
	if p.From == "" {
		return low, end, nil
	}
	place, err := base64.RawURLEncoding.DecodeString(p.From)
	from := append([]byte{table}, place...)
	if err != nil || bytes.Compare(from, low) < 0 || bytes.Compare(from, end) >= 0 {
		return nil, nil, command.Errorf(command.CodeInvalidValue, "this report does not continue at '%.64s': leave 'from' out to begin again", p.From)
	}
	return from, end, nil
}

// firstParent returns the collection of the first attachment whose key is in [low, end), or false if there is
// none.
func firstParent(v kv.View, low, end []byte) (parent kv.Ref, found bool, err error) {
	err = v.Scan(low, end, func(key, _ []byte) (bool, error) {
		found = true
		parent, _, err = kv.ParseRef0(key[1:])
		return false, err
	})
	return parent, found, err
}
