package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Since feature level 16, a registration with set_meta also changes the file's metadata, so that content and
// metadata are one write. SetMetadata makes that change, after the replicas are stored.

// checkSetMeta refuses the item f if SetMetadata would refuse its values, so that a report can name the item. It runs
// before the version is compared, so a client can try its metadata before it uploads. p.d is empty for a new file.
func (c *planCheck) checkSetMeta(p *plannedFile, f *command.NewFile) error {
	if len(f.SetMetaRecord) == 0 {
		return nil
	}
	if len(f.MetaRecord) > 0 {
		return command.Errorf(command.CodeInvalidValue, "File %s:%s has both meta and set_meta: send only set_meta", f.Scope, f.Name)
	}
	if err := account.Authorize(c.v, c.at.Issuer, account.ActionSetMetadata, f.Scope, f.Name); err != nil {
		return err
	}
	if err := c.schema.CheckMetadata(f.SetMetaRecord); err != nil {
		return err
	}
	set, err := did.ValidateMetadata(c.v, c.at, command.TypeFile, f.SetMetaRecord)
	if err != nil {
		return err
	}
	stored, err := did.LoadMetadata(c.v, p.ref, p.d)
	if err != nil {
		return err
	}
	before := did.MetadataBytes(stored)
	if err := kv.Spend(c.v, before/did.MetadataPerRecord); err != nil {
		return err
	}
	if after := did.MetadataBytes(did.MergeMetadata(stored, set)); after > before {
		return did.CheckMetadataBytes(f.Name, after)
	}
	return nil
}

// checkNamesContent refuses to set the metadata of a file that keeps its content, unless f has a checksum that tells
// this content from others.
func checkNamesContent(p *plannedFile, f *command.NewFile) error {
	if len(f.SetMetaRecord) == 0 || p.former != nil || did.ChecksumsIn(f).HasStrongKindOf(p.d) {
		return nil
	}
	return command.Errorf(command.CodeFileMismatch, "set_meta needs a checksum that %s:%s has: its md5 or sha256, or its adler32 if it has no other", f.Scope, f.Name)
}

// writeSetMeta changes the metadata of the planned files. Limits that span several files can still refuse the command.
func (p *replicaPlan) writeSetMeta(tx changes.Tx, at kv.Stamp, files []*command.NewFile) error {
	var dids []*command.DIDMetadata
	for i := range p.files {
		if f := files[p.files[i].item]; len(f.SetMetaRecord) > 0 {
			dids = append(dids, &command.DIDMetadata{Scope: f.Scope, Name: f.Name, SetRecord: f.SetMetaRecord})
		}
	}
	if len(dids) == 0 {
		return nil
	}
	_, err := SetMetadata(tx, at, &command.SetMetadata{Dids: dids})
	return err
}
