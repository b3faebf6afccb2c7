//go:build !windows

package program

import (
	"fmt"
	"reflect"

	"github.com/alecthomas/kong"
)

// decodeFreeDisk parses the value of --min-free-disk into the node's setting. "auto" becomes 0, which derives the
// limit from the size of the file system. The flag value 0 becomes -1, which disables the check.
func decodeFreeDisk(ctx *kong.DecodeContext, target reflect.Value) error {
	token, err := ctx.Scan.PopValue("bytes")
	if err != nil {
		return err
	}
	text := token.String()
	if text == "auto" {
		target.SetInt(0)
		return nil
	}
	bytes, err := sizeMapper(text)
	if err != nil {
		return fmt.Errorf("neither auto nor a number of bytes: %w", err)
	}
	if bytes < 0 {
		return fmt.Errorf("%q is neither auto nor a number of bytes", text)
	}
	if bytes == 0 {
		bytes = -1
	}
	target.SetInt(bytes)
	return nil
}
