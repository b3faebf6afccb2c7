package cli

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
)

// keepingLevel is the feature level from which an RSE can keep last copies.
const keepingLevel = 14

// checkKeeping refuses --keep-last-copies before anything is created, if the RSE could not keep that promise.
// A node of an earlier release would store the attribute, and ignore it.
func (a *rseAddCmd) checkKeeping(ctx context.Context, api *client.Client) error {
	if !a.KeepLastCopies {
		return nil
	}
	return api.RequireFeatureLevel(ctx, keepingLevel, "--keep-last-copies")
}

// setKeeping gives the added RSE the attribute keep_last_copies, if the flag asks for it.
func (a *rseAddCmd) setKeeping(ctx context.Context, api *client.Client) error {
	if !a.KeepLastCopies {
		return nil
	}
	if err := api.SetRSEAttribute(ctx, a.RSE, client.AttributeKeepLastCopies, true); err != nil {
		return fmt.Errorf("%s was added, but does not keep last copies until you run %s: %w", a.RSE, a.keepingCommand(), err)
	}
	return nil
}

// hintAtKeeping prints how to set the attribute, if the RSE could have it and nobody has chosen its value. It prints
// nothing if a request fails, because a hint must not fail the command.
func (a *rseAddCmd) hintAtKeeping(ctx context.Context, s *Streams, api *client.Client) {
	if a.KeepLastCopies || a.Volatile || api.RequireFeatureLevel(ctx, keepingLevel, "") != nil {
		return
	}
	if attributes, err := api.RSEAttributes(ctx, a.RSE); err == nil && attributes[client.AttributeKeepLastCopies] == nil {
		fmt.Fprintf(s.Err, "hint: without --keep-last-copies, movers may destroy the last copy of a deleted file at %s; to prevent that: %s\n",
			a.RSE, a.keepingCommand())
	}
}

func (a *rseAddCmd) keepingCommand() string {
	return fmt.Sprintf("dapple rse attribute %s %s=true", a.RSE, client.AttributeKeepLastCopies)
}
