//go:build !unix

package copycmd

import "os"

func tryLock(*os.File) bool { return true }
