//go:build !linux

package originals

import "os"

func dropCache(*os.File) {}
