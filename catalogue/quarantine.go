package catalogue

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// Quarantine executes command.Quarantine: it records files at an RSE that are not replicas.
func Quarantine(tx changes.Tx, at kv.Stamp, c *command.Quarantine) ([]byte, error) {
	rse, err := findRSEByNameOrID(tx, c.Rse, c.RseId)
	if err != nil {
		return nil, err
	}
	if err = account.AuthorizeOn(tx, at.Issuer, account.ActionQuarantine, rse, rse.Name); err != nil {
		return nil, err
	}
	schema, err := names.SchemaOf(tx)
	if err != nil {
		return nil, err
	}
	replicas := NewReplicaEdits(tx, at)
	var fresh []*command.Quarantine_File
	for _, f := range c.Files {
		if f.Path == "" {
			return nil, command.Errorf(command.CodeInputValidation, "Replica info must include path")
		}
		if err := schema.CheckQuarantined(f); err != nil {
			return nil, err
		}
		if err := trash.CheckOutside(tx, f.Path); err != nil {
			return nil, err
		}
		if f.Scope != "" && f.Name != "" {
			if _, registered, err := replicas.Find(rse, f.Scope, f.Name); err != nil {
				return nil, err
			} else if registered {
				continue
			}
		}
		_, noted, err := tx.Get(did.QuarantineKey(rse.ID, f.Path))
		if err != nil {
			return nil, err
		}
		if !noted {
			fresh = append(fresh, f)
		}
	}
	for _, f := range fresh {
		q := did.Quarantined{Scope: f.Scope, Name: f.Name, Bytes: f.Bytes, Created: at.Time}
		tx.Put(did.QuarantineKey(rse.ID, f.Path), did.AppendQuarantined(nil, &q))
		tx.Note(at, changes.Change{Kind: changes.QuarantineAdded, RSE: rse.Name, Path: f.Path, Bytes: f.Bytes})
	}
	return nil, nil
}

// ReleaseQuarantined executes command.ReleaseQuarantined: it forgets quarantined files.
func ReleaseQuarantined(tx changes.Tx, at kv.Stamp, c *command.ReleaseQuarantined) ([]byte, error) {
	element, err := rseFor(tx, at, c.Rse, account.ActionReleaseQuarantined)
	if err != nil {
		return nil, err
	}
	var released []QuarantinedFile
	seen := make(map[string]bool, len(c.Paths))
	for _, path := range c.Paths {
		record, found, err := tx.Get(did.QuarantineKey(element.ID, path))
		if err != nil {
			return nil, err
		}
		if !found || seen[path] {
			continue
		}
		q, err := did.ParseQuarantined(record)
		if err != nil {
			return nil, kv.RecordError(err, "quarantined", path)
		}
		seen[path] = true
		released = append(released, QuarantinedFile{path, q})
	}
	for _, file := range released {
		tx.Delete(did.QuarantineKey(element.ID, file.Path))
		tx.Note(at, changes.Change{Kind: changes.QuarantineRemoved, RSE: element.Name, Path: file.Path, Bytes: file.Bytes})
	}
	return nil, nil
}

// QuarantinedFile is a quarantined file with its path at the RSE.
type QuarantinedFile struct {
	Path string
	did.Quarantined
}

// QuarantinedFiles returns the quarantined files at an RSE in ascending order of path.
func QuarantinedFiles(v kv.View, rse *rse.RSE) iter.Seq2[QuarantinedFile, error] {
	prefix := kv.IDKey(kv.TableQuarantine, rse.ID)
	return kv.Records(v, prefix, kv.PrefixEnd(prefix), func(key, value []byte) (QuarantinedFile, error) {
		path := string(key[len(prefix):])
		q, err := did.ParseQuarantined(value)
		return QuarantinedFile{path, q}, kv.RecordError(err, "quarantined", path)
	})
}
