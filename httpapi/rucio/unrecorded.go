package rucio

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
)

// The functions in this file read a body without a record of its unused keys, for programs that import the package.

// ReadDIDs calls Fields.DIDs.
func ReadDIDs(body Object, limit int, required bool) ([]did.FullName, error) {
	return (&Fields{Object: body}).DIDs(limit, required)
}

// ReadLooseDIDs calls Fields.LooseDIDs without PathScopes.
func ReadLooseDIDs(body Object, limit int) ([]did.FullName, error) {
	return PathScopes(nil).ReadLooseDIDs(body, limit)
}

// ReadLooseDIDs calls Fields.LooseDIDs.
func (p PathScopes) ReadLooseDIDs(body Object, limit int) ([]did.FullName, error) {
	return (&Fields{Object: body}).LooseDIDs(p, limit)
}

// NewCollection calls Fields.Collection.
func NewCollection(body Object, scope, name string, limit int) (*command.NewCollection, error) {
	return (&Fields{Object: body}).Collection(scope, name, limit)
}

// NewCollections calls ReadCollections.
func NewCollections(items []Object, limit int) (*command.AddDIDs, error) {
	return ReadCollections(new(KeyRecord).OpenAll(items), limit)
}

// NewAttachment calls Fields.Attachment.
func NewAttachment(item Object, left *int) (*command.Attachment, error) {
	return (&Fields{Object: item}).Attachment(left)
}

// NewAttachments calls ReadAttachments.
func NewAttachments(raw []byte, limit int) (*command.AttachDIDs, error) {
	return ReadAttachments(nil, raw, limit)
}

// ReadPathFiles calls Fields.PathFiles.
func ReadPathFiles(body Object, limit int) (*command.AddFilesWithParents, error) {
	return (&Fields{Object: body}).PathFiles(limit)
}
