package renaming

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"uuid"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/importer"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// compareMetadata finds the metadata that each new name lacks. It leaves a file whose new name has a lifetime,
// because no rule keeps a file after it has expired.
func (p *Plan) compareMetadata(ctx context.Context) error {
	for some := range slices.Chunk(p.With(Renamed), removal.Batch) {
		olds, news := bothNames(some)
		all, err := p.readMetadata(ctx, append(olds, news...))
		if err != nil {
			return err
		}
		for _, f := range some {
			before, after := all[f.Old], all[f.New]
			if after["expired_at"] != nil {
				f.stay(Left, "%s has a lifetime; to keep it: %s", Text(f.New), shell.Command("dapple did meta %s lifetime=null", f.New.Scope+":"+f.New.Name))
			}
			f.meta = map[string]any{}
			for _, key := range slices.Sorted(maps.Keys(before)) {
				switch {
				case importer.IsControl(key):
				case after[key] == nil:
					f.meta[key] = before[key]
				case !bytes.Equal(before[key], after[key]):
					f.Overruled = append(f.Overruled, key+"="+string(before[key]))
				}
			}
			f.shareGUID(before[keyGUID], after[keyGUID])
			f.OtherOwner = !bytes.Equal(before["account"], after["account"])
		}
	}
	return nil
}

const keyGUID = "guid"

// shareGUID plans to give both names one GUID. The new name inherits that of the old one, so that all names in a chain
// of renames have it. If the new name has its own, earlier names may rely on that one, so it stays.
func (f *File) shareGUID(before, after json.RawMessage) {
	switch {
	case before == nil && after == nil:
		f.guid = uuid.NewV4().String()
		f.meta[keyGUID] = f.guid
	case after != nil && !bytes.Equal(before, after):
		f.guid = after
	}
}

// readMetadata returns the metadata of files, without the keys that have no value.
func (p *Plan) readMetadata(ctx context.Context, files []client.DIDName) (map[client.DIDName]map[string]json.RawMessage, error) {
	all := map[client.DIDName]map[string]json.RawMessage{}
	for meta, err := range p.host.API.MetadataOfMany(ctx, files, "ALL") {
		if err != nil {
			return nil, err
		}
		var file client.DIDName
		if err := errors.Join(json.Unmarshal(meta["scope"], &file.Scope), json.Unmarshal(meta["name"], &file.Name)); err != nil {
			return nil, fmt.Errorf("read metadata: %w", err)
		}
		maps.DeleteFunc(meta, func(_ string, value json.RawMessage) bool { return string(value) == "null" })
		all[file] = meta
	}
	return all, nil
}

// CarryOut gives the new names their metadata and datasets, and only then deletes the old names. So a new plan can
// finish the work after any failure. It returns the RSEs at which a mover has yet to trash old copies.
func (p *Plan) CarryOut(ctx context.Context) (left []string, _ error) {
	// Prepare the deletion again, because the reads and the question may have taken hours.
	olds, _ := bothNames(p.With(Renamed))
	deletion, err := p.host.Prepare(ctx, olds)
	if err != nil {
		return nil, err
	}
	if len(deletion.OwnRules()) > 0 {
		return nil, errors.New("nothing was changed, because an old name has got a rule of its own meanwhile: run the command again")
	}
	heirs := p.With(Renamed, Waits, Blocked)
	if err := p.copyMetadata(ctx, heirs); err != nil {
		return nil, err
	}
	for _, plan := range []*removal.Plan{p.deletion, deletion} { // only the first has the names that wait
		if err := p.joinDatasets(ctx, heirs, plan); err != nil {
			return nil, err
		}
	}
	return deletion.Remove(ctx)
}

// metadataBatch is the number of files whose metadata one request sets. It keeps the request small enough if each
// file has much metadata.
const metadataBatch = 50

func (p *Plan) copyMetadata(ctx context.Context, files []*File) error {
	var all []client.DIDMetadata
	for _, f := range files {
		if f.guid != nil {
			all = append(all, client.DIDMetadata{Scope: f.Old.Scope, Name: f.Old.Name, Meta: map[string]any{keyGUID: f.guid}})
		}
		if len(f.meta) > 0 {
			all = append(all, client.DIDMetadata{Scope: f.New.Scope, Name: f.New.Name, Meta: f.meta})
		}
	}
	for some := range slices.Chunk(all, metadataBatch) {
		if err := p.host.API.SetMetadataOfMany(ctx, some); err != nil {
			return fmt.Errorf("no old name was deleted, because a new one cannot get its metadata: %w", err)
		}
	}
	return nil
}

func (p *Plan) joinDatasets(ctx context.Context, files []*File, deletion *removal.Plan) error {
	newName := map[client.DIDName]client.DIDName{}
	for _, f := range files {
		newName[f.Old] = f.New
	}
	for dataset, members := range deletion.Members() {
		var news []client.DIDName
		for _, old := range members {
			if name, found := newName[old]; found {
				news = append(news, name)
			}
		}
		for some := range slices.Chunk(news, removal.Batch) {
			if err := p.host.API.AttachMany(ctx, []client.Attachment{{Scope: dataset.Scope, Name: dataset.Name, Children: some}}, true); err != nil {
				return fmt.Errorf("no old name was deleted, because the new ones cannot join %s: %w", Text(dataset), err)
			}
		}
	}
	return nil
}
