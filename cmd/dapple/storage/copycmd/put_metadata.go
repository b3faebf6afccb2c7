package copycmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
)

// setMetadata sets the metadata of the files that did not get it with their registration, and lack one of its values.
// A write of equal values would count as a change of the file, in searches and in the change feed.
func (u *upload) setMetadata(ctx context.Context, batch []*localFile) error {
	batch = filterFiles(batch, func(f *localFile) bool { return f.err == nil && !f.hasMeta })
	if len(u.meta) == 0 || len(batch) == 0 {
		return nil
	}
	described, err := u.findDescribed(ctx, batch)
	if err != nil {
		return err
	}
	if batch = filterFiles(batch, func(f *localFile) bool { return !described[f.did] }); len(batch) == 0 {
		return nil
	}
	byRSE := map[string][]*localFile{}
	for _, f := range batch {
		rse := u.holderOf(f)
		byRSE[rse] = append(byRSE[rse], f)
	}
	for rse, files := range byRSE {
		if err := u.setMetadataOfContent(ctx, rse, files); err != nil {
			return err
		}
	}
	return nil
}

// findDescribed returns the files that have all values of the upload's metadata.
func (u *upload) findDescribed(ctx context.Context, batch []*localFile) (map[client.DIDName]bool, error) {
	wanted, err := storedForm(u.meta)
	if err != nil {
		return nil, err
	}
	described := map[client.DIDName]bool{}
	for meta, err := range u.api.MetadataOfMany(ctx, didsOf(batch), "ALL") {
		if err != nil {
			return described, unlessNotFound(err) // the write reports a file that is gone
		}
		var file client.DIDName
		if err := errors.Join(json.Unmarshal(meta["scope"], &file.Scope), json.Unmarshal(meta["name"], &file.Name)); err != nil {
			return nil, err
		}
		values := map[string]any{}
		for key := range u.meta {
			if value, has := meta[key]; has {
				values[key] = value
			}
		}
		entries, err := storedForm(values)
		described[file] = err == nil && slices.EqualFunc(entries, wanted, isEqualEntry)
	}
	return described, nil
}

// storedForm converts metadata as the catalogue does when it stores it on a file.
func storedForm(meta map[string]any) ([]did.MetadataEntry, error) {
	values := map[string]string{}
	for key, value := range meta {
		text, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		values[key] = string(text)
	}
	empty := kv.NewMemStore()
	kv.PutFeatureLevel(empty, kv.NewestFeatureLevel)
	return did.ValidateMetadata(empty, kv.Stamp{}, command.TypeFile, command.MetadataOf(values))
}

// isEqualEntry ignores spaces, escapes and the order of keys in values. It compares numbers as they are written.
func isEqualEntry(a, b did.MetadataEntry) bool {
	decode := func(text string) (value any) {
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		if decoder.Decode(&value) != nil {
			return []byte(text)
		}
		return value
	}
	return a == b || a.Key == b.Key && reflect.DeepEqual(decode(a.Value), decode(b.Value))
}

// setMetadataOfContent sets the metadata of those files that still have their content, and a replica at an RSE.
func (u *upload) setMetadataOfContent(ctx context.Context, rse string, batch []*localFile) error {
	err := u.sendItems(ctx, rse, batch, func(f *localFile) client.NewFile {
		sums := f.registeredSums()
		return client.NewFile{
			Scope: f.did.Scope, Name: f.did.Name, Bytes: f.Bytes, Adler32: sums.Adler32, MD5: sums.MD5, SHA256: sums.SHA256,
			Replace: true, IfVersion: noVersion, SetMeta: u.meta,
		}
	}, func(_ *localFile, result client.Added) error { return refusalOf(result) })
	for _, f := range batch {
		if f.err != nil && rse != u.to.RSE.RSE {
			f.err = fmt.Errorf("its metadata is not set through its copy at %s, so try --rse %s: %w", rse, u.to.RSE.RSE, f.err)
		}
	}
	return err
}
