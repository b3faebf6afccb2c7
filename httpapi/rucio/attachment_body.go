package rucio

import (
	"github.com/dapple-catalogue/dapple/command"
)

// NewAttachments reads the body of POST /dids/attachments, with at most limit children in all.
func NewAttachments(raw []byte, limit int) (*command.AttachDIDs, error) {
	attach := &command.AttachDIDs{Bulk: true}
	items, err := attachmentItems(raw, attach, limit)
	if err != nil {
		return nil, err
	}
	left := limit
	for _, item := range items {
		a, err := NewAttachment(item, &left)
		if err != nil {
			return nil, err
		}
		if a.Scope, a.Name, err = ReadDID(item); err != nil {
			return nil, err
		}
		attach.Attachments = append(attach.Attachments, a)
	}
	return attach, nil
}

// attachmentItems splits the body into attachments, and stores the body's other options in attach.
func attachmentItems(raw []byte, attach *command.AttachDIDs, limit int) ([]Object, error) {
	scanner := jsonScanner{b: raw}
	switch scanner.peekByte() {
	case '[':
		return ObjectsOfBody(raw, "value", "attachments", limit)
	case '{':
		body, err := scanObjectAs(raw, "value")
		if err != nil {
			return nil, err
		}
		list, err := body.Required("attachments")
		if err != nil {
			return nil, err
		}
		if attach.IgnoreDuplicate, err = body.FlexibleBool("ignore_duplicate", false); err != nil {
			return nil, err
		}
		if attach.IntoClosed, err = body.FlexibleBool("into_closed", false); err != nil {
			return nil, err
		}
		return DecodeItems[Object](list, "attachments", limit)
	}
	if err := CheckJSON(raw, 0, "value"); err != nil {
		return nil, err
	}
	return nil, command.Errorf(command.CodeInvalidBody, "body must be a json dictionary or list")
}

// NewAttachment parses one attachment. left is the number of children that the request may still name, and is
// reduced by this attachment's children.
func NewAttachment(item Object, left *int) (*command.Attachment, error) {
	if err := refuseUnknownKeys("attachment", item, "scope", "name", "rse", "dids"); err != nil {
		return nil, err
	}
	a := &command.Attachment{}
	var err error
	if a.Rse, err = readRSEName(item); err != nil {
		return nil, err
	}
	raw, found := item["dids"]
	if !found {
		return nil, command.Errorf(command.CodeInvalidObject, "Problem validating attachment: 'dids' is a required property")
	}
	if a.Children, err = newChildren(raw, left, true); err != nil {
		return nil, err
	}
	if len(a.Children) == 0 {
		return nil, command.Errorf(command.CodeInvalidObject, "Problem validating attachment: 'dids' is empty")
	}
	return a, nil
}
