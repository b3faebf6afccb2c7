package rucio

import (
	"github.com/dapple-catalogue/dapple/command"
)

// ReadAttachments reads the body of POST /dids/attachments, with at most limit children in all.
func ReadAttachments(keys *KeyRecord, raw []byte, limit int) (*command.AttachDIDs, error) {
	attach := &command.AttachDIDs{Bulk: true}
	items, err := attachmentItems(keys, raw, attach, limit)
	if err != nil {
		return nil, err
	}
	left := limit
	for _, object := range items {
		item := keys.Open(object)
		a, err := item.Attachment(&left)
		if err != nil {
			return nil, err
		}
		if a.Scope, a.Name, err = item.DID(); err != nil {
			return nil, err
		}
		attach.Attachments = append(attach.Attachments, a)
	}
	return attach, nil
}

// attachmentItems splits the body into attachments, and stores the body's other options in attach.
func attachmentItems(keys *KeyRecord, raw []byte, attach *command.AttachDIDs, limit int) ([]Object, error) {
	scanner := jsonScanner{b: raw}
	switch scanner.peekByte() {
	case '[':
		return ObjectsOfBody(raw, "value", "attachments", limit)
	case '{':
		object, err := scanObjectAs(raw, "value")
		if err != nil {
			return nil, err
		}
		body := keys.Open(object)
		list, err := body.Required("attachments")
		if err != nil {
			return nil, err
		}
		attach.IgnoreDuplicate, attach.IntoClosed = body.FlexibleBool("ignore_duplicate", false), body.FlexibleBool("into_closed", false)
		if body.Err != nil {
			return nil, body.Err
		}
		return DecodeItems[Object](list, "attachments", limit)
	}
	if err := CheckJSON(raw, 0, "value"); err != nil {
		return nil, err
	}
	return nil, command.Errorf(command.CodeInvalidBody, "body must be a json dictionary or list")
}

// Attachment parses one attachment. left is the number of children that the request may still name, and is
// reduced by this attachment's children.
func (f *Fields) Attachment(left *int) (*command.Attachment, error) {
	if err := refuseUnknownKeys("attachment", f.Object, "scope", "name", "rse", "dids"); err != nil {
		return nil, err
	}
	a := &command.Attachment{}
	var err error
	if a.Rse, err = readRSEName(f); err != nil {
		return nil, err
	}
	raw := f.Raw("dids")
	if raw == nil {
		return nil, command.Errorf(command.CodeInvalidObject, "Problem validating attachment: 'dids' is a required property")
	}
	if a.Children, err = newChildren(f.record, raw, left, true); err != nil {
		return nil, err
	}
	if len(a.Children) == 0 {
		return nil, command.Errorf(command.CodeInvalidObject, "Problem validating attachment: 'dids' is empty")
	}
	return a, nil
}
