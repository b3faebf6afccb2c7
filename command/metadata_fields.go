package command

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Handlers and apply know metadata only as a record (Metadata). Below feature level 20, the log has a map in place of each
// record. Such a log is stored data, so PackMetadata converts a command before it runs.

// recordFields are the fields that hold a Metadata.
var recordFields = []protoreflect.FullName{
	"dapple.command.DIDMetadata.set_record",
	"dapple.command.NewCollection.meta_record",
	"dapple.command.NewFile.meta_record",
	"dapple.command.NewFile.set_meta_record",
}

// HoldsMetadata reports whether the bytes of a field are a Metadata.
func HoldsMetadata(field protoreflect.FullName) bool { return slices.Contains(recordFields, field) }

// PackMetadata replaces the maps of metadata in a command by records. It returns CodeInvalidValue if the command has a
// malformed record, or a record beside its map.
func PackMetadata(c proto.Message) error {
	isValid := true
	metadataVisitor(func(record *[]byte, values *map[string]string) {
		if len(*values) == 0 {
			isValid = isValid && Metadata(*record).isValid()
			return
		}
		isValid = isValid && len(*record) == 0
		*record, *values = MetadataOf(*values), nil
	}).visit(c)

	if !isValid {
		return Errorf(CodeInvalidValue, "the metadata is malformed, or not UTF-8")
	}
	return nil
}

// countMetadataKeys returns the number of keys that a command sets, in all its items.
func countMetadataKeys(c proto.Message) (keys int) {
	metadataVisitor(func(record *[]byte, values *map[string]string) {
		keys += Metadata(*record).Len() + len(*values)
	}).visit(c)
	return keys
}

// metadataVisitor is called with each field of a command that holds a record, and with the map of earlier levels.
type metadataVisitor func(record *[]byte, values *map[string]string)

// visit uses no reflection, because it runs for each file of a bulk command.
func (v metadataVisitor) visit(c proto.Message) {
	switch c := c.(type) {
	case *AddReplicas:
		v.visitFiles(c.Files...)
	case *AddReplicasReporting:
		v.visitFiles(c.Files...)
	case *AddDIDs:
		v.visitCollections(c.Dids)
	case *AddDIDsWithRules:
		v.visitCollections(c.Dids.GetDids())
	case *AddFilesWithParents:
		for _, r := range c.Replicas {
			v.visitFiles(r.Files...)
		}
		v.visitCollections(c.Parents)
	case *AttachDIDs:
		for _, a := range c.Attachments {
			v.visitChildren(a.Children)
		}
	case *SetMetadata:
		for _, d := range c.Dids {
			v(&d.SetRecord, &d.Set)
		}
	}
}

func (v metadataVisitor) visitFiles(files ...*NewFile) {
	for _, f := range files {
		if f == nil {
			continue
		}
		v(&f.MetaRecord, &f.Meta)
		v(&f.SetMetaRecord, &f.SetMeta)
	}
}

func (v metadataVisitor) visitChildren(children []*Child) {
	for _, c := range children {
		v.visitFiles(c.GetFile())
	}
}

func (v metadataVisitor) visitCollections(all []*NewCollection) {
	for _, c := range all {
		v(&c.MetaRecord, &c.Meta)
		v.visitChildren(c.Children)
	}
}
