package catalogue

import (
	"cmp"
	"errors"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// A command that registers several files may name one whose replica at the RSE is declared bad. At feature level 9,
// that fails the whole command. At all other levels, that file is skipped and the others are registered. Since
// feature level 20, it is skipped only if the item does not call the replica available.

// badCopyError is the error for registering a file at an RSE where its existing replica is declared bad.
type badCopyError struct{ error }

// Unwrap returns the wrapped error, which carries the command.Code.
func (e badCopyError) Unwrap() error { return e.error }

// skipBad handles the refusal to register one of a command's files. If the cause is that the file's replica at the
// RSE is declared bad, it skips that file, so that the other files are still registered. The replica stays bad. If
// no other file is left, or f sets metadata, the command is refused.
func (c *planCheck) skipBad(f *command.NewFile, refusal error) error {
	if refusal == nil {
		return nil
	}
	bad, ok := errors.AsType[badCopyError](refusal)
	if !ok {
		return refusal
	}
	if len(f.SetMetaRecord) > 0 {
		return bad.error
	}

	skips, err := kv.Reached(c.v, kv.Level10)
	if err != nil {
		return err
	}
	if !skips || c.report != nil || c.attached != nil {
		return bad.error
	}

	refuses, err := kv.Reached(c.v, kv.Level20)
	if err != nil {
		return err
	}
	if refuses && statesAvailable(f) {
		return bad.error
	}

	c.skipped = cmp.Or(c.skipped, bad.error)
	return nil
}
