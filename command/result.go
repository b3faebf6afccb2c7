package command

import (
	"encoding/binary"
	"errors"
)

// Result is the outcome of applying one command. It is the same on every node, and is stored with the sender's
// sequence (its record for detecting retries), so that a command sent twice gets the same result both times.
type Result struct {
	// Code is CodeOK where the command took effect.
	Code Code
	// Index is the log index of the entry that first carried the command.
	Index uint64
	// Revision is the state machine's revision after the command's last event, or 0 if the command was not
	// executed.
	Revision uint64
	// Message explains a refusal to the user. It is empty with CodeOK.
	Message string
	// Repeated is set if the command was not executed, because an earlier one had the same idempotency key. The
	// result is then that of the earlier command.
	Repeated bool
	// Payload is the result of the command, in the command's own encoding; often empty. Few refusals have
	// one.
	Payload []byte
}

// ErrResult is returned for bytes that are no encoded Result.
var ErrResult = errors.New("malformed command result")

// flagRepeated is the bit that marks the result of a duplicate command (Result.Repeated). It is encoded in one
// integer with the result's status code, which takes the lower 16 bits.
const flagRepeated = 1 << 16

// AppendResult appends the encoding of r to b.
func AppendResult(b []byte, r Result) []byte {
	code := uint64(r.Code)
	if r.Repeated {
		code |= flagRepeated
	}
	b = binary.AppendUvarint(b, code)
	b = binary.AppendUvarint(b, r.Index)
	b = binary.AppendUvarint(b, r.Revision)
	b = AppendBytes(b, r.Message)
	return AppendBytes(b, r.Payload)
}

// ParseResult decodes one Result and returns the bytes after it. The payload is a copy.
func ParseResult(b []byte) (Result, []byte, error) {
	d := FieldReader{Rest: b}
	code := d.Uvarint()
	r := Result{Index: d.Uvarint(), Revision: d.Uvarint()}
	r.Message = string(d.Bytes())
	if p := d.Bytes(); len(p) > 0 {
		r.Payload = append([]byte(nil), p...)
	}
	r.Repeated = code&flagRepeated != 0
	code &^= flagRepeated
	if d.Bad || code > uint64(^Code(0)) {
		return Result{}, nil, ErrResult
	}
	r.Code = Code(code)
	return r, d.Rest, nil
}
