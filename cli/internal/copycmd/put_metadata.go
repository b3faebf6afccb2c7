package copycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
)

// metaToSet returns the metadata for a registration of a known file, or nil if the cluster needs a second write for it.
func (u *upload) metaToSet() map[string]any {
	if u.level < client.SetMetaLevel {
		return nil
	}
	return u.meta
}

// setMetadata sets the metadata of the files that did not get it with their registration.
func (u *upload) setMetadata(ctx context.Context, batch []*localFile) error {
	batch = filterFiles(batch, func(f *localFile) bool { return f.err == nil && !f.hasMeta })
	if len(u.meta) == 0 || len(batch) == 0 {
		return nil
	}
	if u.level < client.SetMetaLevel {
		return u.setMetadataBlindly(ctx, batch)
	}
	byRSE := map[string][]*localFile{}
	for _, f := range batch {
		rse := cmp.Or(f.foundAt, u.to.RSE.RSE)
		byRSE[rse] = append(byRSE[rse], f)
	}
	for rse, files := range byRSE {
		if err := u.setMetadataOfContent(ctx, rse, files); err != nil {
			return err
		}
	}
	return nil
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

// setMetadataBlindly uses a write that cannot name the content. So it then checks that no other writer has come between.
func (u *upload) setMetadataBlindly(ctx context.Context, batch []*localFile) error {
	u.warnedOfTwoWrites.Do(func() {
		u.report.printMessage(fmt.Sprintf("warning: below feature level %d, the metadata of a known file is a second write: "+
			"after an interruption or beside another writer, it may describe other content", client.SetMetaLevel))
	})
	err := eachHalf(batch, func(some []*localFile) error {
		items := make([]client.DIDMetadata, len(some))
		for i, f := range some {
			items[i] = client.DIDMetadata{Scope: f.did.Scope, Name: f.did.Name, Meta: u.meta}
		}
		return u.api.SetMetadataOfMany(ctx, items)
	})
	if err != nil {
		return err
	}
	now, err := u.listFiles(ctx, didsOf(batch))
	if err != nil {
		return err
	}
	for _, f := range batch {
		if f.err != nil {
			f.err = fmt.Errorf("the content is stored, but not its metadata: %w", f.err)
		} else if !hasContent(now[f.did], f.Sums) {
			f.err = errors.New("another writer has replaced the file, which may now have this upload's metadata: write it again")
		}
	}
	return nil
}
