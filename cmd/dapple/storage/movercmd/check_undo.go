package movercmd

import (
	"context"
	"fmt"
	"io"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/storage/storagecheck"
)

// undoLost makes replicas available again that an earlier check wrongly declared lost.
func (k *Check) undoLost(ctx context.Context, s *cli.Streams) error {
	return k.Caller.Do(ctx, s, func(c *client.Client) error {
		if err := c.RefuseConfined(ctx, "dapple check"); err != nil {
			return err
		}
		not := 0
		refused := func(why string) {
			if not++; not <= shownItems {
				fmt.Fprintln(s.Err, "not restored:", cli.MaskControls(why))
			}
		}
		var files storagecheck.Files
		err := readDumpFile(k.Undo, func(from io.Reader) (err error) {
			files, err = storagecheck.UndoLost(ctx, c, k.RSE, from, refused)
			return err
		})
		if err != nil {
			return err
		}
		fmt.Fprintf(s.Out, "%d replicas are available, %d are gone\n", len(files), not)
		if k.Datasets != "" {
			var attached int64
			err := readDumpFile(k.Datasets, func(from io.Reader) (err error) {
				attached, err = storagecheck.AttachAgain(ctx, c, files, from, refused)
				return err
			})
			if err != nil {
				return err
			}
			fmt.Fprintf(s.Out, "%d attachments are there\n", attached)
		}
		if not > 0 {
			return fmt.Errorf("%d items were not restored", not)
		}
		return nil
	})
}
