package cli

import "context"

// FileExpiryEffect tells users what the end of a file's lifetime does.
const FileExpiryEffect = "an expired file leaves its datasets, and loses its metadata and its own rules, so those rules no longer keep its copies. " +
	"Copies without a rule stay registered: to delete them later, add a rule with lifetime and purge_replicas"

// ConfirmLifetime asks whether to set the lifetime that the command has just described, and returns an error unless
// the user agrees.
func ConfirmLifetime(ctx context.Context, s *Streams) error {
	return Confirm(ctx, s, "Set this lifetime?", "the lifetime was not set (a measured value needs another key, such as my_lifetime)", "set the expiry")
}
