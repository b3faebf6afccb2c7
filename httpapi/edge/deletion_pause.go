package edge

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// refuseDuringPause refuses the commands that movers must not send while deletions are paused.
func (req *Request) refuseDuringPause(message proto.Message) error {
	refusal := refusalDuringPause(message)
	if refusal == nil {
		return nil
	}

	paused, err := req.readView(brief|unconfined, kv.DeletionsPaused)
	if err != nil {
		return err
	}
	if paused {
		return refusal
	}
	return nil
}

// refusalDuringPause returns the error that a command gets during a pause, or nil. A mover may run as root, so its
// commands are recognised by their content, which is the same in all releases.
func refusalDuringPause(message proto.Message) error {
	switch c := message.(type) {
	case *command.AddTrash: // a mover asks before it moves or overwrites any stored file
		return command.Errorf(command.CodeStateForbidden, "deletions are paused, so the stored file stays where it is")
	case *command.DeclareDamaged:
		if c.Modified == 0 { // otherwise it only marks the replica as changed
			return errDeclarationPaused
		}
	case *command.DeclareBad:
		if strings.HasPrefix(c.Reason, command.ReasonReadTwice) {
			return errDeclarationPaused
		}
	case *command.SetSetting:
		if slices.ContainsFunc(c.Options, beginsStorageCheck) {
			return command.Errorf(command.CodeStateForbidden, "deletions are paused, so movers check no storage")
		}
	}
	return nil
}

// errDeclarationPaused has the code at which a mover reports the replica as suspicious instead.
var errDeclarationPaused error = command.Errorf(command.CodeRSEBlocked, "deletions are paused, so movers declare no replica bad")

// beginsStorageCheck reports whether an option records the start of a mover's storage check. The declarations of that
// check equal those of a person's dapple check, so only its start can be refused.
func beginsStorageCheck(option *command.Setting) bool {
	return strings.HasPrefix(option.Name, "check/") && option.Value != ""
}
